package rolefile_test

import (
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/internal/system/machine"
	"jeton/internal/testing/testkit"
	"jeton/security/rolefile"
)

func newPath(t *testing.T) string { return filepath.Join(t.TempDir(), "roles.yml") }

// limit is the documented time until a changed file applies.
const limit = 5 * time.Second

func open(t *testing.T, path string) (*rolefile.Store, *testkit.Log) {
	t.Helper()
	log := &testkit.Log{}
	store := rolefile.OpenOn(machine.Machine{}, path, slog.New(slog.NewTextHandler(log, nil)))
	t.Cleanup(store.Close)
	return store, log
}

func expectLive(t *testing.T, store *rolefile.Store, names ...string) {
	t.Helper()
	testkit.EventuallyWithin(t, limit, strings.Join(names, ", "), func() bool { return slices.Equal(store.Current().Names(), names) })
}

func TestWithoutAFileThereAreNoRoles(t *testing.T) {
	store, log := open(t, newPath(t))
	if store.Current().Len() != 0 || log.String() != "" {
		t.Errorf("%v, log: %s", store.Current(), log)
	}
	if roles, wrong, err := rolefile.Read(newPath(t)); err != nil || wrong != nil || roles.Len() != 0 {
		t.Errorf("%v, %v, %v", roles, wrong, err)
	}
}

func TestChangesAreLiveWithin5s(t *testing.T) {
	path := newPath(t)
	testkit.WriteFile(t, path, "a: { cluster: [ all ] }\n")
	store, log := open(t, path)
	expectNames(t, store.Current(), "a")

	// A role is added, another one broken.
	testkit.WriteFile(t, path, "a: { cluster: [ all }\nb: { cluster: [ all ] }\n")
	expectLive(t, store, "b")
	for _, want := range []string{"level=WARN", "line=1", path, "roles=1"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("%q is not in the log: %s", want, log)
		}
	}

	// It is corrected, with other privileges.
	testkit.WriteFile(t, path, "a: { cluster: [ monitor ] }\nb: { cluster: [ all ] }\n")
	expectLive(t, store, "a", "b")
	if d, _ := store.Current().Lookup("a"); !slices.Equal(d.Cluster, []string{"monitor"}) {
		t.Errorf("got %v", d.Cluster)
	}

	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	expectLive(t, store)
}

func TestAnIrrelevantChangeCausesNoReload(t *testing.T) {
	path := newPath(t)
	testkit.WriteFile(t, path, "a: { cluster: [ all ], metadata: { n: [ 1 ] } }\n")
	store, log := open(t, path)
	previous := store.Current()

	// The malformed role proves that the rest was read.
	testkit.WriteFile(t, path, "# comment\na:\n  cluster: all\n  metadata:\n    n:\n    - 1\nrubbish\n")
	testkit.EventuallyWithin(t, limit, "a warning", func() bool { return strings.Contains(log.String(), "line=7") })
	if store.Current() != previous {
		t.Error("the roles were replaced by equal ones")
	}
}

func TestAnUnreadableFileAtStartupMeansNoRoles(t *testing.T) {
	dir := t.TempDir() // a directory: unreadable for root too
	store, log := open(t, dir)
	if store.Current().Len() != 0 || !strings.Contains(log.String(), "cannot be read") {
		t.Errorf("%d roles, %s", store.Current().Len(), log)
	}
	if _, _, err := rolefile.Read(dir); err == nil || os.IsNotExist(err) {
		t.Errorf("Read: %v, want another error than %v", err, fs.ErrNotExist)
	}
}
