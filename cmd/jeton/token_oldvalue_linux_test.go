package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// terminalWithInput returns a new pseudo-terminal at which somebody has typed the text.
func terminalWithInput(t *testing.T, typed string) *os.File {
	t.Helper()
	keyboard, terminal := newPseudoTerminal(t)
	if _, err := keyboard.WriteString(typed); err != nil {
		t.Fatal(err)
	}
	return terminal
}

func newPseudoTerminal(t *testing.T) (keyboard, terminal *os.File) {
	t.Helper()
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Skip("no pseudo-terminals here:", err)
	}
	t.Cleanup(func() { _ = keyboard.Close() })
	if err := unix.IoctlSetPointerInt(int(keyboard.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	number, err := unix.IoctlGetInt(int(keyboard.Fd()), unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	terminal, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = terminal.Close() })
	return keyboard, terminal
}

func TestOnATerminalARotationAsksBeforeItRevokesAValueInUse(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o, n := withOldValuesInUse(t, 2)
		env := []string{"JETON_URL=" + n.URL(), "JETON_USER=elastic", "JETON_PASSWORD=" + nodetest.Password}
		for _, step := range []struct {
			args, typed string
			code, inUse int
		}{
			{"t0", "\n", exitFailed, 2},
			{"t0", "y\n", exitOK, 1},
			{"t0", "n\n", exitOK, 1}, // its old value is unused, so there is no question
			{"t1 --yes", "n\n", exitOK, 0},
		} {
			terminal := terminalWithInput(t, step.typed)
			code := commandtest.Run(t, strings.Fields("jeton token rotate shop/api "+step.args), terminal, io.Discard, terminal, env)
			if inUse := strings.Count(o.must("token", "list"), "(in use)"); code != step.code || inUse != step.inUse {
				t.Errorf("%+v: exit code %d, and %d values in use", step, code, inUse)
			}
		}
	})
}
