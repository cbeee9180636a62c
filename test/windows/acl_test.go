//go:build linux

package windows

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"jeton/internal/testing/testkit"
)

// Wine stores an ACL as a Linux mode, in which the bits for others stand for an entry that admits everybody.
const everybodyReads fs.FileMode = 0o004

func expectReadableByEverybody(t *testing.T, want bool, paths ...string) {
	t.Helper()
	for _, path := range paths {
		info, err := os.Stat(path)
		must(t, err)
		if got := info.Mode()&everybodyReads != 0; got != want {
			t.Errorf("%s has the mode %v", path, info.Mode())
		}
	}
}

func newSecretsArePrivate(t *testing.T, at terminal) {
	must(t, os.Chmod(at.workDir, 0o755))
	admin := at.asElastic()
	admin.must("account", "create", "apps/private")
	admin.must("token", "create", "apps/private/host1", "--output-file", "app.token")
	admin.must("token", "create", "apps/private/host2", "--enroll", "--output-file", "string")
	enroll := at.exe("jeton.exe", "enroll", "identity")
	text, err := os.Open(at.path("string"))
	must(t, err)
	defer text.Close()
	enroll.Stdin = text
	succeed(t, start(t, enroll).wait())
	admin.must("backup", "save", "backup")
	at.must("join-secret", "join_secret")
	at.must("service-tokens", "create", "elastic/kibana", "mine", "--config", ".")

	for _, name := range []string{"app.token", "string", "identity", "identity/token", "backup", "join_secret", "service_tokens"} {
		expectReadableByEverybody(t, false, at.path(name))
	}
	for _, name := range []string{".", "node0/config", "node0/config/jeton.yml", "node0/data", "node0/data/node.key"} {
		expectReadableByEverybody(t, false, filepath.Join(at.linuxPath(clusterDir), name))
	}
}

// Wine does not store the entries of other accounts, so the package's own tests check the ACL that it asks for.
func anACLAdmitsOnlyTheRightAccounts(t *testing.T, at terminal) {
	build := exec.Command("go", "test", "-c", "-vet=off", "-o", filepath.Join(at.dir, "localfile.exe"), "./internal/system/localfile")
	build.Dir, build.Env = "../..", append(os.Environ(), "GOOS=windows", "GOARCH=amd64", "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", build, err, out)
	}
	contains(t, succeed(t, start(t, at.exe("localfile.exe", "-test.v", "-test.run", "^TestOnWindows")).wait()), "--- PASS")
}

func aReplacementKeepsTheACL(t *testing.T, at terminal) {
	secret := at.createDueToken("apps/shared")
	at.must("join-secret", "join_secret")
	testkit.WriteFile(t, at.path("private.token"), secret)
	must(t, os.Chmod(at.path("private.token"), 0o600))
	must(t, os.Chmod(at.path("app.token"), 0o644))
	must(t, os.Chmod(at.path("join_secret"), 0o644))

	at.must("token", "renew", "--token-file", "app.token")
	at.expectRenewed(secret)
	expectReadableByEverybody(t, true, at.path("app.token"))

	for _, file := range []string{"app.token", "private.token"} {
		at.asElastic().must("token", "rotate", "apps/shared/host1", "--grace", "0", "--output-file", file)
	}
	at.must("join-secret", "join_secret", "--replace")
	expectReadableByEverybody(t, true, at.path("app.token"), at.path("join_secret"))
	expectReadableByEverybody(t, false, at.path("private.token"))
}
