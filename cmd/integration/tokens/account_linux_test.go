package tokens_test

import (
	"bufio"
	"io"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

func TestDeletingALargeAccountShowsItsProgressAtATerminal(t *testing.T) {
	t.Parallel()
	admin := commandtest.NewOperator(t)
	story.AccountWithTokens(t, admin.Node, "shop/web", 1001)
	screen, terminal := commandtest.NewPTY(t)
	if code := commandtest.Run(t, strings.Fields("jeton account delete shop/web --force"), strings.NewReader(""), io.Discard, terminal, admin.Env); code != exit.OK {
		t.Fatalf("exit code %d", code)
	}
	_, _ = terminal.WriteString("\n") // so that the read ends even without progress
	shown, _ := bufio.NewReader(screen).ReadString('\n')
	testkit.WantIn(t, shown, "1000 of 1001\rrevoking tokens: 1001 of 1001")
	admin.Must("account", "create", "shop/web")
}
