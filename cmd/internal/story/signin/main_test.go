// Package signin has the stories of signing in, in the browser and on the command line.
package signin

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

func TestMain(m *testing.M) { story.Main(m) }

// laptop runs commands with a configuration directory of its own, and without credentials.
type laptop struct {
	config  string
	environ []string
}

func newLaptop(t *testing.T, url string) laptop {
	config := t.TempDir()
	return laptop{config, []string{"XDG_CONFIG_HOME=" + config, "JETON_URL=" + url}}
}

func (l laptop) with(variables ...string) laptop {
	return laptop{l.config, append(variables, l.environ...)}
}

// command is a command that may still run.
type command struct {
	out   testkit.Log
	stdin *io.PipeWriter
	code  chan int
}

func (l laptop) start(t *testing.T, args ...string) *command {
	stdin, typed := io.Pipe()
	t.Cleanup(func() { typed.Close() })
	c := &command{stdin: typed, code: make(chan int, 1)}
	go func() {
		c.code <- commandtest.Run(t, append([]string{"jeton"}, args...), stdin, &c.out, &c.out, l.environ)
	}()
	return c
}

// address waits until the command has printed the page to open.
func (c *command) address(t *testing.T) string {
	t.Helper()
	printed := regexp.MustCompile(`(?m)^http\S+\n`)
	testkit.Eventually(t, "jeton login prints an address", func() bool { return printed.MatchString(c.out.String()) || len(c.code) > 0 })
	if !printed.MatchString(c.out.String()) {
		t.Fatalf("no address in %s", c.out.String())
	}
	return strings.TrimSpace(printed.FindString(c.out.String()))
}

func (c *command) paste(t *testing.T, code string) {
	t.Helper()
	if _, err := io.WriteString(c.stdin, " "+code+"\r\n"); err != nil {
		t.Fatal(err)
	}
}

// ends waits for the exit code, and for the parts in the output.
func (c *command) ends(t *testing.T, want int, parts ...string) string {
	t.Helper()
	c.stdin.Close()
	if code := <-c.code; code != want {
		t.Fatalf("exit code %d, want %d: %s", code, want, c.out.String())
	}
	wantIn(t, c.out.String(), parts...)
	return c.out.String()
}

func wantIn(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in %s", part, text)
		}
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
