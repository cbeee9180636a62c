package model

import (
	"fmt"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

// searchAll searches the whole scenario.
func searchAll(t *testing.T, f fault) result[action] {
	t.Helper()
	return searchSpace(t, newModel(f.in, f.wrong))
}

func searchSpace[S any, A step](t *testing.T, m space[S, A]) result[A] {
	t.Helper()
	const limit = 60_000_000 // more states would mean a mistake in the scenario
	began := time.Now()
	r := explore(m, limit)
	t.Logf("%d states in %v", r.states, time.Since(began).Round(10*time.Millisecond))
	if r.cut {
		t.Fatalf("more than %d states: the search is incomplete", limit)
	}
	return r
}

func TestNoStateBreaksAGuarantee(t *testing.T) {
	t.Parallel()
	list := scenarios()
	if testkit.Large.Chosen() {
		list = append(list, largeScenarios()...)
	}
	for _, sc := range list {
		t.Run(sc.name, func(t *testing.T) {
			if !testkit.Large.Chosen() {
				t.Parallel() // the large ones need all of the memory
			}
			noCounterexample(t, fault{in: sc})
		})
	}
}

func noCounterexample(t *testing.T, f fault) {
	t.Helper()
	if r := searchAll(t, f); r.counterexample != nil {
		t.Errorf("a guarantee is broken:\n%s", format(r.counterexample))
	}
}

func TestEachWrongVariantBreaksAGuarantee(t *testing.T) {
	t.Parallel()
	for _, f := range append(faults(), guardFaults()...) {
		t.Run(string(f.wrong), func(t *testing.T) {
			t.Parallel()
			r := searchAll(t, f)
			if r.counterexample == nil {
				t.Fatalf("no guarantee is broken in %d states", r.states)
			}
			t.Logf("a guarantee is broken:\n%s", format(r.counterexample))
		})
	}
}

func TestSomeRulesAreCoveredByOthers(t *testing.T) {
	t.Parallel()
	list := harmless()
	if testkit.Large.Chosen() {
		list = append(list, largeHarmless()...)
	}
	for _, f := range list {
		t.Run(string(f.wrong), func(t *testing.T) {
			if !testkit.Large.Chosen() {
				t.Parallel()
			}
			noCounterexample(t, f)
		})
	}
}

// A search that finds nothing proves nothing if the model cannot move.
func TestTheModelTakesEveryAction(t *testing.T) {
	t.Parallel()
	onlyInVariants := map[actionKind]bool{didGrant: true, didSeeIndex: true, didLookFirst: true, didLag: true, brokeRevocation: true, brokeCreation: true}
	var did actionSet
	for _, sc := range []scenario{
		small("", twoVoters, refusing, shortest), small("", restoring, counting, oneTerm, shortest), small("", restoring, oneTerm, shortest),
		guarded("", restarting, ending),
	} {
		m := newModel(sc, "")
		explore(m, 1_000_000)
		for what, yes := range m.did {
			did[what] = did[what] || yes
		}
	}
	for what, yes := range did {
		if yes == onlyInVariants[actionKind(what)] {
			t.Errorf("action %d (%v): taken %v", what, action{what: actionKind(what)}, yes)
		}
	}
}

func TestShortcutsHideNothing(t *testing.T) {
	t.Parallel()
	for _, wrong := range []variant{noBarrier, noReadyWait, deposedForgets, noOwnTerm, startAtReply, lookFirst} {
		t.Run(string(wrong), func(t *testing.T) {
			t.Parallel()
			sc := small("", shortest, atLeader)
			if wrong != noReadyWait {
				sc.holders, sc.twins = set(serverB), [2]int{}
			}
			quick := searchAll(t, fault{wrong, sc})
			sc.noShortcuts = true
			noShortcuts := searchAll(t, fault{wrong, sc})
			if len(quick.counterexample) != len(noShortcuts.counterexample) || noShortcuts.counterexample == nil || quick.states > noShortcuts.states {
				t.Errorf("%d steps in %d states with shortcuts, %d in %d without", len(quick.counterexample), quick.states, len(noShortcuts.counterexample), noShortcuts.states)
			}
		})
	}
}

func TestACounterexampleIsNumberedAndNamesTheServers(t *testing.T) {
	t.Parallel()
	got := format([]action{
		{what: didElect, a: serverB, n: 2, set: set(serverB, serverC)},
		{what: didTick, a: serverB, b: -1},
		{what: brokeRevocation, a: serverA},
	})
	want := fmt.Sprint("  1. B is elected leader of term 2 by B and C.\n",
		"  2. A tick passes, but not on B's clock.\n",
		"  3. A accepts the token, which was deleted before the request began.\n")
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
