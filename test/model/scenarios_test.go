package model

// The scenarios that are searched. A leads first. If no clock drifts, a lease may be as short
// as one tick without a margin. This saves states and loses nothing: any delay fits into a tick.

// small returns the basis of all scenarios: three voters, one leader change, one delete, and
// requests at B.
func small(name string, changes ...func(*scenario)) scenario {
	sc := scenario{
		name: name, servers: 3, voters: set(serverA, serverB, serverC), holders: set(serverB),
		terms: 2, lease: 2, margin: 1, deletes: 1,
	}
	for _, change := range changes {
		change(&sc)
	}
	return sc
}

func atLeader(sc *scenario) {
	sc.holders, sc.twins = set(serverA), [2]int{serverB, serverC}
}

func atNonVoter(sc *scenario) {
	sc.servers, sc.holders, sc.twins = 4, set(serverD), [2]int{serverB, serverC}
}

func twoVoters(sc *scenario) {
	sc.voters, sc.holders = set(serverA, serverB), set(serverC)
}

func clocks(sc *scenario) {
	sc.slow = sc.holders
	sc.fast = set(serverA, serverB, serverC) &^ sc.holders
}

func shortest(sc *scenario) { sc.lease, sc.margin = 1, 0 }

func oneTerm(sc *scenario) { sc.terms = 1 }

func creation(sc *scenario) { sc.creates, sc.deletes = 1, 0 }

func restoring(sc *scenario) { sc.restores = 1 }

func counting(sc *scenario) { sc.counter = true }

func refusing(sc *scenario) { sc.early = true }

func leaving(sc *scenario) {
	sc.removes, sc.target = true, serverB
	if !has(sc.holders, serverB) {
		sc.target = serverC
	}
}

func entering(sc *scenario) {
	atNonVoter(sc)
	sc.enters, sc.target = true, serverD
}

func shortening(sc *scenario) { sc.lease, sc.margin, sc.shorterLease = 2, 0, 1 }

func twoHolders(sc *scenario) { sc.holders = set(serverB, serverC) }

func times(deletes, restores, terms int) func(*scenario) {
	return func(sc *scenario) { sc.deletes, sc.restores, sc.terms = deletes, restores, terms }
}

func length(lease, margin byte) func(*scenario) {
	return func(sc *scenario) { sc.lease, sc.margin = lease, margin }
}

// scenarios are searched in every run of the tests.
func scenarios() []scenario {
	return []scenario{
		small("at a follower"),
		small("at the leader", atLeader),
		small("at a non-voter", atNonVoter),
		small("two voters and a non-voter", twoVoters),
		small("clock drift at a follower", clocks),
		small("clock drift at the leader", atLeader, clocks),
		small("create, requests at two servers", creation, twoHolders),
		small("create and delete", func(sc *scenario) { sc.creates = 1 }),
		small("two deletes", shortest, times(2, 0, 2)),
		small("restore", restoring),
		small("restore, counted epochs", restoring, counting),
		small("early refusal", refusing, restoring),
		small("removal of a voter, one term", shortest, oneTerm, leaving),
		small("removal of a non-voter", shortest, twoVoters, leaving),
		small("adding a server", entering, shortest),
		small("shortening the lease", twoVoters, shortening),
	}
}

// largeScenarios are searched with SUITES=large only.
func largeScenarios() []scenario {
	return []scenario{
		small("clock drift and a longer lease", clocks, length(3, 1)),
		small("three terms", times(1, 0, 3)),
		small("three terms, at the leader", times(1, 0, 3), atLeader),
		small("two deletes with a margin", times(2, 0, 2)),
		small("two holders", twoHolders, shortest),
		small("two restores", times(1, 2, 2)),
		small("two deletes and a restore", shortest, times(2, 1, 2)),
		small("restore and clock drift", restoring, clocks, twoVoters),
		small("removal of a voter", leaving, shortest),
		small("removal with a restore", twoVoters, leaving, shortest, restoring),
		small("adding a server, with a margin", entering),
		small("shortening the lease, three voters", shortening),
		small("removal with a margin", twoVoters, leaving),
		small("adding a server, three terms", entering, shortest, times(1, 0, 3)),
		small("three terms and a restore", twoVoters, times(1, 1, 3)),
		small("no shortcuts", clocks, func(sc *scenario) { sc.noShortcuts = true }),
	}
}

// fault is a wrong variant and the smallest scenario that shows it.
type fault struct {
	wrong variant
	in    scenario
}

func faults() []fault {
	return []fault{
		{noBarrier, small("", oneTerm)},
		{absentAtOnce, small("", times(2, 0, 1))},
		{noReadyWait, small("")},
		{deposedForgets, small("")},
		{askedBefore, small("", restoring)},
		{joinInFlight, small("", creation)},
		{joinAtLeader, small("", creation)},
		{noConfirmation, small("")},
		{nonVotersCount, small("", atNonVoter)},
		{lateAnswers, small("")},
		{noOwnTerm, small("")},
		{grantAfterIndex, small("", oneTerm)},
		{startAtReply, small("", oneTerm)},
		{twoHandles, small("", restoring, counting)},
		{noEpoch, small("", restoring)},
		{epochNotCompared, small("", restoring)},
		{confirmInRestore, small("", restoring, counting)},
		{lookFirst, small("", oneTerm)},
		{missUnderLease, small("", creation)},
		{ownStateOnly, small("", creation, twoHolders)},
		{noMargin, small("", clocks, oneTerm)},
		{wildClocks, small("", clocks, oneTerm)},
		{notRetired, small("", shortest, oneTerm, leaving)},
		{retireWithoutBarrier, small("", shortest, oneTerm, leaving)},
		{retiredKeepsLease, small("", shortest, oneTerm, leaving)},
		{grantUncommitted, small("", entering, shortest)},
		{shortenAtOnce, small("", twoVoters, shortening)},
	}
}

// harmless returns variants that break nothing in these scenarios, because another rule covers
// for the missing one.
func harmless() []fault {
	return []fault{
		{twoHandles, small("", restoring)},
		{confirmInRestore, small("", restoring)},
		{grantRetired, small("", shortest, oneTerm, leaving)},
		{configIgnored, small("", shortest, entering)},
	}
}

func largeHarmless() []fault {
	return []fault{
		{grantRetired, small("", shortest, leaving)},
		{grantRetired, small("", shortest, twoVoters, leaving, restoring)},
		{configIgnored, small("", shortest, leaving)},
	}
}
