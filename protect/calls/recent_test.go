package calls

import (
	"fmt"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/service"
)

func summaryOf(t *testing.T, s *replicated, settings string) service.Summary {
	return s.report().Summary(func(string) bool { return true }, func(string) *service.Policy { return policy(t, settings) })
}

func TestAFullTableHidesNoRefusalOfAKnownCaller(t *testing.T) {
	deleted := func(address, account string, i int) fsm.CallKey {
		return fsm.CallKey{Address: address, Reason: codes.ReasonUnknownCredential, Fingerprint: fmt.Sprint(i), Claimed: account + "/app"}
	}
	for name, earlier := range map[string]func(int) fsm.CallKey{
		"fingerprints of one address": func(i int) fsm.CallKey { return deleted("192.0.2.7", "shop/web", i) },
		"fingerprints":                func(i int) fsm.CallKey { return deleted(fmt.Sprint(i), fmt.Sprint("forged/a", i), i) },
		"unknown callers":             func(i int) fsm.CallKey { return fsm.CallKey{Address: fmt.Sprint(i), Reason: codes.ReasonNoCredential} },
	} {
		t.Run(name, func(t *testing.T) {
			s, c := withCounter(t)
			s.do(&fsm.RaiseLevel{Level: fsm.Level})
			orders := s.service("shop/orders")
			c.Count(orders, fsm.CallKey{Account: "shop/web", Rule: "web"}, noon)
			for i := range 200 {
				c.Count(orders, earlier(i), noon.Add(-time.Hour))
				s.flush(c)
			}
			c.Count(orders, deleted("192.0.2.7", "shop/web", 200), noon)
			s.flush(c)
			summary := summaryOf(t, s, `{}`)
			if r := summary.Refusals; len(r) != 1 || r[0].LastSeen != noon.UnixMilli() || !r[0].Unproven || r[0].Recent > 1 ||
				r[0].Reason != codes.ReasonUnknownCredential || fmt.Sprint(r[0].Accounts) != "[shop/web]" || summary.Services[0].Refused != 201 {
				t.Errorf("the summary is %+v", summary)
			}
			if rows := len(s.Current().CallsBy(orders.Name, "")); rows > 103 {
				t.Errorf("unknown callers have %d rows", rows)
			}
		})
	}
}

func TestAnAccountWithAFullTableIsStillReported(t *testing.T) {
	s, c := withCounter(t)
	s.do(&fsm.RaiseLevel{Level: fsm.Level})
	orders := s.service("shop/orders")
	for i := range 30 {
		c.Count(orders, fsm.CallKey{Account: "shop/web", Reason: codes.ReasonNoRule, Method: "GET", Path: fmt.Sprint("/v", i)}, noon.Add(time.Duration(i-29)*time.Minute))
	}
	s.flush(c)
	if r := summaryOf(t, s, `{"allow":{"web":{"accounts":["shop/web"],"paths":["/orders"]}}}`).Refusals; len(r) != 1 || r[0].LastSeen != noon.UnixMilli() {
		t.Errorf("the refusals are %+v", r)
	}
}

func TestAnAnsweredChallengeIsNoRefusal(t *testing.T) {
	for _, test := range []struct {
		settings      string
		allowed, want int64
	}{
		{`{"challenge":"basic"}`, 15, 0},
		{`{"challenge":"basic"}`, 1, 4},
		{`{"challenge":"basic","mode":"observe"}`, 15, 5}, // no 401 is sent
		{`{}`, 15, 5},
	} {
		s, c := withCounter(t)
		s.do(&fsm.RaiseLevel{Level: fsm.Level})
		s.do(&fsm.PutRecord{Record: fsm.Record{Kind: fsm.ServiceKind, Name: "shop/git", Fields: fsm.Fields{Level: 4, JSON: []byte(test.settings)}}})
		git, _ := s.Current().Record(fsm.ServiceKind, "shop/git")
		c.CountMany(git, fsm.CallKey{Address: "192.0.2.7", Reason: codes.ReasonNoCredential}, 5, noon)
		c.CountMany(git, fsm.CallKey{Account: "shop/ci", Rule: "ci"}, test.allowed, noon)
		s.flush(c)
		if summary := summaryOf(t, s, test.settings); summary.Services[0].Refused != test.want || len(summary.Refusals) > 0 {
			t.Errorf("%+v: the summary is %+v", test, summary)
		}
	}
}
