package testkit

import (
	"fmt"
	"iter"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

// SuitesVariable lists the suites that run in addition to the usual tests, separated by commas or spaces.
const SuitesVariable = "SUITES"

// Suite is a set of tests, or of longer forms of tests, that a plain `go test` leaves out.
type Suite string

// Every target of make chooses Slow, and none chooses Large. Each other suite has a target of its name.
const (
	Slow       Suite = "slow"
	Large      Suite = "large"
	Ageing     Suite = "ageing"
	Compose    Suite = "compose-test"
	Damage     Suite = "damage"
	Exhaustive Suite = "exhaustive"
	Fleet      Suite = "fleet"
	Gray       Suite = "gray"
	Install    Suite = "install-test"
	Memory     Suite = "memory"
	Mishaps    Suite = "mishaps"
	Release    Suite = "release-test"
	Releases   Suite = "releases"
	Soak       Suite = "soak"
	Windows    Suite = "windows"
)

var suites = []Suite{Slow, Large, Ageing, Compose, Damage, Exhaustive, Fleet, Gray, Install, Memory, Mishaps, Release, Releases, Soak, Windows}

// Chosen reports whether SUITES names the suite. It panics at an unknown name, because a run with a
// misspelled suite would pass without that suite's tests.
func (s Suite) Chosen() bool {
	names := strings.Fields(strings.ReplaceAll(os.Getenv(SuitesVariable), ",", " "))
	for _, name := range names {
		if !slices.Contains(suites, Suite(name)) {
			panic(fmt.Sprintf("%s has the unknown suite %q; choose from %s", SuitesVariable, name, suites))
		}
	}
	return slices.Contains(names, string(s))
}

// OnlyIn skips the test unless the suite is chosen.
func OnlyIn(t testing.TB, s Suite) {
	t.Helper()
	if !s.Chosen() {
		t.Skipf("%s=%s runs it", SuitesVariable, s)
	}
}

// Long skips the test under `go test -short`. `make check` runs every test of the main module,
// and then the short ones again with the race detector, under which a cluster of whole nodes
// needs several times the processor.
func Long(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("takes long: go test -short leaves it out")
	}
}

// Stride returns the factor by which a test reduces its cases: n in a plain `go test`, and 1 with Slow or Large.
func Stride(n int) int {
	if Slow.Chosen() || Large.Chosen() {
		return 1
	}
	return n
}

// Sample returns the cases of a table that a test runs: every Stride(n)-th, in the order of their names.
func Sample[Case any](n int, cases map[string]Case) iter.Seq2[string, Case] {
	return func(yield func(string, Case) bool) {
		for names := range slices.Chunk(slices.Sorted(maps.Keys(cases)), Stride(n)) {
			if !yield(names[0], cases[names[0]]) {
				return
			}
		}
	}
}
