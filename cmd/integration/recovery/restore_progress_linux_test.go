package recovery_test

import (
	"bufio"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

func TestALargeRestoreShowsItsProgressOnlyAtATerminal(t *testing.T) {
	t.Parallel()
	admin := commandtest.NewOperator(t)
	story.AccountWithTokens(t, admin.Node, "shop/web", 3500) // over 1 MiB
	file := filepath.Join(t.TempDir(), "backup")
	admin.Must("backup", "save", file)
	args := []string{"jeton", "backup", "restore", file, "--dry-run"}
	screen, terminal := commandtest.NewPTY(t)
	var log strings.Builder
	for _, stderr := range []io.Writer{terminal, &log} {
		if code := commandtest.Run(t, args, strings.NewReader(""), io.Discard, stderr, admin.Env); code != 0 {
			t.Fatalf("exit code %d", code)
		}
	}
	shown, _ := bufio.NewReader(screen).ReadString('\n')
	testkit.WantIn(t, shown, "\rsending the backup: 1 of 1 MiB; waiting for the cluster")
	if strings.Contains(log.String(), "sending") {
		t.Errorf("progress without a terminal: %q", &log)
	}
}
