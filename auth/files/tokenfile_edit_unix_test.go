//go:build unix

package files_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"jeton/auth/files"
)

func expectAccess(t *testing.T, path string, uid, gid int, mode os.FileMode) {
	t.Helper()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	stat := info.Sys().(*syscall.Stat_t)
	if int(stat.Uid) != uid || int(stat.Gid) != gid {
		t.Errorf("owner %d, group %d; want %d, %d", stat.Uid, stat.Gid, uid, gid)
	}
	expectMode(t, path, mode)
}

func expectMode(t *testing.T, path string, mode os.FileMode) {
	t.Helper()
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != mode {
		t.Errorf("mode %v, %v; want %v", info.Mode().Perm(), err, mode)
	}
}

func TestAnEditKeepsTheFilesMode(t *testing.T) {
	path := newTokensPath(t)
	tokenEditDone(t)(files.CreateToken(path, tokenAccount, "a", tokenHashA))
	expectMode(t, path, 0o600)
	if err := os.Chmod(path, 0o644); err != nil {
		t.Fatal(err)
	}
	tokenEditDone(t)(files.CreateToken(path, tokenAccount, "b", tokenHashB))
	tokenEditDone(t)(files.DeleteToken(path, tokenAccount, "a"))
	expectMode(t, path, 0o644)
}

func TestAnEditByRootKeepsTheFileReadableForTheServer(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can make files of another account")
	}
	const server = 54321
	path := newTokensPath(t)
	if err := os.Chown(filepath.Dir(path), server, server); err != nil {
		t.Fatal(err)
	}
	tokenEditDone(t)(files.CreateToken(path, tokenAccount, "a", tokenHashA))
	expectAccess(t, path, server, server, 0o600)
	tokenEditDone(t)(files.CreateToken(path, tokenAccount, "b", tokenHashB))
	expectAccess(t, path, server, server, 0o600)
}
