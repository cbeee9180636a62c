package files_test

import (
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/auth/files"
	"jeton/internal/system/machine"
	"jeton/internal/testing/testkit"
)

func newRolesPath(t *testing.T) string { return filepath.Join(t.TempDir(), "roles.yml") }

// rolesLimit is the documented time until a changed file applies.
const rolesLimit = 5 * time.Second

func openRoles(t *testing.T, path string) (*files.RoleStore, *testkit.Log) {
	t.Helper()
	log := &testkit.Log{}
	store := files.OpenRoles(machine.Machine{}, path, slog.New(slog.NewTextHandler(log, nil)))
	t.Cleanup(store.Close)
	return store, log
}

func expectLiveRoles(t *testing.T, store *files.RoleStore, names ...string) {
	t.Helper()
	testkit.EventuallyWithin(t, rolesLimit, strings.Join(names, ", "), func() bool { return slices.Equal(store.Current().Names(), names) })
}

func TestWithoutAFileThereAreNoRoles(t *testing.T) {
	store, log := openRoles(t, newRolesPath(t))
	if store.Current().Len() != 0 || log.String() != "" {
		t.Errorf("%v, log: %s", store.Current(), log)
	}
	if roles, wrong, err := files.ReadRoles(newRolesPath(t)); err != nil || wrong != nil || roles.Len() != 0 {
		t.Errorf("%v, %v, %v", roles, wrong, err)
	}
}

func TestChangesOfRolesAreLiveWithin5s(t *testing.T) {
	path := newRolesPath(t)
	testkit.WriteFile(t, path, "a: { cluster: [ all ] }\n")
	store, log := openRoles(t, path)
	expectRoleNames(t, store.Current(), "a")

	// A role is added, another one broken.
	testkit.WriteFile(t, path, "a: { cluster: [ all }\nb: { cluster: [ all ] }\n")
	expectLiveRoles(t, store, "b")
	for _, want := range []string{"level=WARN", "line=1", path, "roles=1"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("%q is not in the log: %s", want, log)
		}
	}

	// It is corrected, with other privileges.
	testkit.WriteFile(t, path, "a: { cluster: [ monitor ] }\nb: { cluster: [ all ] }\n")
	expectLiveRoles(t, store, "a", "b")
	if d, _ := store.Current().Lookup("a"); !slices.Equal(d.Cluster, []string{"monitor"}) {
		t.Errorf("got %v", d.Cluster)
	}

	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	expectLiveRoles(t, store)
}

func TestAnIrrelevantChangeCausesNoReloadOfRoles(t *testing.T) {
	path := newRolesPath(t)
	testkit.WriteFile(t, path, "a: { cluster: [ all ], metadata: { n: [ 1 ] } }\n")
	store, log := openRoles(t, path)
	previous := store.Current()

	// The malformed role proves that the rest was read.
	testkit.WriteFile(t, path, "# comment\na:\n  cluster: all\n  metadata:\n    n:\n    - 1\nrubbish\n")
	testkit.EventuallyWithin(t, rolesLimit, "a warning", func() bool { return strings.Contains(log.String(), "line=7") })
	if store.Current() != previous {
		t.Error("the roles were replaced by equal ones")
	}
}

func TestAnUnreadableFileAtStartupMeansNoRoles(t *testing.T) {
	dir := t.TempDir() // a directory: unreadable for root too
	store, log := openRoles(t, dir)
	if store.Current().Len() != 0 || !strings.Contains(log.String(), "cannot be read") {
		t.Errorf("%d roles, %s", store.Current().Len(), log)
	}
	if _, _, err := files.ReadRoles(dir); err == nil || os.IsNotExist(err) {
		t.Errorf("Read: %v, want another error than %v", err, fs.ErrNotExist)
	}
}
