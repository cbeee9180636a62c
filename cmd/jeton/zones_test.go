package main

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// Loading a zone would prove nothing, because Go also finds the database of the system and of GOROOT.
func TestTheProgramHasItsOwnZoneDatabase(t *testing.T) {
	packages, err := exec.Command("go", "list", "-deps", ".").Output()
	if err != nil || !slices.Contains(strings.Fields(string(packages)), "time/tzdata") {
		t.Errorf("the program does not import time/tzdata (%v)", err)
	}
}
