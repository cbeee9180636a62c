package testkit

import (
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
)

// Inherit copies each open descriptor of path, and keeps the copies until the test ends. A child process has
// such copies from its fork until it runs its program.
func Inherit(t testing.TB, path string) {
	t.Helper()
	const descriptors = "/proc/self/fd"
	wanted, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(descriptors)
	if err != nil {
		t.Fatal(err)
	}
	copies := 0
	for _, entry := range entries {
		if open, err := os.Stat(filepath.Join(descriptors, entry.Name())); err != nil || !os.SameFile(open, wanted) {
			continue
		}
		fd, _ := strconv.Atoi(entry.Name()) // every name there is a number
		copied, err := syscall.Dup(fd)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = syscall.Close(copied) })
		copies++
	}
	if copies == 0 {
		t.Fatalf("%s is not open", path)
	}
}
