package files_test

import (
	"errors"
	"log/slog"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"jeton/auth/files"
	"jeton/internal/system/machine"
	"jeton/internal/testing/testkit"
)

func TestACommentGivesNobodyARole(t *testing.T) {
	users := []byte(line("ann", hashA) + line("bob", hashA))
	for _, comment := range []string{" # earlier also eve, bob", "\t#eve,bob", ", # eve, bob", "\n  # admins:bob"} {
		all, wrong := files.ParseUsers(users, []byte("admins:ann"+comment))
		expectUser(t, all, "ann", passwordA, "admins")
		expectUser(t, all, "bob", passwordA)
		if wrong != nil {
			t.Errorf("%q: %v", comment, wrong)
		}
	}
	for _, comment := range []string{"# also eve, bob", "#also eve, bob", " ; also eve, bob", " // also eve, bob"} {
		all, wrong := files.ParseUsers(users, []byte("admins:ann"+comment))
		expectUser(t, all, "bob", passwordA)
		expectWrong(t, comment, wrong, "users_roles", 1)
	}
}

func TestNamesThatResembleCommentsKeepWorking(t *testing.T) {
	dir := t.TempDir()
	done(t)(files.AddUser(dir, "build", hashA, []string{"team #1"}))
	for _, name := range []string{"build #2", "build#3", "c# team", "a ; b"} {
		done(t)(files.AddUser(dir, name, hashB, []string{"admins"}))
		expectUser(t, read(t, dir), name, passwordB, "admins")
	}
	expectUser(t, read(t, dir), "build", passwordA, "team #1")
	done(t)(files.DeleteUser(dir, "build #2"))
	expectText(t, dir, "users_roles", "team #1:build\nadmins:build#3,c# team,a ; b\n")
}

func TestTheRolesOfADeletedUserDoNotGoToTheStartOfItsName(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "users", line("build", hashA)+line("build #2", hashB))
	write(t, dir, "users_roles", "admins:build #2\n")
	store, _ := openUsers(t, dir)
	expectUser(t, store.Current(), "build #2", passwordB, "admins")
	write(t, dir, "users", line("build", hashA))
	expectGone(t, store, "build #2")
	expectUser(t, store.Current(), "build", passwordA)
}

func TestAnEditThatWouldTurnACommentIntoANameIsRefused(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "users", line("ann", hashA)+line("build", hashA)+line("build #2", hashB))
	write(t, dir, "users_roles", "admins:ann #2\n")
	if _, err := files.ChangeUserRoles(dir, "build", []string{"admins"}, nil); err == nil {
		t.Error("the edit was made")
	}
	expectText(t, dir, "users_roles", "admins:ann #2\n")
}

func TestEditsWriteUTF8AndKeepCommentsAndLineEnds(t *testing.T) {
	for way, save := range testkit.WaysToSave() {
		dir := t.TempDir()
		write(t, dir, "users", save("ann:"+hashA.Text()+" # on call\n"))
		write(t, dir, "users_roles", save("admins:ann # ask first\n"))
		done(t)(files.AddUser(dir, "bob", hashB, []string{"admins", "readers"}))
		done(t)(files.SetPassword(dir, "ann", hashB))
		expectText(t, dir, "users", testkit.InUTF8(way, "ann:"+hashB.Text()+" # on call\n"+line("bob", hashB)))
		expectText(t, dir, "users_roles", testkit.InUTF8(way, "admins:ann,bob # ask first\nreaders:bob\n"))
	}
}

func TestANameThatGrantsNothingIsReported(t *testing.T) {
	for roles, want := range map[string]string{
		"admins:bob,ANN":      `"ANN" is not in the file users and gets no role; the nearest name there is "ann"`,
		"ann:admins":          `"admins" is not in the file users, but "ann" is; the role comes first`,
		"admins:ann bob":      `"ann bob" is not in the file users`,
		"Superuser:ann":       `did you mean "superuser"?`,
		"eve:" + hashA.Text(): "it is a password hash",
	} {
		dir := t.TempDir()
		write(t, dir, "users", line("ann", hashA)+line("bob", hashB))
		write(t, dir, "users_roles", "# roles\n"+roles)
		_, wrong, err := files.ReadUsers(dir)
		if err != nil || len(wrong) != 1 || wrong[0].Line != 2 || !errors.Is(wrong[0], files.ErrUnknownUserName) || !strings.Contains(wrong[0].Error(), want) {
			t.Errorf("%q: %v, %v", roles, wrong, err)
		}
		if _, log := openUsers(t, dir); strings.Count(log.String(), "has an unknown name") != 1 || strings.Contains(log.String(), hashA.Text()) {
			t.Errorf("%q: the log is %s", roles, log)
		}
	}
}

func TestARecoveryUserIsASuperuserUntilItIsDeletedOrTheNodeRestarts(t *testing.T) {
	data := t.TempDir()
	done(t)(files.AddRecoveryUser(data, "left-over", hashA))
	store := files.OpenUsers(machine.Machine{}, t.TempDir(), data, slog.New(slog.DiscardHandler))
	t.Cleanup(store.Close)
	expectUserNames(t, store.Current())

	done(t)(files.AddRecoveryUser(data, "helper", hashA))
	expectRoles(t, store, "helper", "superuser")
	done(t)(files.DeleteRecoveryUser(data, "helper"))
	expectGone(t, store, "helper")
	expectAbsent(t, data, files.RecoveryFile)
}

func TestNamesThatAreNoUsersTakeNoMemory(t *testing.T) {
	roles := []byte("admins:ann")
	for i := 0; len(roles) < 1<<20; i++ {
		roles = strconv.AppendInt(append(roles, ','), int64(i), 36)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	all, _ := files.ParseUsers([]byte(line("ann", hashA)), roles)
	runtime.ReadMemStats(&after)
	expectUser(t, all, "ann", passwordA, "admins")
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 4<<20 {
		t.Errorf("a file of 1 MiB took %d MiB", allocated>>20)
	}
}
