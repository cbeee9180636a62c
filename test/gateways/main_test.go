package gateways

import (
	"os"
	"sync"
	"testing"

	"jeton/internal/testing/programtest"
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

var buildJeton = sync.OnceValues(func() (string, error) { return programtest.Build(binaries) })

func jetonBinary(t *testing.T) string {
	t.Helper()
	program, err := buildJeton()
	if err != nil {
		t.Fatal(err)
	}
	return program
}
