package main

import (
	"os/exec"
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

func TestMain(m *testing.M) { programtest.Main(m, main) }

// Short names for what most tests here use.
type process = programtest.Process

const (
	patience     = programtest.Patience
	testPassword = programtest.Password
	authenticate = "/_security/_authenticate"
	fleetServer  = "elastic/fleet-server"
)

var (
	command    = programtest.Command
	newProcess = programtest.NewProcess
	mustClient = programtest.MustClient
	readFile   = testkit.ReadFile
	writeFile  = testkit.WriteFile
)

func finish(t *testing.T, cmd *exec.Cmd) outcome {
	t.Helper()
	o := programtest.Finish(t, cmd)
	return outcome{o.Code, o.Stdout, o.Stderr}
}
