package install

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

// shell runs a script on this machine, and returns what it printed to stdout.
func shell(t *testing.T, dir, script string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.Command("sh", append([]string{"-ec", script, "sh"}, args...)...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s\n%v\n%s%s", script, err, out, &stderr)
	}
	return strings.TrimSpace(string(out))
}

// publish commits the working copy to a new repository, and returns its URL.
func publish(t *testing.T) string {
	t.Helper()
	testkit.OnlyIn(t, testkit.Install)
	if os.Geteuid() != 0 {
		t.Fatal("this test needs root, for its namespaces")
	}
	for _, program := range []string{"git", "make", "unshare", "setpriv", "ip", "nginx", "curl", "dpkg", "systemd-sysusers"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Fatalf("this test needs %s; on Debian: apt install git make iproute2 nginx curl systemd", program)
		}
	}
	dir := t.TempDir()
	shell(t, "../..", `go mod download
		export GIT_CONFIG_GLOBAL=/dev/null
		git init --quiet --bare "$1"
		git --git-dir "$1" --work-tree . add --all
		git --git-dir "$1" --work-tree . -c user.name=test -c user.email=test@example.com commit --quiet --message test`, dir)
	return "file://" + dir
}

// onNewMachine runs a story with the functions of testdata/machine.sh, and checks that it prints
// each of the texts. env has variables for the story.
func onNewMachine(t *testing.T, env []string, story string, want ...string) {
	t.Helper()
	cmd := exec.CommandContext(testkit.Within(t, 10*time.Minute),
		"unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "testdata/machine.sh", story)
	cmd.Env = append([]string{
		"PATH=" + os.Getenv("PATH"),
		"GOFLAGS=" + shell(t, ".", "go env GOFLAGS"),
		"GO_ROOT=" + shell(t, "../..", "go env GOROOT"),
		"GO_CACHE=" + shell(t, ".", "go env GOCACHE"),
		"GO_MODULES=" + shell(t, ".", "go env GOMODCACHE"),
	}, env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, text := range want {
		if !strings.Contains(string(out), text) {
			t.Fatalf("the story did not print %q:\n%s", text, out)
		}
	}
}

// protected adds what the function protect prints if all is well.
func protected(want ...string) []string {
	return append(want, "without a token: 401\n", "with the token: Hello, apps/ci\n", "after its revocation: 401\n")
}
