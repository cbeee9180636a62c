package files_test

import (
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

// usersLimit is the documented time until a changed file applies.
const usersLimit = 5 * time.Second

func openUsers(t *testing.T, dir string) (*files.UserStore, *testkit.Log) {
	t.Helper()
	log := &testkit.Log{}
	store := files.OpenUsers(machine.Machine{}, dir, dir, slog.New(slog.NewTextHandler(log, nil)))
	t.Cleanup(store.Close)
	return store, log
}

// expectRoles waits until the user is there with these roles.
func expectRoles(t *testing.T, store *files.UserStore, name string, roles ...string) {
	t.Helper()
	testkit.EventuallyWithin(t, usersLimit, name+" with the roles "+strings.Join(roles, ","), func() bool {
		user, ok := store.Current().Lookup(name)
		return ok && slices.Equal(user.Roles, roles)
	})
}

func expectGone(t *testing.T, store *files.UserStore, name string) {
	t.Helper()
	testkit.EventuallyWithin(t, usersLimit, name+" gone", func() bool { _, ok := store.Current().Lookup(name); return !ok })
}

func TestWithoutFilesThereAreNoUsers(t *testing.T) {
	store, log := openUsers(t, filepath.Join(t.TempDir(), "absent"))
	if store.Current().Len() != 0 || log.String() != "" {
		t.Errorf("%v, log: %s", store.Current(), log)
	}
}

func TestTheFilesAreLoadedAtStartup(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "users", line("jane", hashA))
	write(t, dir, "users_roles", "admins:jane\n")
	store, log := openUsers(t, dir)
	expectUser(t, store.Current(), "jane", passwordA, "admins")
	if n := strings.Count(log.String(), "loaded the "); n != 1 {
		t.Errorf("logged %d times: %s", n, log)
	}
}

func TestChangesOfBothFilesAreLiveWithin5s(t *testing.T) {
	dir := t.TempDir()
	store, log := openUsers(t, dir)

	// The first user creates the files; roles are then added and removed.
	done(t)(files.AddUser(dir, "jane", hashA, []string{"admins"}))
	expectRoles(t, store, "jane", "admins")
	done(t)(files.ChangeUserRoles(dir, "jane", []string{"writers"}, []string{"admins"}))
	expectRoles(t, store, "jane", "writers")

	// A changed password is a change of the user.
	done(t)(files.SetPassword(dir, "jane", hashB))
	testkit.EventuallyWithin(t, usersLimit, "the new password", func() bool {
		user, _ := store.Current().Lookup("jane")
		return user.Hash.Verify(passwordB)
	})

	// Lines are damaged by hand: the others remain valid.
	write(t, dir, "users", line("jane", hashB)+"joe hunter2\n"+line("jim", hashA))
	expectRoles(t, store, "jim")
	write(t, dir, "users_roles", "hunter2\nadmins:jim\n")
	expectRoles(t, store, "jim", "admins")
	expectRoles(t, store, "jane")
	for _, want := range []string{"level=WARN", "line=2", "line=1", filepath.Join(dir, "users_roles")} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("%q is not in the log: %s", want, log)
		}
	}

	if err := os.Remove(filepath.Join(dir, "users_roles")); err != nil {
		t.Fatal(err)
	}
	expectRoles(t, store, "jim")
	if err := os.Remove(filepath.Join(dir, "users")); err != nil {
		t.Fatal(err)
	}
	expectGone(t, store, "jim")

	for _, never := range []string{"hunter2", hashA.Text()[9:], hashB.Text()[9:]} {
		if strings.Contains(log.String(), never) {
			t.Errorf("%q is in the log", never)
		}
	}
}

func TestAnIrrelevantChangeCausesNoReloadOfUsers(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "users", line("jane", hashA))
	store, log := openUsers(t, dir)
	previous := store.Current()

	// The malformed lines prove that the files were read.
	write(t, dir, "users", "\n# comment\n"+line("jane", hashA)+"rubbish\n")
	write(t, dir, "users_roles", "writers:ghost\n\nrubbish\n")
	testkit.EventuallyWithin(t, usersLimit, "two warnings", func() bool {
		return strings.Contains(log.String(), "line=4") && strings.Contains(log.String(), "line=3")
	})
	if store.Current() != previous {
		t.Error("the users were replaced by equal ones")
	}
}

func TestUnreadableFilesAtStartupMeanNoUsers(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "users"), 0o700); err != nil { // a directory: unreadable for root too
		t.Fatal(err)
	}
	write(t, dir, "users_roles", "admins:jane\n")
	store, log := openUsers(t, dir)
	if store.Current().Len() != 0 || !strings.Contains(log.String(), "cannot be read") {
		t.Errorf("%d users, %s", store.Current().Len(), log)
	}
}
