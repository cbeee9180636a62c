package model

import (
	"slices"
	"testing"

	"jeton/internal/testing/testkit"
)

// outages returns the basis of the scenarios of outages: one node, no guard, and the shortest times.
func outages(name string, changes ...func(*outageScenario)) outageScenario {
	sc := outageScenario{name: name, nodes: 1, deciders: set(serverA), outage: 1}
	for _, change := range changes {
		change(&sc)
	}
	return sc
}

// sessions adds a guard at A, which then does not decide by itself.
func sessions(n int) func(*outageScenario) {
	return func(sc *outageScenario) { sc.sessions, sc.lenders, sc.deciders = n, set(serverA), 0 }
}

func changing(from, to byte) func(*outageScenario) {
	return func(sc *outageScenario) { sc.outage, sc.changes, sc.changedTo = from, true, to }
}

func longer(sc *outageScenario)     { sc.outage, sc.ahead = 2, 1 }
func askingB(sc *outageScenario)    { sc.nodes, sc.deciders = 2, set(serverB) }
func lowering(sc *outageScenario)   { sc.lowers = true }
func oneRestart(sc *outageScenario) { sc.restarts = 1 }
func removal(sc *outageScenario)    { sc.removes = true }
func lateWrites(sc *outageScenario) { sc.lateWrites = true }
func departure(sc *outageScenario)  { sc.leaves, sc.removes = true, true }
func recovery(sc *outageScenario)   { sc.recovers = true }
func withdrawal(sc *outageScenario) { sc.withdraws = true }
func declaring(sc *outageScenario)  { sc.declares = true }
func secondNode(sc *outageScenario) { sc.nodes = 2 }

func outageScenarios() []outageScenario {
	return []outageScenario{
		outages("a node", longer, oneRestart, removal, lateWrites),
		outages("a lower outage at a node", longer, changing(2, 1), oneRestart, lateWrites),
		outages("a higher outage at a node", longer, changing(1, 2), oneRestart, lateWrites),
		outages("a guard", sessions(1), longer, removal),
		outages("a guard whose node restarts", sessions(1), oneRestart),
		outages("a lower outage at a guard", sessions(1), changing(2, 1)),
		outages("the revocation ends the outage", sessions(1), lowering, oneRestart),
		outages("a guard carries its callers", sessions(2)),
		outages("a guard asks a second node", sessions(1), askingB),
		outages("a node leaves", longer, departure),
		outages("the node of a guard leaves", sessions(1), departure),
		outages("a recovery with a node", longer, secondNode, recovery, changing(1, 2)),
		outages("a recovery with a guard", sessions(1), recovery, changing(1, 2)),
		outages("access is withdrawn at a node", longer, withdrawal, lateWrites),
		outages("access is withdrawn at a guard", sessions(1), longer, withdrawal),
		outages("a removed node is declared dead", longer, removal, declaring),
		outages("a guard or its node is declared dead", sessions(1), removal, declaring),
		outages("a guard that was declared dead returns", sessions(2), declaring),
	}
}

func TestAnOutageAdmitsARevokedTokenOnlyAsWarned(t *testing.T) {
	t.Parallel()
	list := outageScenarios()
	if testkit.Large.Chosen() {
		list = append(list, outages("late writes with a guard", sessions(1), longer, oneRestart, lateWrites))
	}
	for _, sc := range list {
		t.Run(sc.name, func(t *testing.T) {
			if !testkit.Large.Chosen() {
				t.Parallel()
			}
			m := newOutageModel(sc, "")
			if r := searchSpace(t, m); r.counterexample != nil {
				t.Fatalf("a guarantee is broken:\n%s", format(r.counterexample))
			}
			needed := []event{answeredPlainly, answeredWithWarning, rowsExpire}
			if sc.deciders != 0 {
				needed = append(needed, nodeAdmits)
			}
			if sc.sessions > 0 {
				needed = append(needed, guardAdmits, guardVanishes)
			}
			if missing := slices.DeleteFunc(needed, func(e event) bool { return m.did[e] }); len(missing) > 0 {
				t.Errorf("the scenario shows nothing, because this never happens: %q", missing)
			}
		})
	}
}

func TestEachWrongVariantOfOutagesBreaksAGuarantee(t *testing.T) {
	t.Parallel()
	for wrong, sc := range map[variant]outageScenario{
		nodeWithoutRow:     outages(""),
		horizonIgnored:     outages(""),
		leaseAgeIgnored:    outages("", longer),
		restartDecides:     outages("", oneRestart),
		horizonShrinks:     outages("", lateWrites),
		lateStopCounts:     outages("", oneRestart, lateWrites),
		inheritsRow:        outages("", oneRestart, lateWrites),
		removalDeletesRows: outages("", removal),
		loweringAtOnce:     outages("", changing(2, 1)),
		laggingAnswers:     outages(""),
		decidesAfterLeave:  outages("", longer, departure),

		recoveryTrustsRows:  outages("", secondNode, recovery),
		recoveryTrustsTimes: outages("", secondNode, recovery, changing(1, 2)),
		presentRulesOnly:    outages("", sessions(1), withdrawal),
		withdrawalForgotten: outages("", sessions(1), longer, withdrawal),

		nodeTakesGuards:   outages("", sessions(1), removal, declaring),
		declaredIsRenewed: outages("", sessions(1), declaring),

		timeWithoutRow:      outages("", sessions(1)),
		restartHidesGuards:  outages("", sessions(1), oneRestart),
		recallNotListed:     outages("", sessions(1)),
		endedNotListed:      outages("", sessions(1), lowering),
		guardsOfSilentNode:  outages("", sessions(1), changing(2, 1)),
		carriedUnconfirmed:  outages("", sessions(2)),
		forgetsAtOpen:       outages("", sessions(2)),
		reconnectExtends:    outages("", sessions(2)),
		timeStartsAtReply:   outages("", sessions(1)),
		olderNodeBelieved:   outages("", sessions(1), askingB),
		rowExpiresByService: outages("", sessions(1), changing(2, 1)),
	} {
		t.Run(string(wrong), func(t *testing.T) {
			t.Parallel()
			r := searchSpace(t, newOutageModel(sc, wrong))
			if r.counterexample == nil {
				t.Fatalf("no guarantee is broken in %d states", r.states)
			}
			t.Logf("a guarantee is broken:\n%s", format(r.counterexample))
		})
	}
}
