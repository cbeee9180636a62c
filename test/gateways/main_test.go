package gateways

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// binaries is the directory of the program that all tests share.
var binaries string

func TestMain(m *testing.M) {
	var err error
	if binaries, err = os.MkdirTemp("", "jeton-gateways"); err != nil {
		panic(err)
	}
	defer func() { _ = os.RemoveAll(binaries) }()
	m.Run()
}

var buildJeton = sync.OnceValue(func() error {
	build := exec.Command("go", "build", "-o", binaries, "./cmd/jeton")
	build.Dir = "../.."
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
})

func jetonBinary(t *testing.T) string {
	t.Helper()
	if err := buildJeton(); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(binaries, "jeton")
}
