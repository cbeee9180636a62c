//go:build unix

package localfile_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/system/localfile"
)

// The config directory belongs to the server's user. A link there must not make root create or change
// files that this user could not.
func TestRootDoesNotFollowTheLinksOfOthersToItsOwnFiles(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give files away")
	}
	for _, c := range []struct {
		story     string
		link      string // what the link in the config directory leads to
		linkOwner int
		followed  bool
	}{
		{"the server's link to root's file", "../root/file", server, false},
		{"the server's link to a new file in root's directory", "../root/new", server, false},
		{"the server's link to root's file, through its own directory", "../server/root/file", server, false},
		{"the server's link to its own file", "../server/file", server, true},
		{"the server's link to a new file in its own directory", "../server/new", server, true},
		{"root's link to root's file", "../root/file", 0, true},
		{"root's link to a new file", "../root/new", 0, true},
		{"another account's link to the server's file", "../server/file", stranger, false},
	} {
		t.Run(c.story, func(t *testing.T) {
			dir := t.TempDir()
			config := filepath.Join(dir, "config")
			for name, uid := range map[string]int{"config": server, "root": 0, "server": server} {
				if err := os.Mkdir(filepath.Join(dir, name), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(filepath.Join(dir, name, "file"), []byte("old"), 0o600); err != nil {
					t.Fatal(err)
				}
				for _, path := range []string{name, name + "/file"} {
					if err := os.Chown(filepath.Join(dir, path), uid, uid); err != nil {
						t.Fatal(err)
					}
				}
			}
			symlink(t, "../root", filepath.Join(dir, "server", "root"), server)
			path := filepath.Join(config, "users")
			symlink(t, c.link, path, c.linkOwner)
			target := filepath.Join(config, c.link)
			_, err := os.Stat(target)
			isNew := errors.Is(err, fs.ErrNotExist)

			for name, use := range map[string]func() error{
				"lock": func() error {
					unlock, err := localfile.Lock(path)
					if err == nil {
						unlock()
					}
					return err
				},
				"write": func() error { _, err := localfile.WriteShared(path, []byte("new")); return err },
			} {
				err := use()
				if c.followed && err != nil {
					t.Errorf("%s: %v", name, err)
				}
				if !c.followed && (err == nil || !strings.Contains(err.Error(), "symbolic link")) {
					t.Errorf("%s: the link was followed, or refused for another reason: %v", name, err)
				}
			}
			content, err := os.ReadFile(target)
			switch {
			case c.followed && string(content) != "new":
				t.Errorf("the file holds %q, %v", content, err)
			case !c.followed && isNew && !errors.Is(err, fs.ErrNotExist):
				t.Errorf("the file was created: %q, %v", content, err)
			case !c.followed && !isNew && string(content) != "old":
				t.Errorf("the file was changed: %q, %v", content, err)
			}
		})
	}
}

func symlink(t *testing.T, to, path string, uid int) {
	t.Helper()
	if err := os.Symlink(to, path); err != nil {
		t.Fatal(err)
	}
	if err := os.Lchown(path, uid, uid); err != nil {
		t.Fatal(err)
	}
}
