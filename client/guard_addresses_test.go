package client

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"
)

func loanOfTwoRules(s *session, id uint64) *cachedDecision {
	d := &cachedDecision{allowMessage: allowMessage{Loan: id, Rules: []int{0, 1}}}
	s.keep(d, 0)
	return d
}

func TestAGuardReportsFourAddressesOfALoanInEachPeriod(t *testing.T) {
	s := newSession("id", nil, &terms{})
	d, now := loanOfTwoRules(s, 1), time.Minute
	call := func(rule int, from ...string) {
		for _, remoteAddr := range from {
			s.countUse(d, rule, remoteHost(remoteAddr), now)
		}
	}
	reports := func(want string) {
		t.Helper()
		now += reportEvery
		if got, _ := json.Marshal(s.report(now, false).Addresses); string(got) != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	call(0, "10.0.0.1:1", "10.0.0.1:2", "10.0.0.1", "[fe80::1%eth0]:1")
	call(1, "2001:db8::1", "[::ffff:10.0.0.4]:1")
	reports(`[{"from":["10.0.0.1","fe80::1"]},{"from":["2001:db8::1","10.0.0.4"]}]`)
	call(0, "10.0.0.1:3", "203.0.113.9:1")
	reports(`[{"from":["10.0.0.1"],"overflow":true}]`)

	now += addressPeriod
	call(0, "203.0.113.9:1", "@")
	call(1, strings.Repeat("1", 1000))
	s.drop(d) // as after a revocation
	reports(`[{"from":["203.0.113.9",""]},{"from":[""]}]`)
}

func TestNotingAKnownAddressOrAnOverflowDoesNotAllocate(t *testing.T) {
	s := newSession("id", nil, &terms{})
	d := loanOfTwoRules(s, 1)
	if allocations := testing.AllocsPerRun(100, func() {
		for _, remoteAddr := range []string{"10.0.0.1:1", "[2001:db8::1]:1", "2001:db8::2", "@", "10.0.0.5"} {
			s.countUse(d, 0, remoteHost(remoteAddr), 0)
		}
	}); allocations != 0 {
		t.Errorf("%v allocations", allocations)
	}
}

func TestTheLargestReportFitsIntoARequest(t *testing.T) {
	s := newSession("id", nil, &terms{})
	for id := range uint64(maxLoans) {
		d := loanOfTwoRules(s, 1e9+id)
		for i := range maxAddresses + 1 {
			s.countUse(d, 0, fmt.Sprint("2001:1db8:1111:2222:3333:4444:5555:666", i), 0)
		}
		d.uses[0].count = 1000
		s.release(d)
	}
	report := s.report(reportEvery, true)
	if body, _ := json.Marshal(report); len(body) > 1<<20 || len(report.Uses) != maxUses || len(report.Addresses) == 0 {
		t.Errorf("%d bytes with %d uses, of which %d have addresses", len(body), len(report.Uses), len(report.Addresses))
	}
}
