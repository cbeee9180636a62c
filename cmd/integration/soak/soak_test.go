//go:build linux && !race && !realtime

// Random runs that compare Jeton with its reference model, internal/testing/spec. Two drivers share the users'
// steps. The calendar lets one node's logic live through 400 days. The estate has three nodes, guards and
// proxies, and breaks them. docs/internals/testing.md says how to run them, and how to add a step.
package soak_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
)

var (
	firstSeed = flag.Uint64("soak.seed", 0, "the first seed; 0 takes new ones")
	soakRuns  = flag.Uint64("soak.runs", 0, "how many seeds to run")
	soakTime  = flag.Duration("soak.time", 0, "for how long to start further seeds")
	without   = flag.String("soak.without", "", "the names of steps to leave out, separated by commas")
	shrinking = flag.Bool("soak.shrink", true, "shorten a failed run of the calendar")
)

func TestMain(m *testing.M) { commandtest.Main(m) }

// A step is one kind of thing that a user, an operator or a fault does.
type step struct {
	name   string
	weight int
	do     func(*run)
	// atOnce is set if the step can be repeated, so that it need not wait until a fault has been overcome.
	atOnce bool
	// rare is set if the step is so slow that most seeds leave it out.
	rare bool
	// often names the steps that follow this one half of the time, because they act on its result.
	often []string
}

// A move is a step with the seed of its choices. So it stays much the same when earlier moves are dropped.
type move struct {
	step
	seed uint64
}

// draw returns the moves of a seed. Each seed leaves some steps out, so that the others meet more often.
func draw(seed uint64, steps []step, moves int) (plan []move) {
	random := rand.New(rand.NewPCG(seed, 0))
	var urn []step
	for _, s := range steps {
		if s.rare && random.IntN(8) == 0 || !s.rare && random.IntN(3) > 0 {
			urn = append(urn, slices.Repeat([]step{s}, s.weight)...)
		}
	}
	for next := urn; len(plan) < moves; {
		s := next[random.IntN(len(next))]
		plan = append(plan, move{s, random.Uint64()})
		if next = slices.DeleteFunc(slices.Clone(steps), func(other step) bool { return !slices.Contains(s.often, other.name) }); len(next) == 0 || random.IntN(2) == 0 {
			next = urn
		}
	}
	return slices.DeleteFunc(plan, func(m move) bool { return slices.Contains(strings.Split(*without, ","), m.name) })
}

// A driver plays a plan, and returns the run.
type driver func(t *testing.T, plan []move) *run

func play(t *testing.T, d driver, plan []move) (r *run) {
	testkit.Virtual(t, func(t *testing.T) { r = d(t, plan) })
	if r == nil {
		t.FailNow()
	}
	return r
}

// shrink drops as many moves as it can while the run still breaks the same property.
func shrink(t *testing.T, d driver, plan []move, failed *run) *run {
	for size := len(plan) / 2; size > 0; size /= 2 {
		for i := 0; i < len(plan); {
			shorter := slices.Delete(slices.Clone(plan), i, min(i+size, len(plan)))
			if r := play(t, d, shorter); r.broken() == failed.broken() {
				plan, failed = shorter, r
			} else {
				i += size
			}
		}
	}
	return failed
}

func calendarOf(t *testing.T, seed uint64) *run {
	plan := draw(seed, calendarSteps, 90)
	r := play(t, playCalendar, plan)
	if r.failure != "" && *shrinking {
		r = shrink(t, playCalendar, plan, r)
	}
	return r.report(t, fmt.Sprintf(repeatWith, "calendar", seed))
}

// estateOf runs the guards of odd seeds with --tls auto.
func estateOf(t *testing.T, seed uint64) *run {
	return estateWith(t, draw(seed, estateSteps, 70), seed%2 == 1, fmt.Sprintf(repeatWith, "estate", seed))
}

// estateWith reports a failure within virtual time, which also shows the logs of the nodes, guards and proxies.
func estateWith(t *testing.T, plan []move, autoTLS bool, advice string) *run {
	return play(t, func(t *testing.T, plan []move) *run { return playEstate(t, plan, autoTLS).report(t, advice) }, plan)
}

const repeatWith = "Repeat it with: make soak DRIVER=%s SEED=%d RUNS=1"

func (r *run) report(t *testing.T, advice string) *run {
	if r.failure != "" {
		t.Errorf("%s\n\n%s\n\n%s", r.failure, strings.Join(r.story, "\n"), advice)
	}
	return r
}

// TestSoak runs new seeds of both drivers, for as long as the flags say.
func TestSoak(t *testing.T) {
	testkit.OnlyIn(t, testkit.Soak)
	if *soakRuns == 0 && *soakTime == 0 {
		*soakRuns = 1
	}
	first := *firstSeed
	if first == 0 {
		first = uint64(time.Now().UnixMilli())
	}
	t.Run("calendar", func(t *testing.T) { soak(t, first, calendarOf) })
	t.Run("estate", func(t *testing.T) {
		if total := soak(t, first, estateOf); total.runs >= 50 && *without == "" { // fewer runs may miss it by chance
			checkLateCommit(t, total)
		}
	})
}

func soak(t *testing.T, first uint64, runOf func(*testing.T, uint64) *run) *tally {
	t.Parallel()
	began, total := time.Now(), new(tally)
	var started atomic.Uint64
	var workers sync.WaitGroup
	for range 2 { // one run does not keep two cores busy
		workers.Go(func() {
			for n := started.Add(1); (*soakRuns == 0 || n <= *soakRuns) && (*soakTime == 0 || time.Since(began) < *soakTime); n = started.Add(1) {
				t.Run(fmt.Sprint(first+n-1), func(t *testing.T) { total.add(runOf(t, first+n-1)) })
			}
		})
	}
	workers.Wait()
	fmt.Printf("%s from the seed %d: %s\n%s", t.Name(), first, total, total.eventCounts())
	return total
}
