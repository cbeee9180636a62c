package machine

import (
	"runtime"
	"strings"
)

// VariableName returns the form in which the names of environment variables are compared. Windows
// ignores their case, so jeton_token is JETON_TOKEN there. Code that searches a list such as
// os.Environ must use VariableName or CutVariable.
func VariableName(name string) string {
	if runtime.GOOS == "windows" {
		return strings.ToUpper(name)
	}
	return name
}

// CutVariable returns the value in an entry of os.Environ, if that entry sets the named variable.
func CutVariable(entry, name string) (value string, found bool) {
	entryName, value, hasValue := strings.Cut(entry, "=")
	if !hasValue || VariableName(entryName) != VariableName(name) {
		return "", false
	}
	return value, true
}

// SetsVariable returns a function that reports whether an entry of os.Environ sets the named variable.
func SetsVariable(name string) func(entry string) bool {
	return func(entry string) bool {
		_, found := CutVariable(entry, name)
		return found
	}
}
