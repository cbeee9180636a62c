//go:build linux

package faults

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"jeton/internal/testing/history"
)

// mustDecideEverywhere asks every node of a whole cluster once more. Every answer enters the history.
func (t *traffic) mustDecideEverywhere() {
	c := t.c
	c.t.Helper()
	check := lastCheck{before: c.steadiness(), read: c.steadiness}
	c.waitWhole() // an election may have ended just before that reading
	mustDecide := func(at *process, ask func() history.Outcome) {
		if err := check.decide(ask); err != nil {
			c.t.Errorf("nothing is broken, but %s %v", at.name, err)
		}
	}
	for _, p := range c.members() {
		for _, account := range accounts {
			mustDecide(p, func() history.Outcome { return t.list("last", p, account) })
		}
		for _, one := range t.recent.all() {
			mustDecide(p, func() history.Outcome { return t.authenticate("last", p, one) })
		}
	}
	if !check.deadline.IsZero() {
		c.t.Logf("the last check had to ask again; the nodes were %+v, and are %+v", check.before, check.read())
	}
}

// steadiness has the metrics of a node that show an election or a pause.
type steadiness struct{ term, stalled, lateness float64 }

// steadiness reads the metrics of each member.
func (c *cluster) steadiness() map[string]steadiness {
	c.t.Helper()
	all := map[string]steadiness{}
	for _, p := range c.members() {
		c.eventually(p.name+" shows its metrics", func(ctx context.Context) error {
			a := request{node: p, path: "/metrics"}.send(ctx)
			if a.err != nil || a.status != http.StatusOK {
				return errors.Join(a.err, fmt.Errorf("%d %s", a.status, a.body))
			}
			var err error
			metric := func(name string) float64 {
				_, rest, _ := strings.Cut(string(a.body), "\n"+name+" ")
				text, _, _ := strings.Cut(rest, "\n")
				value, parseErr := strconv.ParseFloat(text, 64)
				err = errors.Join(err, parseErr)
				return value
			}
			all[p.name] = steadiness{metric("jeton_cluster_term"), metric("jeton_stalled_seconds_total"), metric("jeton_lateness_seconds")}
			return err
		})
	}
	return all
}

// lastGrace is how long a whole cluster may be undecided after an election, or after a pause of the machine.
const lastGrace = 5 * time.Second

// lastCheck judges the answers of a whole cluster. All its requests share one lastGrace.
type lastCheck struct {
	before   map[string]steadiness
	read     func() map[string]steadiness
	deadline time.Time // zero until an answer is undecided
}

// decide asks until the node accepts or refuses. It returns an error unless it can excuse all other answers.
func (l *lastCheck) decide(ask func() history.Outcome) error {
	decided := func(o history.Outcome) bool { return o == history.OK || o == history.Refused }
	first := ask()
	if decided(first) {
		return nil
	}
	if l.deadline.IsZero() {
		l.deadline = time.Now().Add(lastGrace)
	}
	for o := first; !decided(o); o = ask() {
		if time.Now().After(l.deadline) {
			return fmt.Errorf("answers: %s, more than %v after the first undecided answer", o, lastGrace)
		}
		time.Sleep(100 * time.Millisecond)
	}
	// Only now is an election sure to have raised the term.
	steady := func(before, now steadiness) bool {
		return now.term == before.term && now.stalled == before.stalled && now.lateness == 0
	}
	if maps.EqualFunc(l.before, l.read(), steady) {
		return fmt.Errorf("has answered: %s, although the term is the same and no node was late", first)
	}
	return nil
}

func TestTheLastCheckExcusesOnlyABriefElectionOrPause(t *testing.T) {
	calm := steadiness{term: 3, stalled: 1}
	elected := steadiness{term: 4, stalled: 1}
	for name, s := range map[string]struct {
		undecided []time.Duration // for each request
		after     steadiness      // of one node
		passes    bool
	}{
		"every answer decides":     {[]time.Duration{0, 0}, calm, true},
		"one 503 without a cause":  {[]time.Duration{time.Millisecond}, calm, false},
		"an election":              {[]time.Duration{4 * time.Second, 0}, elected, true},
		"a pause":                  {[]time.Duration{4 * time.Second}, steadiness{term: 3, stalled: 2}, true},
		"a node is late":           {[]time.Duration{time.Second}, steadiness{term: 3, stalled: 1, lateness: 0.1}, true},
		"a long election":          {[]time.Duration{6 * time.Second}, elected, false},
		"two waits that add up":    {[]time.Duration{3 * time.Second, 3 * time.Second}, elected, false},
		"a node that never learns": {[]time.Duration{time.Hour}, elected, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			check := lastCheck{
				before: map[string]steadiness{"node0": calm, "node1": calm},
				read:   func() map[string]steadiness { return map[string]steadiness{"node0": calm, "node1": s.after} },
			}
			var err error
			for _, undecided := range s.undecided {
				began := time.Now()
				err = errors.Join(err, check.decide(func() history.Outcome {
					if time.Since(began) < undecided {
						return history.CannotKnow
					}
					return history.OK
				}))
			}
			if (err == nil) != s.passes {
				t.Errorf("%s: the error is %v", name, err)
			}
		})
	}
}
