package localfile_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"jeton/internal/system/localfile"
)

func setfacl(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.Command("setfacl", args...).CombinedOutput(); err != nil {
		t.Skipf("this test needs setfacl, and a file system with ACLs: %v %s", err, out)
	}
}

// expectACL compares all entries, which include the mode.
func expectACL(t *testing.T, path, want string) {
	t.Helper()
	out, err := exec.Command("getfacl", "--omit-header", "--numeric", "--no-effective", path).Output()
	if got := strings.Join(strings.Fields(string(out)), " "); err != nil || got != want {
		t.Errorf("%s has %q, %v; want %q", filepath.Base(path), got, err, want)
	}
}

func oldFile(t *testing.T, mode os.FileMode) string {
	t.Helper()
	path := filepath.Join(openDir(t), "token")
	if err := os.WriteFile(path, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	grant(t, path, access{uint32(os.Getuid()), uint32(os.Getgid()), mode})
	return path
}

// eachWayToReplace runs a story with each function that replaces a file that other programs read.
func eachWayToReplace(t *testing.T, story func(t *testing.T, replace func(path string))) {
	for name, write := range map[string]func(path string) error{
		"a renewal": func(path string) error { return localfile.WriteLike(path, path, []byte("new")) },
		"an edit":   func(path string) error { _, err := localfile.WriteShared(path, []byte("new")); return err },
		"a rotation": func(path string) error {
			r, err := localfile.Reserve(path, true)
			if err == nil {
				defer r.Release()
				_, err = r.Commit([]byte("new"))
			}
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			story(t, func(path string) {
				if err := write(path); err != nil {
					t.Fatal(err)
				}
				expectContent(t, path, "new")
			})
		})
	}
}

const programOnly = "user::rw- user:54321:r-- group::--- mask::r-- other::---"

func TestAProgramKeepsTheAccessThatAnACLGivesIt(t *testing.T) {
	eachWayToReplace(t, func(t *testing.T, replace func(string)) {
		path := oldFile(t, 0o600)
		setfacl(t, "-m", "u:54321:r", path)
		replace(path)
		expectACL(t, path, programOnly)
	})
}

func TestAReplacedFileKeepsItsGroupAndMode(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can act as several accounts")
	}
	eachWayToReplace(t, func(t *testing.T, replace func(string)) {
		path, want := oldFile(t, 0o640), access{server, group, 0o640}
		grant(t, path, want)
		replace(path)
		if got := accessOf(t, path); got != want {
			t.Errorf("the file has %+v, want %+v", got, want)
		}
	})
}

func TestAReplacedFileDoesNotInheritAnACLThatItLacked(t *testing.T) {
	eachWayToReplace(t, func(t *testing.T, replace func(string)) {
		path := oldFile(t, 0o640)
		setfacl(t, "-d", "-m", "u:54324:r", filepath.Dir(path))
		replace(path)
		if _, err := unix.Getxattr(path, "system.posix_acl_access", nil); err == nil {
			t.Error("the file has the directory's ACL")
		}
	})
}

func TestTheFilesBesideATokenGetItsACL(t *testing.T) {
	path := oldFile(t, 0o600)
	setfacl(t, "-m", "u:54321:r", path)
	if err := localfile.WriteLike(path+".next", path, nil); err != nil {
		t.Fatal(err)
	}
	expectACL(t, path+".next", programOnly)
}

func TestAFirstSecretIsOnlyForTheOwnerAndThoseThatTheACLNames(t *testing.T) {
	path := oldFile(t, 0o644)
	setfacl(t, "-m", "u:54321:r", path)
	r, err := localfile.Reserve(path, false)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Release()
	if _, err := r.Commit([]byte("new")); err != nil {
		t.Fatal(err)
	}
	expectACL(t, path, programOnly)
}

// label gives a file an SELinux label. Without SELinux, only root can.
func label(t *testing.T, path string) (expectKept func()) {
	t.Helper()
	const name, value = "security.selinux", "system_u:object_r:container_file_t:s0\x00"
	if err := unix.Setxattr(path, name, []byte(value), 0); err != nil {
		t.Skipf("files cannot be labeled here; run this as root: %v", err)
	}
	return func() {
		got := make([]byte, 100)
		if n, err := unix.Getxattr(path, name, got); err != nil || string(got[:n]) != value {
			t.Errorf("the label is %q, %v", got[:max(n, 0)], err)
		}
	}
}

func TestAReplacedFileKeepsItsLabel(t *testing.T) {
	eachWayToReplace(t, func(t *testing.T, replace func(string)) {
		path := oldFile(t, 0o600)
		expectKept := label(t, path)
		replace(path)
		expectKept()
	})
}

// editAsOwner gives the file to the server, which is not in the file's group, and edits it as that user.
func editAsOwner(t *testing.T, path string) (warnings string) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("only root can act as several accounts")
	}
	for _, p := range []string{path, filepath.Dir(path)} {
		grant(t, p, access{server, group, accessOf(t, p).mode})
	}
	cmd := exec.Command(copyOfThisProgram(t))
	cmd.Dir, cmd.Env = "/", []string{writeAs + "=" + path, "GORACE=atexit_sleep_ms=0"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: server, Gid: server}}
	out, err := cmd.Output()
	if os.IsPermission(err) {
		t.Skipf("other accounts cannot reach %s", cmd.Path)
	}
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	expectContent(t, path, "new")
	return string(out)
}

func TestADifferentGroupDoesNotGetTheEntryOfThePreviousOne(t *testing.T) {
	path := oldFile(t, 0o640)
	setfacl(t, "-m", "u:54323:r", path)
	expectLines(t, editAsOwner(t, path), []string{"Group of file", "The file permissions", "Please ensure"})
	expectACL(t, path, "user::rw- user:54323:r-- group::--- mask::r-- other::---")
}

func TestAnEditThatCannotCopyALabelWritesInPlace(t *testing.T) {
	path := oldFile(t, 0o600)
	expectKept := label(t, path)
	editAsOwner(t, path)
	expectKept()
	expectAlone(t, path)
}
