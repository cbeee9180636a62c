package files_test

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// foreignGroup has no members.
const foreignGroup = 54321

// directoryOfNobody returns a directory of the user nobody, with foreignGroup, and the IDs of that user.
func directoryOfNobody(t *testing.T) (dir string, uid, gid int) {
	t.Helper()
	nobody, err := user.Lookup("nobody")
	if err != nil || os.Geteuid() != 0 {
		t.Skip("only root can act as the user nobody")
	}
	uid, _ = strconv.Atoi(nobody.Uid)
	gid, _ = strconv.Atoi(nobody.Gid)
	dir = t.TempDir()
	testkit.OpenToOthers(t, dir)
	if err := os.Chown(dir, uid, foreignGroup); err != nil {
		t.Fatal(err)
	}
	return dir, uid, gid
}

func TestRootKeepsAGroupsAccessToAnEnrolledDirectory(t *testing.T) {
	t.Parallel()
	dir, _, gid := directoryOfNobody(t)
	env := []string{"JETON_URL=" + nodetest.Start(t, 1).Nodes[0].URL(), "JETON_PASSWORD=" + nodetest.Password}
	// The commands become nobody, and would print an error if they could not write their coverage.
	coverage, _, _ := directoryOfNobody(t)
	command := func(args ...string) *exec.Cmd {
		cmd := programtest.Command(t, args...)
		cmd.Env = append(cmd.Env, "GOCOVERDIR="+coverage)
		return cmd
	}
	enroll := func(verb string) commandtest.Outcome {
		cmd := command("enroll", dir)
		cmd.Stdin = strings.NewReader(commandtest.Jeton(t, env, "", "token", verb, "elastic/fleet-server/a", "--enroll").Stdout)
		return programtest.Finish(t, cmd)
	}
	files := []string{dir + "/token", dir + "/url"}
	shareWith := func(gid int) {
		for _, path := range files {
			if err := errors.Join(os.Chown(path, -1, gid), os.Chmod(path, 0o640)); err != nil {
				t.Fatal(err)
			}
		}
	}
	enroll("create")
	shareWith(gid)
	for _, o := range []commandtest.Outcome{programtest.Finish(t, command("token", "renew", "--identity", dir)), enroll("rotate")} {
		if o.Code != exit.OK || o.Stderr != "" {
			t.Errorf("%+v", o)
		}
	}
	for _, path := range files {
		if info, err := os.Stat(path); err != nil || info.Mode() != 0o640 || int(info.Sys().(*syscall.Stat_t).Gid) != gid {
			t.Errorf("the group can no longer read %s: %v", path, err)
		}
	}

	shareWith(foreignGroup + 1)
	before := testkit.ReadFile(t, files[0])
	enroll("rotate").Expect(t, exit.Failed, "", "member of that group")
	if testkit.ReadFile(t, files[0]) != before {
		t.Error("the token was replaced although its group cannot be kept")
	}
}

func TestLoginThroughSudoLeavesNothingOfRootsInTheHome(t *testing.T) {
	t.Parallel()
	home, uid, _ := directoryOfNobody(t)
	cmd := programtest.Command(t, "login", "--no-browser", "--url", nodetest.Start(t, 1).Nodes[0].URL())
	cmd.Env = append(cmd.Env, "HOME="+home)
	programtest.Finish(t, cmd).Expect(t, exit.Usage, "", "no code was pasted")
	if err := filepath.Walk(filepath.Join(home, ".config"), func(path string, info fs.FileInfo, err error) error {
		if err == nil && int(info.Sys().(*syscall.Stat_t).Uid) != uid {
			t.Errorf("%s belongs to root", path)
		}
		return err
	}); err != nil {
		t.Error(err)
	}
}
