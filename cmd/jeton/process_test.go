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
	startThree = programtest.StartThree
	waitGreen  = programtest.WaitGreen
	mustClient = programtest.MustClient
	send       = programtest.Send
	sendAs     = programtest.SendAs
	eventually = programtest.Eventually
	readFile   = testkit.ReadFile
	writeFile  = testkit.WriteFile
)

func jetonClient(t *testing.T, url string, args ...string) outcome {
	t.Helper()
	return outcomeOf(programtest.Client(t, url, args...))
}

func finish(t *testing.T, cmd *exec.Cmd) outcome {
	t.Helper()
	return outcomeOf(programtest.Finish(t, cmd))
}

func outcomeOf(o programtest.Outcome) outcome { return outcome{o.Code, o.Stdout, o.Stderr} }
