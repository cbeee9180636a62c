package programtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// Release returns the program of a commit. A commit never changes, so the program is built once and then kept in
// the user's cache directory. Release skips the test if the history lacks the commit.
func Release(t *testing.T, commit string, tags ...string) string {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	hash, err := exec.Command("git", "-C", repository(), "rev-parse", "--verify", commit+"^{commit}").Output()
	if err != nil {
		t.Skipf("cannot find the release %s in the history (%v): use a full clone, or run `git fetch --unshallow`", commit, err)
	}
	cache, err := os.UserCacheDir()
	must(err)
	name := append([]string{strings.TrimSpace(string(hash)), runtime.Version(), runtime.GOARCH}, tags...)
	program := filepath.Join(cache, "jeton", "releases", strings.Join(name, "-"))
	if _, err := os.Stat(program); err == nil {
		return program
	}
	source := t.TempDir()
	archive := filepath.Join(t.TempDir(), "source.tar")
	RunIn(t, repository(), "git", "archive", "--output", archive, commit)
	RunIn(t, source, "tar", "-xf", archive)
	must(os.MkdirAll(filepath.Dir(program), 0o700))
	// Another run must never find half a program.
	partial, err := os.MkdirTemp(filepath.Dir(program), "partial")
	must(err)
	defer func() { must(os.RemoveAll(partial)) }()
	must(os.Rename(BuildFrom(t, source, partial, tags...), program))
	return program
}

// BuildFrom builds the program of a source tree. It uses the flags of `go test`, so that it finds the dependencies
// in Go's build cache.
func BuildFrom(t *testing.T, source, into string, tags ...string) string {
	t.Helper()
	program := filepath.Join(into, "jeton")
	RunIn(t, source, "go", "build", "-buildvcs=false", "-tags", strings.Join(tags, ","), "-o", program, "./cmd/jeton")
	return program
}

// RunIn runs a tool in a directory, and fails the test if the tool fails.
func RunIn(t *testing.T, dir, name string, args ...string) {
	t.Helper()
	cmd := exec.Command(name, args...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}

// repository returns the root of the source tree.
func repository() string {
	_, thisFile, _, _ := runtime.Caller(0)
	return filepath.Join(filepath.Dir(thisFile), "..", "..", "..")
}
