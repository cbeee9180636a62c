package server

import (
	"fmt"
	"strings"

	"jeton/internal/text/shell"
)

// devShell is the syntax of the shell into which the user pastes the lines that `jeton dev` prints.
type devShell struct {
	Terminal   string // where to paste the lines
	Line       string // what the text calls the line that sets the environment
	Assign     string // precedes the name of a shell variable in an assignment
	Env        string // precedes the name of an environment variable to read it
	curl       string
	curlWithCA string
	quote      func(word string) string
	alias      func(program string) string // ends the line, and makes jeton run the program

	// An environment line is lineStart, followed by variables with separator between them.
	lineStart, separator string

	// These fields are formats for fmt.Sprintf. The caller quotes the value that it inserts.
	variable    string
	fileContent string
	prependPath string
	prependHost string // adds hosts to the shell's own no_proxy
}

// posixShell has only syntax that fish shares, from its version 3.4.
var posixShell = devShell{
	Terminal:    "terminal",
	Line:        "the export line",
	Env:         "$",
	curl:        "curl",
	curlWithCA:  "curl --cacert ",
	quote:       shell.Quote,
	lineStart:   "export ",
	separator:   " ",
	variable:    "%s=%s",
	fileContent: `"$(cat %s)"`,
	prependPath: `%s:"$PATH"`,
	// curl ignores NO_PROXY once no_proxy is set, and fish has no ${…}.
	prependHost: `%s"$(sh -c 'echo "${no_proxy:-$NO_PROXY}"')"`,
	alias:       func(program string) string { return "; alias jeton=" + shell.Quote(shell.Quote(program)) }, // the shell parses an alias again
}

var powerShell = devShell{
	Terminal:    "PowerShell window",
	Line:        "the $env line",
	Assign:      "$",
	Env:         "$env:",
	curl:        "curl.exe",                           // in Windows PowerShell, curl is an alias of Invoke-WebRequest
	curlWithCA:  "curl.exe --ssl-no-revoke --cacert ", // the cluster's CA publishes no revocation list
	quote:       shell.QuotePowerShell,
	separator:   "; ",
	variable:    "$env:%s=%s",
	fileContent: "(Get-Content -LiteralPath %s)",
	prependPath: "%s+';'+$env:PATH",
	prependHost: "%s+$env:no_proxy",
	alias:       func(program string) string { return "; Set-Alias jeton " + shell.QuotePowerShell(program) },
}

// shellOn returns the usual shell of an operating system. Git Bash and MSYS2 set MSYSTEM.
func shellOn(goos string, getenv func(string) string) devShell {
	switch {
	case goos != "windows":
		return posixShell
	case getenv("MSYSTEM") == "":
		return powerShell
	}
	gitBash := posixShell
	gitBash.prependPath = `"$(cygpath -u %s)":"$PATH"` // the colon of C: would split the directory
	return gitBash
}

// format applies one of the shell's formats to a word.
func (s devShell) format(format, word string) string { return fmt.Sprintf(format, s.quote(word)) }

// devVariable is an environment variable. Its value is an expression of the shell.
type devVariable struct{ name, value string }

// export returns the line that sets the variables.
func (s devShell) export(variables []devVariable) string {
	assignments := make([]string, len(variables))
	for i, v := range variables {
		assignments[i] = fmt.Sprintf(s.variable, v.name, v.value)
	}
	return s.lineStart + strings.Join(assignments, s.separator)
}
