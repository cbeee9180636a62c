package files_test

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"jeton/auth/files"
	"jeton/model/token"
)

func read(t *testing.T, dir string) *files.Users {
	t.Helper()
	users, wrong, err := files.ReadUsers(dir)
	wrong = slices.DeleteFunc(wrong, func(e files.UserLineError) bool { return errors.Is(e, files.ErrUnknownUserName) })
	if err != nil || len(wrong) > 0 {
		t.Fatalf("%v, %v", wrong, err)
	}
	return users
}

func TestAUserIsAddedChangedAndDeleted(t *testing.T) {
	dir := t.TempDir()
	done(t)(files.AddUser(dir, "joe", hashA, nil))
	expectAbsent(t, dir, "users_roles")
	done(t)(files.AddUser(dir, "jane", hashA, []string{"writers", "admins"}))
	expectText(t, dir, "users", line("joe", hashA)+line("jane", hashA))
	expectText(t, dir, "users_roles", "admins:jane\nwriters:jane\n")

	done(t)(files.ChangeUserRoles(dir, "joe", []string{"writers", "readers", "gone"}, []string{"gone", "never"}))
	expectText(t, dir, "users_roles", "admins:jane\nwriters:jane,joe\nreaders:joe\n")
	done(t)(files.ChangeUserRoles(dir, "jane", []string{"writers"}, []string{"admins"}))
	expectText(t, dir, "users_roles", "writers:jane,joe\nreaders:joe\n")

	done(t)(files.SetPassword(dir, "joe", hashB))
	users := read(t, dir)
	expectUser(t, users, "joe", passwordB, "readers", "writers")
	expectUser(t, users, "jane", passwordA, "writers")

	done(t)(files.DeleteUser(dir, "joe"))
	expectText(t, dir, "users", line("jane", hashA))
	expectText(t, dir, "users_roles", "writers:jane\n")
	done(t)(files.DeleteUser(dir, "jane"))
	expectUserNames(t, read(t, dir))
	expectText(t, dir, "users_roles", "")
}

func TestAnEditKeepsEverythingElse(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "users", "# users\n\n"+line("z", hashB)+"\r\n"+line("a", hashA)+"# between\n"+line("a", hashB)+"# no line end")
	write(t, dir, "users_roles", "# roles\n\n  one : z , a\r\n# between\none:a\ntwo:a,z\n# no line end")

	done(t)(files.SetPassword(dir, "a", hashA))
	expectText(t, dir, "users", "# users\n\n"+line("z", hashB)+"\r\n"+line("a", hashA)+"# between\n# no line end")
	done(t)(files.ChangeUserRoles(dir, "a", []string{"three"}, []string{"two"}))
	expectText(t, dir, "users_roles", "# roles\n\n  one : z , a\r\n# between\none:a\ntwo:z\n# no line end\nthree:a\n")
	done(t)(files.DeleteUser(dir, "a"))
	expectText(t, dir, "users", "# users\n\n"+line("z", hashB)+"\r\n# between\n# no line end")
	expectText(t, dir, "users_roles", "# roles\n\none:z\r\n# between\ntwo:z\n# no line end\n")
	done(t)(files.AddUser(dir, "b", hashB, nil))
	expectText(t, dir, "users", "# users\n\n"+line("z", hashB)+"\r\n# between\n# no line end\n"+line("b", hashB))
}

func TestANewUserDoesNotInheritTheRolesOfADeletedOne(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "users_roles", "admins:jane,joe\nwriters:jane\n")
	done(t)(files.AddUser(dir, "jane", hashA, []string{"writers"}))
	expectUser(t, read(t, dir), "jane", passwordA, "writers")
	expectText(t, dir, "users_roles", "admins:joe\nwriters:jane\n")
}

func TestAUserThatExistsIsNotReplaced(t *testing.T) {
	dir := t.TempDir()
	done(t)(files.AddUser(dir, "jane", hashA, nil))
	_, err := files.AddUser(dir, "jane", hashB, []string{"admins"})
	if !errors.Is(err, files.ErrUserExists) {
		t.Errorf("got %v", err)
	}
	expectText(t, dir, "users", line("jane", hashA))
	expectAbsent(t, dir, "users_roles")
}

// edits are the functions that change an existing user.
func edits(dir, name string) map[string]func() ([]string, error) {
	return map[string]func() ([]string, error){
		"delete":       func() ([]string, error) { return files.DeleteUser(dir, name) },
		"set password": func() ([]string, error) { return files.SetPassword(dir, name, hashB) },
		"change roles": func() ([]string, error) { return files.ChangeUserRoles(dir, name, []string{"admins"}, nil) },
	}
}

func TestAnUnknownUserIsNotChanged(t *testing.T) {
	dir := t.TempDir()
	done(t)(files.AddUser(dir, "jane", hashA, nil))
	write(t, dir, "users_roles", "writers:ghost\n")
	for what, edit := range edits(dir, "ghost") {
		if _, err := edit(); !errors.Is(err, files.ErrUserNotFound) {
			t.Errorf("%s: %v", what, err)
		}
	}
	expectText(t, dir, "users", line("jane", hashA))
	expectText(t, dir, "users_roles", "writers:ghost\n")
}

func TestOnlyAddingAUserCreatesTheFile(t *testing.T) {
	dir := t.TempDir()
	all := edits(dir, "jane")
	all["read"] = func() ([]string, error) { _, _, err := files.ReadUsers(dir); return nil, err }
	for what, edit := range all {
		if _, err := edit(); !errors.Is(err, files.ErrNoUsersFile) || !strings.Contains(err.Error(), filepath.Join(dir, "users")) {
			t.Errorf("%s: %v", what, err)
		}
	}
	expectAbsent(t, dir, "users", "users_roles")
	if _, err := files.AddUser(filepath.Join(dir, "absent"), "jane", hashA, nil); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("in a directory that is not there: %v", err)
	}
}

func TestFilesWithAMalformedLineAreNotEdited(t *testing.T) {
	dir := t.TempDir()
	users, roles := line("a", hashA)+line("a", hashB)+"x:hunter2\n", "writers:a\nno colon here\n"
	write(t, dir, "users", users)
	write(t, dir, "users_roles", roles)
	all := edits(dir, "a")
	all["add"] = func() ([]string, error) { return files.AddUser(dir, "b", hashB, nil) }
	for what, edit := range all {
		_, err := edit()
		var malformed *files.MalformedUsersError
		if !errors.As(err, &malformed) || len(malformed.Lines) != 2 {
			t.Errorf("%s: %v", what, err)
			continue
		}
		for _, want := range []string{dir, "line 3 of users has a hash that", "line 2 of users_roles has no ':'"} {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %q is not in: %v", what, want, err)
			}
		}
		if strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: the error quotes a line", what)
		}
	}
	expectText(t, dir, "users", users)
	expectText(t, dir, "users_roles", roles)
}

func TestNothingCanBeInjectedIntoTheFiles(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"", "a:b", "a,b", "#a", " a", "a ", "a\nb:x", "a\xff", "ä", "a\rb", strings.Repeat("a", 1025)} {
		if _, err := files.AddUser(dir, name, hashA, nil); !errors.Is(err, files.ErrUnwritable) {
			t.Errorf("user %q: %v", name, err)
		}
	}
	for _, role := range []string{"", "a:b", "#a", " a", "a ", "a\nb", "ä"} {
		if _, err := files.AddUser(dir, "jane", hashA, []string{role}); !errors.Is(err, files.ErrUnwritable) {
			t.Errorf("role %q: %v", role, err)
		}
	}
	if _, err := files.AddUser(dir, "jane", token.Hash{}, nil); err == nil {
		t.Error("a user without a hash was accepted")
	}
	expectAbsent(t, dir, "users", "users_roles")
}

func TestConcurrentEditsLoseNothing(t *testing.T) {
	dir := t.TempDir()
	done(t)(files.AddUser(dir, "old", hashA, []string{"writers"}))
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			if _, err := files.AddUser(dir, fmt.Sprint("u", i), hashA, []string{"writers"}); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Go(func() {
		if _, err := files.DeleteUser(dir, "old"); err != nil {
			t.Error(err)
		}
	})
	wg.Wait()
	users := read(t, dir)
	expectUserNames(t, users, "u0", "u1", "u2", "u3", "u4", "u5", "u6", "u7")
	for _, name := range users.Names() {
		expectUser(t, users, name, passwordA, "writers")
	}
}

func TestALineWithoutEffectDoesNotBlockEdits(t *testing.T) {
	dir := t.TempDir()
	reserved := line("elastic", hashA)
	write(t, dir, "users", reserved)
	write(t, dir, "users_roles", "admins:elastic\n")
	done(t)(files.AddUser(dir, "jane", hashB, []string{"admins"}))
	expectText(t, dir, "users", reserved+line("jane", hashB))
	expectText(t, dir, "users_roles", "admins:elastic,jane\n")
	if _, err := files.AddUser(dir, "kibana", hashB, nil); !errors.Is(err, files.ErrUnwritable) {
		t.Errorf("a reserved user was added: %v", err)
	}
}
