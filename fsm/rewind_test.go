package fsm

import (
	"fmt"
	"slices"
	"testing"
)

func init() {
	goldenProposals["rewind_times"] = Proposal{ID: "9f1c0801", Seen: 800, Command: &RewindTimes{After: 1767225900000, To: 1767225610000}}
}

func TestRewindingCorrectsOnlyTheOutageRowsOfAClockThatWasAhead(t *testing.T) {
	const now, future = 1000 * DayMillis, 1365 * DayMillis
	state := new(State)
	for _, c := range []*NoteOutages{
		{Node: OutageNode{ID: "right", Horizon: now + 5}},
		{Node: OutageNode{ID: "wrong", Horizon: future}, Guard: &OutageGuard{Key: "a/b/1", Node: "wrong"}},
		{Node: OutageNode{ID: "wrong", Horizon: future}, Now: future, Vanished: []string{"a/b/1"}},
	} {
		c.apply(state)
	}
	rewind := &RewindTimes{After: now + 100, To: now + 10}
	want(t, "due", rewind.Due(state), true)

	want(t, "the rewind", rewind.apply(state), OK)

	nodes, guards := slices.Collect(state.Outages().Nodes()), slices.Collect(state.Outages().Guards())
	want(t, "the right horizon", nodes[0].Horizon, now+5)
	want(t, "the wrong horizon", nodes[1].Horizon, now+10)
	want(t, "when the guard vanished", guards[0].Vanished, now+10)
	want(t, "due again", rewind.Due(state), false)
}

func TestRewindingMovesBackTheTimesOfCallsTrustsAndIssuers(t *testing.T) {
	const today, nextYear, hour = 1000, 1365, DayMillis / 24
	const now, future = today*DayMillis + hour + 10, nextYear * DayMillis
	byCron := CallKey{Account: "shop/cron", Rule: "cron"}
	s := trusting(t)
	s.mustDo(putService(orders, 1), s.fetched(future, "k1"))
	s.mustDo(&NoteTokenUses{Trusts: []TokenUse{{Account: worker, Name: "main", ID: "t1", At: future}}})
	s.mustDo(s.called(today-1, byCron))
	s.mustDo(s.called(nextYear, byWeb))
	rewind := &RewindTimes{After: now + 100, To: now}

	s.mustDo(rewind)

	trust, _ := s.Current().Trust(worker, "main")
	want(t, "the trust's last use", trust.LastUsed, today*DayMillis+hour)
	want(t, "when the keys were confirmed", s.ci().Confirmed, now)
	want(t, "the call from the future", s.Current().CallsBy(orders, byWeb.Account)[0].Last(), now)
	want(t, "its count", s.counted(today)[byWeb], 1)
	want(t, "yesterday's call", s.Current().CallsBy(orders, byCron.Account)[0].Last(), (today-1)*DayMillis)
	want(t, "a second rewind", s.do(rewind), Unchanged)
}

func TestRewindingDeletesOAuthTokensAndMovesBackUsesFromTheFuture(t *testing.T) {
	const after = 2*hour + 100
	s := issued(t, pair("1", ann), pair("2", ann))
	s.mustDo(refresh("1", after), refresh("2", after+1), &CreateServiceToken{Token: lasting("id1")}, use("id1", 5*hour))

	s.mustDo(&RewindTimes{After: after, To: after - 50})

	want(t, "tokens", ids(s.Current().OAuthTokens()), "1 1+ 2 ")
	want(t, "replacement pairs", fmt.Sprint(keys(s.Current().replacementPairs)), "[1]")
	used := lasting("id1")
	used.LastUsed = 2 * hour
	wantToken(t, s, used)
}
