package releases

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// The commits of the releases.
const (
	firstRelease  = "ce82578"
	secondRelease = "dda1b1e"
	thirdRelease  = "4dc7338"
	fourthRelease = "63ae083e"
	fifthRelease  = "8e6a1936"
	sixthRelease  = "66b49c23"
	latestRelease = "a248c1ed"
)

// The feature levels of the releases to which a cluster can return. The working tree may have a higher level.
const (
	sixthLevel  = 12
	latestLevel = 15
)

const repository = "../.."

var withOlder = flag.Bool("older", false, "also test the releases before the latest, which take long to compile")

// release returns the program of a commit. A commit never changes, so the program is built
// once and then kept in the user's cache directory.
func release(t *testing.T, commit string, tags ...string) string {
	t.Helper()
	if commit != latestRelease && !*withOlder && *golden == "" {
		t.Skip("older releases are tested by `make releases`")
	}
	hash, err := exec.Command("git", "-C", repository, "rev-parse", "--verify", commit+"^{commit}").Output()
	if err != nil {
		t.Skipf("cannot find the release %s in the history (%v): use a full clone, or run `git fetch --unshallow`", commit, err)
	}
	cache, err := os.UserCacheDir()
	must(t, err)
	name := append([]string{strings.TrimSpace(string(hash)), runtime.Version(), runtime.GOARCH}, tags...)
	program := filepath.Join(cache, "jeton", "releases", strings.Join(name, "-"))
	if _, err := os.Stat(program); err == nil {
		return program
	}
	source := t.TempDir()
	archive := filepath.Join(t.TempDir(), "source.tar")
	run(t, repository, "git", "archive", "--output", archive, commit)
	run(t, source, "tar", "-xf", archive)
	must(t, os.MkdirAll(filepath.Dir(program), 0o700))
	// Another run must never find half a program.
	partial, err := os.MkdirTemp(filepath.Dir(program), "partial")
	must(t, err)
	defer func() { must(t, os.RemoveAll(partial)) }()
	must(t, os.Rename(build(t, source, partial, tags...), program))
	return program
}

// current returns the program of the working tree.
func current(t *testing.T) string { return build(t, repository, t.TempDir()) }

// build uses the flags of `go test`, so that it finds the dependencies in Go's build cache.
func build(t *testing.T, source, into string, tags ...string) string {
	t.Helper()
	program := filepath.Join(into, "jeton")
	run(t, source, "go", "build", "-buildvcs=false", "-tags", strings.Join(tags, ","), "-o", program, "./cmd/jeton")
	return program
}

func run(t *testing.T, dir, name string, args ...string) {
	t.Helper()
	cmd := exec.Command(name, args...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
