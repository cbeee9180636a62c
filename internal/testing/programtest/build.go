package programtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Build builds the program as it ships into a directory, and returns its path. It is for tests outside
// of cmd, whose own binary cannot be the program.
func Build(dir string, flags ...string) (string, error) {
	program := filepath.Join(dir, "jeton")
	build := exec.Command("go", "build", "-buildvcs=false", "-o", program)
	build.Args = append(append(build.Args, flags...), "./cmd/jeton")
	build.Dir, build.Env = repository(), append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the program: %w\n%s", err, out)
	}
	return program, nil
}

// MustBuild is Build into a directory that is removed when the test ends.
func MustBuild(t testing.TB) string {
	t.Helper()
	program, err := Build(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return program
}
