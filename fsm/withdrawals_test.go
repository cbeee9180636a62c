package fsm

import (
	"fmt"
	"strings"
	"testing"
)

// withRule is a service with an outage time and one rule.
func withRule(description, rule string) *PutRecord {
	fields := Fields{Level: 5, JSON: fmt.Appendf(nil, `{"description":%q,"outage":"1h","allow":{"a":%s}}`, description, rule)}
	return &PutRecord{Record: Record{Kind: ServiceKind, Name: "shop/catalog", Fields: fields, Outage: anHour}}
}

func storyAtLevel(t *testing.T, level int) *story {
	s := newStory(t)
	s.mustDo(&RaiseLevel{Level: level}, withRule("", `{"accounts":["billing/*","shop/web"]}`))
	return s
}

func TestWhomARuleHasNamedIsRememberedWhileSomebodyCanKnowIt(t *testing.T) {
	s := storyAtLevel(t, WithdrawalsLevel)
	known := s.Index()
	withdrawn := func(since uint64) string {
		w := s.Current().WithdrawnFromService("shop/catalog", since)
		return fmt.Sprint(w.Accounts, w.Roles, w.Unknown)
	}
	s.do(withRule("", `{"roles":["reader"]}`))
	s.do(withRule("", `{"accounts":["shop/web"],"roles":["writer"]}`))
	s.restore(saved(t, s.Machine))
	want(t, "since before the changes", withdrawn(known), "[billing/* shop/web] [reader] false")
	want(t, "since after them", withdrawn(s.Index()), "[] [] false")
	want(t, "for a lost cluster", withdrawn(0), "[billing/* shop/web] [reader] true")

	s.mustDo(s.heartbeat("a", 1000), s.heartbeat("a", 1000+24*anHour))
	want(t, "after the longest outage time", withdrawn(known), "[billing/* shop/web] [reader] false")
	s.mustDo(s.heartbeat("a", 1000+26*anHour))
	want(t, "later", withdrawn(known), "[] [] false")
}

func TestAWithdrawalDoesNotLastUntilTheTimeOfAWrongClock(t *testing.T) {
	s := storyAtLevel(t, WithdrawalsLevel)
	known := s.Index()
	s.do(withRule("", `{"roles":["reader"]}`))
	s.mustDo(s.heartbeat("a", 9000*anHour), &RewindTimes{After: 2 * anHour, To: anHour}, s.heartbeat("a", 27*anHour))
	want(t, "the names", len(s.Current().WithdrawnFromService("shop/catalog", known).Accounts), 0)
}

func TestANewDescriptionIsNoChangeOfAService(t *testing.T) {
	for level, same := range map[int]bool{WithdrawalsLevel - 1: false, WithdrawalsLevel: true} { // earlier entries must replay unchanged
		s := storyAtLevel(t, level)
		before := s.Index()
		s.do(withRule("new", `{"accounts":["billing/*","shop/web"]}`))
		row, _ := s.Current().Outages().Service("shop/catalog")
		want(t, fmt.Sprint("the same index at level ", level), row.Changed == before, same)
	}
}

func TestWhatWasWithdrawnBeforeTheLevelIsUnknown(t *testing.T) {
	s := storyAtLevel(t, WithdrawalsLevel-1)
	before := s.Index()
	want(t, "below the level", s.Current().WithdrawnFromAccount("shop/web", before).Unknown, true)
	s.mustDo(&RaiseLevel{Level: WithdrawalsLevel})
	want(t, "since before it was raised", s.Current().WithdrawnFromAccount("shop/web", before).Unknown, true)
	want(t, "since afterwards", s.Current().WithdrawnFromAccount("shop/web", s.Index()).Unknown, false)
}

func TestATeamThatWithdrawsMuchLosesOnlyItsOwnDetails(t *testing.T) {
	s := storyAtLevel(t, WithdrawalsLevel)
	before := s.Index()
	withdraw := func(account, role string) {
		s.mustDo(&PutServiceAccount{Account: ServiceAccount{Name: account, Roles: []string{role}}}, &DeleteServiceAccount{Name: account})
	}
	withdraw("shop/long", strings.Repeat("r", maxWithdrawn+1))
	want(t, "a long role", s.Current().WithdrawnFromAccount("shop/long", before).Unknown, true)
	for i := range 2 * maxWithdrawalsOfNamespace {
		withdraw(fmt.Sprint("shop/a", i), "reader")
	}
	withdraw("billing/report", "reader")
	want(t, "rows", s.Current().outages.withdrawals.Len(), maxWithdrawalsOfNamespace+2)
	want(t, "the team's last account", s.Current().WithdrawnFromAccount("shop/a399", before).Unknown, true)
	other := s.Current().WithdrawnFromAccount("billing/report", before)
	want(t, "another team's", fmt.Sprint(other.Roles, other.Unknown), "[reader] false")
}
