//go:build linux

package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"jeton/model/service"
)

const (
	busyServices, busyCallers = 20, 50
	// stableTime is for how long guards must stay healthy. It outlasts the 5 s after which a waiting call fails.
	stableTime  = 8 * time.Second
	giveUpAfter = 40 * time.Second
)

var errUnsteady = errors.New("the guards were not healthy even before the fault")

// overload is one row in progress.
type overload struct {
	overloadRow
	*herd
	nodeCore, guardCore int
	withoutLeases       bool // the herd uses Protect
	callers, victims    account
	launched            time.Time // when the herd's process started
	recovery            float64   // seconds, or infinity
	note                string    // printed below the row

	finished atomic.Bool
	watching sync.WaitGroup
	pollNow  chan struct{}

	mu   sync.Mutex
	seen observations
}

// observations are what the background tasks of a row have seen so far.
type observations struct {
	counts       callCounts
	polled       time.Time // when the herd last responded
	healthySince time.Time // zero while the guards are not healthy
	fewestLeases int
	mostFiles    int
	revocations  []revocation // by victim
	suspended    []string     // services
	listed       time.Time    // when all nodes last listed their guards
}

// callCounts is the type counts of the command herd.
type callCounts struct {
	Leases, Waiting     int
	Failed, WithRevoked int
	LastPassed          []int64
}

type revocation struct {
	began, acknowledged time.Time // acknowledged is zero while the revocation is in progress
	elections           int       // that had been won when it was acknowledged
}

func (o *overload) update(change func(*observations)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	change(&o.seen)
}

func (o *overload) observed() (seen observations) {
	o.update(func(s *observations) { seen, seen.revocations = *s, slices.Clone(s.revocations) })
	return seen
}

// startCalls starts guards with calls on their own core, and revokes a token each second.
func (o *overload) startCalls(flags ...string) error {
	services, tokenFiles, err1 := o.addServices(min(busyServices, *overloadGuards), "shop/api-%d")
	callers, err2 := o.newAccount("batch/callers", busyCallers)
	victims, err3 := o.newAccount("batch/victims", int(rowLifetime.Seconds()))
	if err := errors.Join(err1, err2, err3, pin(o.guardCore)); err != nil {
		return err
	}
	o.callers, o.victims, o.launched = callers, victims, time.Now()
	err := o.add(strings.Join(services, ","), strings.Join(tokenFiles, ","), *overloadGuards, 0, append(flags,
		"-rate", fmt.Sprint(o.rate), "-callers", strings.Join(callers.bearers, ","), "-victims", strings.Join(victims.bearers, ","),
		"-profile", *guardProfile, "-lifetime", rowLifetime.String())...)
	if err != nil {
		return err
	}
	o.observe()
	o.every(time.Second, nil, o.revoke)
	o.every(2*time.Second, nil, o.listSuspensions) // a suspension lasts for at least 10 s
	return nil
}

// startWarm is startCalls with full caches. It returns once the guards are healthy.
func (o *overload) startWarm(flags ...string) error {
	err := o.startCalls(append(flags, "-warm")...)
	if err == nil && math.IsInf(o.awaitHealth(time.Now()), 1) {
		err = errUnsteady
	}
	return err
}

func (o *overload) observe() {
	o.pollNow = make(chan struct{}, 1)
	o.pollNow <- struct{}{} // the first poll starts the calls
	o.every(200*time.Millisecond, o.pollNow, o.poll)
	o.every(time.Second, nil, o.countFiles)
}

// every repeats a task until the row finishes. wake may be nil.
func (o *overload) every(pause time.Duration, wake <-chan struct{}, task func()) {
	o.watching.Go(func() {
		for !o.finished.Load() {
			select {
			case <-time.After(pause):
			case <-wake:
			}
			task()
		}
	})
}

// poll reads the counts of the herd, and tells the herd how many victims have been revoked.
func (o *overload) poll() {
	revoked := len(slices.DeleteFunc(o.observed().revocations, func(r revocation) bool { return r.acknowledged.IsZero() }))
	var now callCounts // only idle guards have several processes, so only the leases need a sum
	for _, url := range o.urls {
		leases := now.Leases
		body, err := o.do(http.MethodGet, fmt.Sprint(url, "/calls?revoked=", revoked), "")
		if err != nil || json.Unmarshal(body, &now) != nil {
			o.update(func(s *observations) { s.healthySince = time.Time{} })
			return
		}
		now.Leases += leases
	}
	// Calls that pile up will fail later. This allows those of half a second, and over two more for each guard,
	// because a revocation adds two.
	keepsUp := now.Waiting <= (o.rate+5)*o.size/2
	o.update(func(s *observations) {
		if keepsUp && now.Failed == s.counts.Failed && (o.withoutLeases || o.leasedPercent(now.Leases) >= 99) {
			s.healthySince = cmp.Or(s.healthySince, time.Now())
		} else {
			s.healthySince = time.Time{}
		}
		s.counts, s.polled, s.fewestLeases = now, time.Now(), min(s.fewestLeases, now.Leases)
	})
}

func (o *overload) leasedPercent(leases int) float64 {
	return 100 * float64(leases) / float64(o.size)
}

// countFiles looks from outside, because a herd that has run out of files cannot count them.
func (o *overload) countFiles() {
	files := 0
	for _, pid := range o.processes {
		open, _ := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
		files += len(open)
	}
	o.update(func(s *observations) { s.mostFiles = max(s.mostFiles, files) })
}

// revoke revokes the next victim, and tries the nodes in rotation until a node acknowledges that.
func (o *overload) revoke() {
	var victim int
	o.update(func(s *observations) {
		victim, s.revocations = len(s.revocations), append(s.revocations, revocation{began: time.Now()})
	})
	for try := victim; !o.finished.Load(); try++ {
		// After an attempt with an unknown outcome, a retry that finds no token is the acknowledgement.
		if body, _ := o.do(http.MethodDelete, o.nodes[try%len(o.nodes)].url+o.victims.paths[victim], ""); strings.Contains(string(body), `"found"`) {
			now, elections := time.Now(), o.elections()
			o.update(func(s *observations) {
				s.revocations[victim].acknowledged, s.revocations[victim].elections = now, elections
			})
			select {
			case o.pollNow <- struct{}{}:
			default:
			}
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func (o *overload) listSuspensions() {
	var list service.Guards
	if body, err := o.do(http.MethodGet, o.nodes[0].url+"/_jeton/guards", ""); err != nil || json.Unmarshal(body, &list) != nil {
		return // suspendedServices notices if no list arrives
	}
	o.update(func(s *observations) {
		for _, g := range list.Guards {
			if g.SuspendedUntil != 0 && !slices.Contains(s.suspended, g.Service) {
				s.suspended = append(s.suspended, g.Service)
			}
		}
		if list.Complete {
			s.listed = time.Now()
		}
	})
}

// suspendedServices returns NaN if it has seen no suspension, but the nodes have not all listed their guards after since.
func (o *overload) suspendedServices(since time.Time) float64 {
	seen := o.observed()
	if len(seen.suspended) == 0 && seen.listed.Before(since) {
		return math.NaN()
	}
	return float64(len(seen.suspended))
}

// awaitHealth returns after how many seconds the guards became healthy for stableTime, or infinity if it gives up.
// A revocation must complete in that time too, because revocations are what suspends a late guard.
func (o *overload) awaitHealth(since time.Time) float64 {
	for ; ; time.Sleep(100 * time.Millisecond) {
		seen, waited := o.observed(), time.Since(since)
		took := max(0, seen.healthySince.Sub(since))
		healthy, from := !seen.healthySince.IsZero(), since.Add(took)
		revoked := o.rate == 0 || slices.ContainsFunc(seen.revocations, func(r revocation) bool { return r.acknowledged.After(from) })
		if healthy && revoked && seen.polled.Sub(from) >= stableTime {
			return took.Seconds()
		}
		if !healthy && waited > giveUpAfter || waited > giveUpAfter+stableTime {
			return math.Inf(1)
		}
	}
}

// finish stops the guards and the nodes, and prints the row. It fails if a revoked token has passed.
func (o *overload) finish() error {
	seen, ended := o.observed(), time.Now()
	o.finished.Store(true)
	o.stop(syscall.SIGKILL)
	terminate(o.processes)
	o.watching.Wait()
	if o.size == 0 {
		return nil
	}
	acknowledged := slices.DeleteFunc(seen.revocations, func(r revocation) bool { return r.acknowledged.IsZero() })
	recovery, leased := fmt.Sprintf("%.1f s", o.recovery), fmt.Sprintf("%.0f", o.leasedPercent(seen.counts.Leases))
	if math.IsInf(o.recovery, 1) {
		recovery = "gave up"
	}
	if o.withoutLeases {
		leased = "-"
	}
	fmt.Printf("%-14s %7d %8d %12s %9s %11d %11d %12d %14d\n", o.name, o.size, o.rate*o.size, recovery, leased,
		seen.mostFiles, seen.counts.Failed, len(acknowledged), seen.counts.WithRevoked)
	if o.note != "" {
		fmt.Println("  " + o.note)
	}
	if age := ended.Sub(cmp.Or(seen.polled, o.launched)); age > 2*time.Second {
		fmt.Printf("  the guards did not report on the last %.0f s\n", age.Seconds())
	}
	for victim, passed := range seen.counts.LastPassed[:min(len(acknowledged), len(seen.counts.LastPassed))] {
		if late := time.Unix(0, passed).Sub(acknowledged[victim].acknowledged); late > 0 {
			return fmt.Errorf("a revoked token passed, in a call that began %v after the acknowledgement", late)
		}
	}
	return nil
}
