package commandtest

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

// Dialog is a running command that may wait for its user, such as `jeton login`.
type Dialog struct {
	Screen testkit.Log // standard output and standard error

	t        *testing.T
	keyboard *io.PipeWriter
	code     chan int
}

// Begin starts a command whose input the test types later.
func (at Terminal) Begin(args ...string) *Dialog {
	stdin, keyboard := io.Pipe()
	at.Cleanup(func() { keyboard.Close() })
	d, environ := &Dialog{t: at.T, keyboard: keyboard, code: make(chan int, 1)}, at.environ()
	go func() {
		defer stdin.Close() // Paste must not block after the command has exited
		d.code <- Run(at.T, append([]string{"jeton"}, args...), stdin, &d.Screen, &d.Screen, environ)
	}()
	return d
}

var printedAddress = regexp.MustCompile(`(?m)^http\S+\n`)

// Address waits until the command has printed a page to open, and returns its URL.
func (d *Dialog) Address() string {
	d.t.Helper()
	address := d.AddressIfAny()
	if address == "" {
		d.t.Fatalf("no address in %s", &d.Screen)
	}
	return address
}

// AddressIfAny is like Address, but returns "" if the command exits without printing a URL.
func (d *Dialog) AddressIfAny() string {
	d.t.Helper()
	testkit.Eventually(d.t, "the command to print an address", func() bool { return printedAddress.MatchString(d.Screen.String()) || d.HasEnded() })
	return strings.TrimSpace(printedAddress.FindString(d.Screen.String()))
}

// Paste enters a line as people copy it from a page: with a space before it, and CRLF after it.
func (d *Dialog) Paste(line string) {
	d.t.Helper()
	if _, err := io.WriteString(d.keyboard, " "+line+"\r\n"); err != nil {
		d.t.Fatalf("the command reads no input: %v\n%s", err, &d.Screen)
	}
}

// HasEnded reports whether the command has exited. It must be called before Wait or Ends.
func (d *Dialog) HasEnded() bool { return len(d.code) > 0 }

// Wait closes the input, and returns the exit code.
func (d *Dialog) Wait() int {
	d.keyboard.Close()
	return <-d.code
}

// Ends closes the input, and returns the screen. The command must exit with the code, and print all the parts.
func (d *Dialog) Ends(code int, parts ...string) string {
	d.t.Helper()
	if got := d.Wait(); got != code {
		d.t.Fatalf("exit code %d, want %d: %s", got, code, &d.Screen)
	}
	testkit.WantIn(d.t, d.Screen.String(), parts...)
	return d.Screen.String()
}
