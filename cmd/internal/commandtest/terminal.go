package commandtest

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// Terminal runs one user's commands. A terminal without Env is that of a new machine.
type Terminal struct {
	*testing.T
	Env   []string
	Stdin string // every command reads this text
	// CurrentEnv, if set, adds variables that change during a test, such as the URLs of the running nodes.
	CurrentEnv func() []string

	retries503 bool
}

// NewTerminal returns a terminal with only these variables.
func NewTerminal(t *testing.T, env ...string) Terminal { return Terminal{T: t, Env: env} }

// Admin returns a terminal of the user elastic, for nodes of nodetest or programtest.
func Admin(t *testing.T, url string) Terminal {
	return NewTerminal(t, "JETON_URL="+url).As("elastic", nodetest.Password)
}

// With returns a copy of the terminal in which the variables, given as NAME=VALUE, are set or replaced.
func (at Terminal) With(variables ...string) Terminal {
	at.Env = slices.Clone(at.Env)
	for _, variable := range variables {
		name, _, _ := strings.Cut(variable, "=")
		at.Env = slices.DeleteFunc(at.Env, func(old string) bool { return strings.HasPrefix(old, name+"=") })
		at.Env = append(at.Env, variable)
	}
	return at
}

// As returns a copy of the terminal for a different user.
func (at Terminal) As(user, password string) Terminal {
	return at.With("JETON_USER="+user, "JETON_PASSWORD="+password)
}

// Input returns a copy of the terminal whose commands read the text.
func (at Terminal) Input(text string) Terminal {
	at.Stdin = text
	return at
}

func (at Terminal) environ() []string {
	if at.CurrentEnv == nil {
		return at.Env
	}
	return slices.Concat(at.CurrentEnv(), at.Env)
}

// Jeton runs a command, and checks nothing.
func (at Terminal) Jeton(args ...string) (o Outcome) {
	at.Helper()
	testkit.Eventually(at.T, "a response other than 503", func() bool {
		o = Jeton(at.T, at.environ(), at.Stdin, args...)
		return !at.retries503 || o.Code != exit.Failed || !strings.Contains(o.Stderr, "(HTTP 503)")
	})
	return o
}

// Printed runs a command that must exit with the code, and returns both of its outputs.
func (at Terminal) Printed(code int, args ...string) string {
	at.Helper()
	return at.require(code, args).Text()
}

// Must runs a command that must succeed, and returns its standard output.
func (at Terminal) Must(args ...string) string {
	at.Helper()
	return at.require(exit.OK, args).Stdout
}

// Value runs a command that must succeed, and returns the value that it prints, such as a token.
func (at Terminal) Value(args ...string) string {
	at.Helper()
	return strings.TrimSpace(at.Must(args...))
}

// Status runs `jeton status`, which must fail exactly if it reports a critical finding or a part that it could not
// read. It returns the report.
func (at Terminal) Status(flags ...string) string {
	at.Helper()
	o, code := at.Jeton(append([]string{"status"}, flags...)...), exit.OK
	if failingReport.MatchString(o.Stdout) {
		code = exit.Failed
	}
	at.Has(o, code)
	return o.Stdout
}

var failingReport = regexp.MustCompile(`critical: |"critical"|were not checked: `)

// Do runs a command line, and checks nothing. Arguments that contain spaces go into more.
func (at Terminal) Do(line string, more ...string) Outcome {
	at.Helper()
	return at.Jeton(append(arguments(line), more...)...)
}

// Exits runs a command line that must exit with the code, and print all the parts.
func (at Terminal) Exits(code int, line string, parts ...string) Outcome {
	at.Helper()
	return at.require(code, arguments(line), parts...)
}

// Succeeds runs a command line that must succeed, and print all the parts.
func (at Terminal) Succeeds(line string, parts ...string) Outcome {
	at.Helper()
	return at.Exits(exit.OK, line, parts...)
}

// Apply runs `jeton apply` on a file with this text, and checks nothing.
func (at Terminal) Apply(text string, flags ...string) Outcome {
	at.Helper()
	return at.Input(text).Jeton(append([]string{"apply", "-f", "-"}, flags...)...)
}

// Has fails the test unless a command has exited with the code, and printed all the parts.
func (at Terminal) Has(o Outcome, code int, parts ...string) {
	at.Helper()
	if !matches(o, code, parts) {
		at.Errorf("exit code %d, want %d with %q:\n%s", o.Code, code, parts, o.Text())
	}
}

// Prints checks what Has checks, for tables: any white space in the standard output counts as one space.
func (at Terminal) Prints(o Outcome, code int, parts ...string) Outcome {
	at.Helper()
	at.Has(Outcome{Code: o.Code, Stdout: strings.Join(strings.Fields(o.Stdout), " "), Stderr: "\n" + o.Stderr}, code, parts...)
	return o
}

func (at Terminal) require(code int, args []string, parts ...string) Outcome {
	at.Helper()
	o := at.Jeton(args...)
	if !matches(o, code, parts) {
		at.Fatalf("jeton %q exits with %d, want %d with %q:\n%s", args, o.Code, code, parts, o.Text())
	}
	return o
}

func matches(o Outcome, code int, parts []string) bool {
	return o.Code == code && !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(o.Text(), part) })
}

// arguments splits a command line at white space. The line may begin with the program's name, and has no quotes.
func arguments(line string) []string {
	return strings.Fields(strings.TrimPrefix(strings.TrimSpace(line), "jeton "))
}
