package tokens_test

import (
	"io"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestOnATerminalARotationAsksBeforeItRevokesAValueInUse(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o, n := withOldValuesInUse(t, 2)
		env := []string{"JETON_URL=" + n.URL(), "JETON_USER=elastic", "JETON_PASSWORD=" + nodetest.Password}
		for _, step := range []struct {
			args, typed string
			code, inUse int
		}{
			{"t0", "\n", exit.Failed, 2},
			{"t0", "y\n", exit.OK, 1},
			{"t0", "n\n", exit.OK, 1}, // its old value is unused, so there is no question
			{"t1 --yes", "n\n", exit.OK, 0},
		} {
			terminal := commandtest.PTYWithInput(t, step.typed)
			code := commandtest.Run(t, strings.Fields("jeton token rotate shop/api/"+step.args), terminal, io.Discard, terminal, env)
			if inUse := strings.Count(o.Must("token", "list"), "(in use)"); code != step.code || inUse != step.inUse {
				t.Errorf("%+v: exit code %d, and %d values in use", step, code, inUse)
			}
		}
	})
}
