package files_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

// mountFiles makes each file a mount point, as `docker run -v ./users:/etc/jeton/users` does.
func mountFiles(t *testing.T, dir string, files ...string) {
	t.Helper()
	for _, file := range files {
		path := filepath.Join(dir, file)
		testkit.WriteFile(t, path, "")
		err := syscall.Mount(path, path, "", syscall.MS_BIND, "")
		if errors.Is(err, syscall.EPERM) {
			t.Skip("nothing can be mounted here: run this as root")
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = syscall.Unmount(path, syscall.MNT_DETACH) })
	}
}

func TestCommandsEditFilesThatAreMountPoints(t *testing.T) {
	u := newUserTool(t)
	mountFiles(t, u.dir, "users", "users_roles", "service_tokens", "backup", "join_secret")
	u.run("useradd", "jane", "-p", "first-password", "-r", "superuser").Expect(t, exit.OK, "", "")
	u.run("useradd", "joe", "-p", "first-password", "-r", "superuser").Expect(t, exit.OK, "", "")
	u.run("passwd", "jane", "-p", "another-password").Expect(t, exit.OK, "", "")
	u.expectPassword("jane", "another-password")
	u.run("userdel", "jane").Expect(t, exit.OK, "", "")
	u.run("list").Expect(t, exit.OK, "joe            : superuser\n", "")

	tokens := func(args ...string) commandtest.Outcome {
		return commandtest.Jeton(t, nil, "", append([]string{"service-tokens", "--config", u.dir}, args...)...)
	}
	for _, name := range []string{"first", "second"} {
		if o := tokens("create", "elastic/kibana", name); o.Code != exit.OK || o.Stderr != "" {
			t.Errorf("%+v", o)
		}
	}
	tokens("delete", "elastic/kibana", "first").Expect(t, exit.OK, "", "")
	tokens("list").Expect(t, exit.OK, "elastic/kibana/second\n", "")

	text := story.BackupText(t)
	a := commandtest.NewStub(t, map[string]string{"GET /_jeton/backup": text})
	a.Run(t, "backup", "save", u.path("backup"), "--force").Expect(t, exit.OK, "", "saved ")
	if saved := testkit.ReadFile(t, u.path("backup")); saved != text {
		t.Errorf("%d bytes of %d", len(saved), len(text))
	}
	commandtest.Jeton(t, nil, "", "join-secret", u.path("join_secret")).Expect(t, exit.OK, "", "")
	if made := joinSecretIn(t, u.path("join_secret")); len(made) < minJoinSecret {
		t.Errorf("a join secret of %d characters", len(made))
	}
	left, err := os.ReadDir(u.dir)
	if err != nil || len(left) != 6 || strings.HasSuffix(left[0].Name(), ".tmp") {
		t.Errorf("%v, %v", left, err)
	}
}

// While the command waits for input, it has nothing to clean up.
func TestCtrlCEndsAResetThatWaitsForThePassword(t *testing.T) {
	const setPipeSize = 1031 // F_SETPIPE_SZ
	out, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	if _, _, errno := syscall.Syscall(syscall.SYS_FCNTL, in.Fd(), setPipeSize, 4096); errno != 0 {
		t.Skip(errno)
	}
	cmd := programtest.Command(t, "reset-password", "-b", "-u", "elastic", "-i", "--config", t.TempDir())
	cmd.Stdin = out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_ = out.Close()
	overdue := time.AfterFunc(testkit.Patience/4, func() { _ = cmd.Process.Kill() })
	defer overdue.Stop()
	// This is more than the pipe holds. When Write returns, the command is reading.
	if _, err := in.Write(bytes.Repeat([]byte("x"), 8192)); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait()
	if status := cmd.ProcessState.Sys().(syscall.WaitStatus); !status.Signaled() || status.Signal() != syscall.SIGINT {
		t.Errorf("it ends with %v", cmd.ProcessState)
	}
}
