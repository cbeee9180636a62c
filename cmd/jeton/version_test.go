package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

// The program of this test has only version.go, because all of Jeton takes seconds to link.
func TestEveryWayOfBuildingReportsTheVersionAndTheCommit(t *testing.T) {
	testkit.OnlyIn(t, testkit.Slow)
	t.Parallel()
	clone := t.TempDir()
	shell := func(script string) string {
		t.Helper()
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir, cmd.Env = clone, append(os.Environ(), "GOFLAGS=-buildvcs=auto", "GOWORK=off", "GIT_CONFIG_GLOBAL="+os.DevNull)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	shell("mkdir -p cmd/jeton; go mod init jeton; echo /bin >.gitignore")
	for name, text := range map[string]string{
		"VERSION":    "1.2.0-dev\r\n",
		"version.go": testkit.ReadFile(t, "version.go"),
		"main.go":    "package main\nfunc main() { println(jetonVersion()) }",
	} {
		testkit.WriteFile(t, filepath.Join(clone, "cmd", "jeton", name), text)
	}
	head := shell(`git init -q; git add .; git -c user.name=test -c user.email=test@example.com commit -qm test
		git rev-parse --short=8 HEAD`)

	for _, step := range []struct{ what, script, want string }{
		{"go run", "go run ./cmd/jeton", "1.2.0-dev+" + head},
		{"go run from the build cache", "cd cmd; go run ./jeton", "1.2.0-dev+" + head},
		{"go build", "go build -o bin/ ./cmd/jeton; bin/jeton", "1.2.0-dev+" + head},
		{"go run with a change", "touch new; go run ./cmd/jeton", "1.2.0-dev+" + head + ".dirty"},
		{"a program that may be older than its clone", "go build -buildvcs=false -o bin/ ./cmd/jeton; bin/jeton", "1.2.0-dev"},
		{"source without git", "rm -rf .git; go run ./cmd/jeton", "1.2.0-dev"},
	} {
		if got := shell(step.script); got != step.want {
			t.Errorf("%s reports %q, want %q", step.what, got, step.want)
		}
	}
}
