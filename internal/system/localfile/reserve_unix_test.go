//go:build unix

package localfile_test

import (
	"os"
	"path/filepath"
	"testing"

	"jeton/internal/system/localfile"
)

func TestAReservedFileIsWrittenBehindItsLinkAndMadePrivate(t *testing.T) {
	dir := t.TempDir()
	file, link := filepath.Join(dir, "token"), filepath.Join(dir, "link")
	if err := os.WriteFile(file, []byte("the old and longer value"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("token", link); err != nil {
		t.Fatal(err)
	}
	r, err := localfile.Reserve(link, false)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Release()
	if _, err := r.Commit([]byte("new")); err != nil {
		t.Fatal(err)
	}
	if data, err := os.ReadFile(file); string(data) != "new" {
		t.Errorf("the file has %q, %v", data, err)
	}
	if info, err := os.Stat(file); err != nil || info.Mode() != 0o600 {
		t.Error(info, err)
	}
	if target, err := os.Readlink(link); target != "token" {
		t.Errorf("the link leads to %q, %v", target, err)
	}
}
