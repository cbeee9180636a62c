//go:build unix

package recovery_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// recoverNode runs `jeton node recover` on the data directory of the node.
func recoverNode(p *programtest.Process, flags ...string) commandtest.Outcome {
	p.T.Helper()
	return programtest.Finish(p.T, programtest.Command(p.T, append([]string{"node", "recover",
		"--config", filepath.Join(p.Dir, "config"), "-E", "path.data=" + filepath.Join(p.Dir, "data")}, flags...)...))
}

// The node has its own user account, and root runs the recovery. The account must not gain
// access to root's files, and must be able to read the recovered ones.
func TestRecoverAsRootActsAsTheOwnerOfTheDisk(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	if os.Geteuid() != 0 {
		t.Skip("only root can recover the disk of another account")
	}
	const account = 54321
	p := programtest.NewProcess(t, "node0")
	p.Start("--bootstrap")
	p.Ready()
	p.Kill()
	data, secret := filepath.Join(p.Dir, "data"), filepath.Join(p.Dir, "secret")
	if err := os.WriteFile(secret, []byte("root's"), 0o600); err != nil {
		t.Fatal(err)
	}
	testkit.OpenToOthers(t, p.Dir)
	planted := filepath.Join(data, "raft", "end.json")
	if err := errors.Join(os.RemoveAll(planted), os.Symlink(secret, planted)); err != nil {
		t.Fatal(err)
	}
	if err := filepath.WalkDir(data, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, account, account))
	}); err != nil {
		t.Fatal(err)
	}

	recoverNode(p, "--confirm").Expect(t, exit.Failed, "", "permission denied")
	if err := os.Remove(planted); err != nil {
		t.Fatal(err)
	}
	snapshots, lostAndFound := filepath.Join(data, "raft", "snapshots"), filepath.Join(data, "raft", "lost+found")
	if err := errors.Join(os.Chown(snapshots, 0, 0), os.Chmod(snapshots, 0o755), os.Mkdir(lostAndFound, 0o700)); err != nil {
		t.Fatal(err)
	}
	if dry := recoverNode(p); dry.Code != exit.Failed || !strings.Contains(dry.Stdout, "last term") || !strings.Contains(dry.Stderr, snapshots) {
		t.Errorf("the dry run, while root owns the snapshots: %+v", dry)
	}
	if err := os.Chown(snapshots, account, account); err != nil {
		t.Fatal(err)
	}
	if done := recoverNode(p, "--confirm"); done.Code != exit.OK {
		t.Errorf("%+v", done)
	}
	if err := os.Remove(lostAndFound); err != nil {
		t.Error(err)
	}
	if err := filepath.WalkDir(data, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err == nil && info.Sys().(*syscall.Stat_t).Uid != account {
			t.Errorf("%s belongs to root", path)
		}
		return err
	}); err != nil {
		t.Error(err)
	}
}

func TestRecoverAsRootRefusesADirectoryThatOthersCanWrite(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root has more rights than the others")
	}
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o1777); err != nil { // as /tmp
		t.Fatal(err)
	}
	commandtest.Jeton(t, nil, "", "node", "recover", "--config", t.TempDir(), "-E", "path.data="+dir).Expect(t, exit.Failed, "", "users other than root can write to it")
}

func TestToolsRunByRootActAsTheOwnerOfTheConfigDirectory(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("only root has more rights than the owner of the directory")
	}
	const account = 54321
	for name, args := range map[string][]string{
		"users":          {"users", "useradd", "kim", "-p", "kims-password", "-r", "superuser", "--config", "DIR"},
		"service_tokens": {"service-tokens", "create", "elastic/fleet-server", "one", "--config", "DIR"},
		"join_secret":    {"join-secret", "DIR/join_secret"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			config, root := filepath.Join(dir, "config"), filepath.Join(dir, "root")
			for _, d := range []string{config, root} {
				if err := os.Mkdir(d, 0o755); err != nil {
					t.Fatal(err)
				}
			}
			testkit.OpenToOthers(t, dir)
			link := filepath.Join(config, name)
			if err := os.Symlink(filepath.Join(root, "new"), link); err != nil {
				t.Fatal(err)
			}
			for _, path := range []string{config, link} {
				if err := os.Lchown(path, account, account); err != nil {
					t.Fatal(err)
				}
			}
			call := func() commandtest.Outcome {
				var words []string
				for _, word := range args {
					words = append(words, strings.Replace(word, "DIR", config, 1))
				}
				return programtest.Finish(t, programtest.Command(t, words...))
			}
			if o := call(); o.Code == exit.OK {
				t.Errorf("through the link: %+v", o)
			}
			if entries, err := os.ReadDir(root); err != nil || len(entries) > 0 {
				t.Errorf("root's directory holds %v, %v", entries, err)
			}
			if err := os.Remove(link); err != nil {
				t.Fatal(err)
			}
			if o := call(); o.Code != exit.OK {
				t.Errorf("without the link: %+v", o)
			}
			if info, err := os.Stat(link); err != nil || info.Sys().(*syscall.Stat_t).Uid != account {
				t.Errorf("the file does not belong to the owner of the directory: %v", err)
			}
		})
	}
}
