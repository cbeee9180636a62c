//go:build linux && !race && !realtime

package soak_test

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"jeton/internal/testing/spec"
)

// A tally says what runs have tried. It counts the verdicts, so that the model cannot hide behind "either".
type tally struct {
	mu       sync.Mutex
	runs     int
	verdicts [spec.Either + 1]int
	// seen has the commands of fsm and of the command line, and the types of credentials.
	seen map[string]bool
	// events has a name for each passing fault of the estate, and for each outcome of such a fault.
	events []string
}

func (t *tally) note(events ...string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.events = append(t.events, events...)
}

// eventCounts returns a line for each kind of event.
func (t *tally) eventCounts() (lines string) {
	counts := map[string]int{}
	for _, event := range t.events {
		counts[event]++
	}
	for _, event := range slices.Sorted(maps.Keys(counts)) {
		lines += fmt.Sprintf("%6d  %s\n", counts[event], event)
	}
	return lines
}

func (t *tally) saw(names ...string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.seen == nil {
		t.seen = map[string]bool{}
	}
	for _, name := range names {
		t.seen[name] = true
	}
}

func (r *run) count(v spec.Verdict) {
	r.tally.mu.Lock()
	defer r.tally.mu.Unlock()
	r.tally.verdicts[v]++
}

// add adds a run that has ended.
func (t *tally) add(r *run) {
	t.saw()
	t.note(r.tally.events...)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.runs++
	maps.Copy(t.seen, r.tally.seen)
	for v, n := range r.tally.verdicts {
		t.verdicts[v] += n
	}
}

func (t *tally) share(v spec.Verdict) float64 {
	return 100 * float64(t.verdicts[v]) / float64(t.all())
}

// undecided is the share of "either" among the verdicts that could have demanded a pass. Most credentials of a run
// are revoked or have expired, so the share of all verdicts says little.
func (t *tally) undecided() float64 {
	return 100 * float64(t.verdicts[spec.Either]) / float64(t.all()-t.verdicts[spec.MustFail])
}

func (t *tally) all() int {
	return t.verdicts[spec.MustPass] + t.verdicts[spec.MustFail] + t.verdicts[spec.Either]
}

func (t *tally) String() string {
	return fmt.Sprintf("%d runs, %d verdicts: %.1f %% must fail, and %.1f %% of the rest are either",
		t.runs, t.all(), t.share(spec.MustFail), t.undecided())
}
