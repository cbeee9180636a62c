package tokenfile_test

import (
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/internal/system/machine"
	"jeton/internal/testing/testkit"
	"jeton/security/tokenfile"
)

// limit is the documented time until a changed file applies.
const limit = 5 * time.Second

func open(t *testing.T, path string) (*tokenfile.Store, *testkit.Log) {
	t.Helper()
	log := &testkit.Log{}
	store := tokenfile.OpenOn(machine.Machine{}, path, slog.New(slog.NewTextHandler(log, nil)))
	t.Cleanup(store.Close)
	return store, log
}

func expectLive(t *testing.T, store *tokenfile.Store, names ...string) {
	t.Helper()
	testkit.EventuallyWithin(t, limit, strings.Join(names, ", "), func() bool { return slices.Equal(store.Current().Names(account), names) })
}

func TestWithoutAFileThereAreNoTokens(t *testing.T) {
	store, _ := open(t, newPath(t))
	if store.Current().Len() != 0 {
		t.Errorf("%v", store.Current())
	}
}

func TestTheFileIsLoadedAtStartup(t *testing.T) {
	path := newPath(t)
	testkit.WriteFile(t, path, line("elastic/kibana/a", hashA))
	store, log := open(t, path)
	expectVerifies(t, store.Current(), account, "a", secretA)
	if !strings.Contains(log.String(), "tokens=1") || !strings.Contains(log.String(), path) {
		t.Errorf("log: %s", log)
	}
}

func TestChangesAreLiveWithin5s(t *testing.T) {
	path := newPath(t)
	store, log := open(t, path)

	// The first token creates the file; another command adds a second.
	done(t)(tokenfile.Create(path, account, "a", hashA))
	expectLive(t, store, "a")
	done(t)(tokenfile.Create(path, account, "b", hashB))
	expectLive(t, store, "a", "b")

	// A line is damaged by hand: the others remain valid.
	testkit.WriteFile(t, path, line("elastic/kibana/a", hashA)+"elastic/kibana/b hunter2\n"+line("elastic/kibana/c", hashB))
	expectLive(t, store, "a", "c")
	testkit.EventuallyWithin(t, limit, "a warning", func() bool { return strings.Contains(log.String(), "level=WARN") })
	for _, want := range []string{"line=2", path, "tokens=2"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("%q is not in the log: %s", want, log)
		}
	}

	// It is corrected: of two lines for the token, the later one has another hash.
	testkit.WriteFile(t, path, line("elastic/kibana/a", hashA)+line("elastic/kibana/b", hashA)+line("elastic/kibana/b", hashB))
	expectLive(t, store, "a", "b")
	expectVerifies(t, store.Current(), account, "b", secretB)

	done(t)(tokenfile.Delete(path, account, "a"))
	expectLive(t, store, "b")
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	expectLive(t, store)

	for _, never := range []string{"hunter2", hashA.Text()[9:], hashB.Text()[9:]} {
		if strings.Contains(log.String(), never) {
			t.Errorf("%q is in the log", never)
		}
	}
}

func TestAnIrrelevantChangeCausesNoReload(t *testing.T) {
	path := newPath(t)
	testkit.WriteFile(t, path, line("elastic/kibana/a", hashA))
	store, log := open(t, path)
	previous := store.Current()

	// The malformed line proves that the blank one was read.
	testkit.WriteFile(t, path, "\n# comment\n"+line("elastic/kibana/a", hashA)+"rubbish\n")
	testkit.EventuallyWithin(t, limit, "a warning", func() bool { return strings.Contains(log.String(), "line=4") })
	if store.Current() != previous {
		t.Error("the tokens were replaced by equal ones")
	}
	if n := strings.Count(log.String(), "loaded the "); n != 1 {
		t.Errorf("logged %d times: %s", n, log)
	}
}

func TestAnUnreadableFileAtStartupMeansNoTokens(t *testing.T) {
	store, log := open(t, t.TempDir()) // a directory: unreadable for root too
	if store.Current().Len() != 0 || !strings.Contains(log.String(), "cannot be read") {
		t.Errorf("%d tokens, %s", store.Current().Len(), log)
	}
}
