// Package dnstest gives a story of real processes a DNS server that it can silence.
package dnstest

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

// insideEnv is set for the test binary that runs in the namespaces. It names the directory of their resolv.conf.
const insideEnv = "JETON_TEST_OWN_RESOLVER"

// setup runs in the new namespaces, so its mounts are invisible to the rest of the machine. The C library would
// reach the machine's resolver through the socket of nscd.
const setup = `set -e
ip link set lo up
mount --bind "$0/resolv.conf" /etc/resolv.conf
[ ! -e /etc/nsswitch.conf ] || mount --bind "$0/nsswitch.conf" /etc/nsswitch.conf
[ ! -d /var/run/nscd ] || mount -t tmpfs none /var/run/nscd
exec "$@"`

// Run must be the whole body of a top-level test. It starts that test again in private mount and network
// namespaces, and plays the story there. The story and its processes have all addresses of 127.0.0.0/8, no route
// out, and the Server as their only resolver.
func Run(t *testing.T, story func(*Server)) {
	t.Helper()
	run(t, story, func() {})
}

// RunParallel takes the place of t.Parallel and Run, for a story that mostly waits for real timeouts. The story begins
// at once. If it had to wait for its turn among the parallel tests, it could begin last, and leave the cores idle.
func RunParallel(t *testing.T, story func(*Server)) {
	t.Helper()
	run(t, story, t.Parallel)
}

// run calls started outside of the namespaces, while the story runs inside.
func run(t *testing.T, story func(*Server), started func()) {
	t.Helper()
	if os.Getenv(insideEnv) != "" {
		story(serve(t))
		return
	}
	for _, program := range []string{"unshare", "ip", "mount"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%s is not installed", program)
		}
	}
	dir := t.TempDir()
	testkit.WriteFile(t, filepath.Join(dir, "resolv.conf"), "nameserver "+serverIP+"\nsearch .\n")
	testkit.WriteFile(t, filepath.Join(dir, "nsswitch.conf"), "hosts: files dns\n")
	isolated := func(program string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), "unshare", "--map-root-user", "--net", "--mount", "--propagation", "private", "sh", "-c", setup, dir, program)
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "TMPDIR=" + os.TempDir(), testkit.SuitesVariable + "=" + os.Getenv(testkit.SuitesVariable), insideEnv + "=" + dir}
		return cmd
	}
	if out, err := isolated("true").CombinedOutput(); err != nil {
		t.Skipf("cannot create a network namespace: %v: %s", err, out)
	}
	test := isolated(os.Args[0])
	test.Args = append(test.Args, "-test.v", "-test.run=^"+t.Name()+"$")
	flag.Visit(func(f *flag.Flag) {
		if f.Name == "test.timeout" || !strings.HasPrefix(f.Name, "test.") {
			test.Args = append(test.Args, "-"+f.Name+"="+f.Value.String())
		}
	})
	test.Stdout = t.Output()
	test.Stderr = test.Stdout
	if err := test.Start(); err != nil {
		t.Fatal(err)
	}
	started()
	if err := test.Wait(); err != nil {
		t.Fatalf("the story fails in its namespaces: %v", err)
	}
}
