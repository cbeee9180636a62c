package localfile_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"jeton/internal/system/localfile"
)

// mount mounts a file or directory over itself, as containers do with single files.
func mount(t *testing.T, path string) {
	t.Helper()
	err := syscall.Mount(path, path, "", syscall.MS_BIND, "")
	if errors.Is(err, syscall.EPERM) {
		t.Skip("nothing can be mounted here: run this as root")
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(path, syscall.MNT_DETACH) })
}

// makeReadOnly makes a mounted directory read-only; mounts inside it stay writable.
func makeReadOnly(t *testing.T, dir string) {
	t.Helper()
	if err := syscall.Mount("", dir, "", syscall.MS_REMOUNT|syscall.MS_BIND|syscall.MS_RDONLY, ""); err != nil {
		t.Fatal(err)
	}
}

func TestAFileThatIsAMountPointIsWritten(t *testing.T) {
	for name, readOnly := range map[string]bool{"the directory can be written": false, "the directory is read-only": true} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			path := filepath.Join(dir, "users")
			if err := os.WriteFile(path, []byte("old"), 0o640); err != nil {
				t.Fatal(err)
			}
			mount(t, dir)
			mount(t, path)
			if readOnly {
				makeReadOnly(t, dir)
			}
			for _, text := range []string{"old and longer", "short", ""} {
				if warnings, err := localfile.WriteShared(path, []byte(text)); err != nil || warnings != nil {
					t.Errorf("%q: %v, %v", text, warnings, err)
				}
				expectContent(t, path, text)
				expectAlone(t, path)
			}
			if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o640 {
				t.Errorf("mode %v, %v", info.Mode(), err)
			}
		})
	}
}

func TestAMountPointIsRefusedBeforeItsSecretExists(t *testing.T) {
	path := oldFile(t, 0o600)
	mount(t, path)
	if _, err := localfile.Reserve(path, true); err == nil || !strings.Contains(err.Error(), "mount its directory") {
		t.Error(err)
	}
	expectAlone(t, path)
}

func TestAFileThatCannotBeWrittenIsNamed(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "users")
	mount(t, dir)
	makeReadOnly(t, dir)
	if _, err := localfile.WriteShared(path, nil); !errors.Is(err, syscall.EROFS) || !strings.Contains(err.Error(), path+":") {
		t.Error(err)
	}
}
