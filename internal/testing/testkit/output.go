package testkit

import (
	"flag"
	"io"
	"slices"
	"strings"
	"testing"
)

const shownLines = 30

// Output returns a writer for the log of a server. If the test fails, it shows the last lines,
// and names a file with all of them. With -v it shows every line at once.
func Output(t testing.TB, of string) io.Writer {
	if isVerbose() {
		return t.Output()
	}
	log := new(Log)
	t.Cleanup(func() {
		if t.Failed() {
			ShowLog(t, of, log.String())
		}
	})
	return log
}

// ShowLog shows the last lines of a log, and names a file with all of them.
func ShowLog(t testing.TB, of, log string) {
	t.Helper()
	if lines := slices.Collect(strings.Lines(log)); len(lines) > shownLines {
		t.Logf("the log of %s is in %s, and ends with:\n%s", of, keep("log", log), strings.Join(lines[len(lines)-shownLines:], ""))
	} else if log != "" {
		t.Logf("the log of %s:\n%s", of, log)
	}
}

// isVerbose reports whether -v was given. testing.Verbose is also true with -json, which `make check` uses.
func isVerbose() bool { return flag.Lookup("test.v").Value.String() == "true" }
