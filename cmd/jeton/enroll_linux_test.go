package main

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestOnATerminalEnrollAsksUntilTheStringIsComplete(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		env := []string{"JETON_URL=" + nodetest.Start(t, 1).Nodes[0].URL(), "JETON_PASSWORD=" + nodetest.Password}
		var created testkit.Log
		commandtest.Run(t, strings.Fields("jeton token create elastic/fleet-server/host1 --enroll"), nil, &created, io.Discard, env)
		text := created.String()
		for _, step := range []struct {
			typed, shown string
			code         int
		}{
			{text[:60] + "\n\n", "incomplete or damaged", exitFailed},
			{text[:60] + "\n" + text[60:], "enrolled elastic/fleet-server/host1", exitOK},
		} {
			var screen testkit.Log
			code := commandtest.Run(t, []string{"jeton", "enroll", filepath.Join(t.TempDir(), "identity")}, terminalWithInput(t, step.typed), &screen, &screen, nil)
			if code != step.code || screen.Count(step.shown) != 1 || screen.Count("Paste the rest") != 1 || screen.Count(text[20:60]) > 0 {
				t.Errorf("exit code %d, and the screen shows: %s", code, &screen)
			}
		}
	})
}
