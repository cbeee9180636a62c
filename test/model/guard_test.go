package model

import (
	"testing"

	"jeton/internal/testing/testkit"
)

// guarded returns the basis of the scenarios with a guard: one term, the shortest leases, and
// B as the lender.
func guarded(name string, changes ...func(*scenario)) scenario {
	return small(name, append([]func(*scenario){oneTerm, shortest, borrowing(1, 0)}, changes...)...)
}

func borrowing(lease, margin byte) func(*scenario) {
	return func(sc *scenario) { sc.guardLease, sc.guardMargin = lease, margin }
}

func oneVoter(sc *scenario) { sc.servers, sc.voters = 2, set(serverA) }

func twoTerms(sc *scenario) { sc.terms = 2 }

func restarting(sc *scenario) { sc.restarts = 1 }

func ending(sc *scenario) { sc.endsSessions = true }

func slowGuard(sc *scenario) { sc.lease, sc.guardLease, sc.guardMargin, sc.slowGuard = 2, 2, 1, true }

func guardScenarios() []scenario {
	return []scenario{
		guarded("at a follower", length(2, 0), borrowing(2, 0)),
		guarded("at the leader", atLeader, length(2, 0), borrowing(2, 0)),
		guarded("restart, with a shorter lease than the lender's", length(2, 0), restarting),
		guarded("leader change", twoVoters, twoTerms),
		guarded("leader change, at the leader", twoTerms, atLeader),
		guarded("the guard's clock drifts", slowGuard),
		guarded("restart of the leader", atLeader, restarting),
		guarded("restore", restoring),
		guarded("removal of the lender", oneVoter, leaving),
		guarded("the lender ends the session", ending, restarting),
	}
}

func largeGuardScenarios() []scenario {
	return []scenario{
		guarded("two lenders", twoHolders),
		guarded("two deletes", times(2, 0, 1), ending),
		guarded("leader change, three voters", twoTerms),
		guarded("all clocks drift", slowGuard, clocks, length(3, 1)),
		guarded("a slow guard and a fast lender", slowGuard, length(3, 0), borrowing(3, 2), func(sc *scenario) { sc.fast = sc.holders }),
		guarded("restart, restore and leader change", twoVoters, restarting, restoring, twoTerms),
		guarded("removal, restart and restore", twoVoters, leaving, restarting, restoring),
		guarded("shortening the lender's lease", twoVoters, shortening, borrowing(2, 0)),
		guarded("no shortcuts", slowGuard, restarting, func(sc *scenario) { sc.noShortcuts = true }),
	}
}

func guardFaults() []fault {
	return []fault{
		{confirmsBeforeGuard, guarded("")},
		{outlastsLender, guarded("", borrowing(2, 0))},
		{restartForgets, guarded("", restarting)},
		{stampIgnored, guarded("")},
		{cachesAnyYes, guarded("")},
		{lendsUnverified, guarded("")},
		{sweepsOlderState, guarded("", restoring)},
		{untilShrinks, guarded("", restoring)},
		{lateRecallDropped, guarded("")},
		{guardStartsAtReply, guarded("")},
		{noGuardMargin, guarded("", slowGuard)},
		{retiredKeepsSession, guarded("", oneVoter, leaving)},
	}
}

func TestNoGuardAdmitsARevokedToken(t *testing.T) {
	t.Parallel()
	list := guardScenarios()
	if testkit.Large.Chosen() {
		list = append(list, largeGuardScenarios()...)
	}
	for _, sc := range list {
		t.Run(sc.name, func(t *testing.T) {
			if !testkit.Large.Chosen() {
				t.Parallel()
			}
			m := newModel(sc, "")
			r := searchSpace(t, m)
			if r.counterexample != nil {
				t.Fatalf("a guarantee is broken:\n%s", format(r.counterexample))
			}
			if !m.did[didAdmit] {
				t.Error("the guard never admits a request from its cache, so the scenario shows nothing")
			}
		})
	}
}
