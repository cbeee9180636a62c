package files_test

import (
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/auth/files"
	"jeton/internal/system/machine"
	"jeton/internal/testing/testkit"
)

// tokensLimit is the documented time until a changed file applies.
const tokensLimit = 5 * time.Second

func openTokens(t *testing.T, path string) (*files.TokenStore, *testkit.Log) {
	t.Helper()
	log := &testkit.Log{}
	store := files.OpenTokens(machine.Machine{}, path, slog.New(slog.NewTextHandler(log, nil)))
	t.Cleanup(store.Close)
	return store, log
}

func expectLiveTokens(t *testing.T, store *files.TokenStore, names ...string) {
	t.Helper()
	testkit.EventuallyWithin(t, tokensLimit, strings.Join(names, ", "), func() bool { return slices.Equal(store.Current().Names(tokenAccount), names) })
}

func TestWithoutAFileThereAreNoTokens(t *testing.T) {
	store, _ := openTokens(t, newTokensPath(t))
	if store.Current().Len() != 0 {
		t.Errorf("%v", store.Current())
	}
}

func TestTheFileIsLoadedAtStartup(t *testing.T) {
	path := newTokensPath(t)
	testkit.WriteFile(t, path, tokenLine("elastic/kibana/a", tokenHashA))
	store, log := openTokens(t, path)
	expectVerifies(t, store.Current(), tokenAccount, "a", secretA)
	if !strings.Contains(log.String(), "tokens=1") || !strings.Contains(log.String(), path) {
		t.Errorf("log: %s", log)
	}
}

func TestChangesOfTokensAreLiveWithin5s(t *testing.T) {
	path := newTokensPath(t)
	store, log := openTokens(t, path)

	// The first token creates the file; another command adds a second.
	tokenEditDone(t)(files.CreateToken(path, tokenAccount, "a", tokenHashA))
	expectLiveTokens(t, store, "a")
	tokenEditDone(t)(files.CreateToken(path, tokenAccount, "b", tokenHashB))
	expectLiveTokens(t, store, "a", "b")

	// A line is damaged by hand: the others remain valid.
	testkit.WriteFile(t, path, tokenLine("elastic/kibana/a", tokenHashA)+"elastic/kibana/b hunter2\n"+tokenLine("elastic/kibana/c", tokenHashB))
	expectLiveTokens(t, store, "a", "c")
	testkit.EventuallyWithin(t, tokensLimit, "a warning", func() bool { return strings.Contains(log.String(), "level=WARN") })
	for _, want := range []string{"line=2", path, "tokens=2"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("%q is not in the log: %s", want, log)
		}
	}

	// It is corrected: of two lines for the token, the later one has another hash.
	testkit.WriteFile(t, path, tokenLine("elastic/kibana/a", tokenHashA)+tokenLine("elastic/kibana/b", tokenHashA)+tokenLine("elastic/kibana/b", tokenHashB))
	expectLiveTokens(t, store, "a", "b")
	expectVerifies(t, store.Current(), tokenAccount, "b", secretB)

	tokenEditDone(t)(files.DeleteToken(path, tokenAccount, "a"))
	expectLiveTokens(t, store, "b")
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	expectLiveTokens(t, store)

	for _, never := range []string{"hunter2", tokenHashA.Text()[9:], tokenHashB.Text()[9:]} {
		if strings.Contains(log.String(), never) {
			t.Errorf("%q is in the log", never)
		}
	}
}

func TestAnIrrelevantChangeCausesNoReloadOfTokens(t *testing.T) {
	path := newTokensPath(t)
	testkit.WriteFile(t, path, tokenLine("elastic/kibana/a", tokenHashA))
	store, log := openTokens(t, path)
	previous := store.Current()

	// The malformed line proves that the blank one was read.
	testkit.WriteFile(t, path, "\n# comment\n"+tokenLine("elastic/kibana/a", tokenHashA)+"rubbish\n")
	testkit.EventuallyWithin(t, tokensLimit, "a warning", func() bool { return strings.Contains(log.String(), "line=4") })
	if store.Current() != previous {
		t.Error("the tokens were replaced by equal ones")
	}
	if n := strings.Count(log.String(), "loaded the "); n != 1 {
		t.Errorf("logged %d times: %s", n, log)
	}
}

func TestAnUnreadableFileAtStartupMeansNoTokens(t *testing.T) {
	store, log := openTokens(t, t.TempDir()) // a directory: unreadable for root too
	if store.Current().Len() != 0 || !strings.Contains(log.String(), "cannot be read") {
		t.Errorf("%d tokens, %s", store.Current().Len(), log)
	}
}
