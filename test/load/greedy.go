//go:build linux

package main

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	nodeMemory = 1 << 30
	// greedLasts is for how long the greedy team repeats each of its requests.
	greedLasts = 5 * time.Second
)

// neighbours are two teams in one cluster. Both send their requests to the leader.
type neighbours struct {
	*estate
	shop  *greedyTeam
	bank  *modestTeam
	times []timing // the first is from before shop has stored anything
}

// timing has the milliseconds of each of bank's operations while shop does something.
type timing struct {
	during string
	took   []float64
}

// measureGreed lets the team shop take all that its delegation allows, and measures what that costs the team bank.
func measureGreed(dir string) error {
	e, err := newEstate(*program, dir)
	e.memoryLimit = nodeMemory
	defer e.stop(syscall.SIGKILL)
	if err != nil {
		return err
	}
	if err := e.start(); err != nil {
		return err
	}
	n := &neighbours{estate: e}
	if err := n.moveIn(); err != nil {
		return err
	}
	defer n.bank.closeStreams()
	defer n.shop.endSessions()

	printUsageHeader()
	quiet := func() error { time.Sleep(greedLasts); return nil }
	if err := n.compare("nothing", quiet); err != nil {
		return err
	}
	defer n.printTimes() // also after an error, which they may explain
	before := e.peakMemory
	for _, p := range e.nodes {
		before = min(before, p.memory())
	}
	if err := n.fill(); err != nil {
		return err
	}
	if err := n.compare("nothing more", quiet); err != nil {
		return err
	}
	for _, request := range n.shop.expensiveRequests() {
		if err := n.compare(request.name, repeated(request.do)); err != nil {
			return err
		}
	}
	if err := n.abuseGuards(); err != nil {
		return err
	}
	atMost(0, float64(n.bank.closeStreams()), "open streams of another team that a greedy team closes")
	e.noteBlame("a greedy team")
	atMost(256, float64(e.peakMemory-before), "MiB that a greedy team adds to a node")
	if err := n.restart(); err != nil {
		return err
	}
	atMost(256, float64(e.peakMemory-before), "  after a restart")
	return nil
}

// moveIn is all that the administrator does.
func (n *neighbours) moveIn() error {
	leader, _, err := n.roles()
	if err != nil {
		return err
	}
	for _, role := range shopRoles(mostRoles) { // on one connection, because each takes memory at the node
		if _, err := n.do(http.MethodPut, leader.url+"/_security/role/"+role, `{}`); err != nil {
			return err
		}
	}
	shop, err1 := n.delegate("shop", leader)
	bank, err2 := n.delegate("bank", leader)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	n.shop = &greedyTeam{team: shop}
	n.bank, err = newModestTeam(bank, n.authorizer())
	return err
}

// fill brings everything that shop can have to its limit.
func (n *neighbours) fill() error {
	for _, step := range n.shop.preparations() {
		if _, err := n.watch(step.name, step.do); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
	}
	if err := n.compare("imports, until it is refused", n.shop.importUntilRefused); err != nil {
		return err
	}
	usage, err := n.shop.send(http.MethodGet, "/_jeton/budget", nil)
	fmt.Printf("%d keys, %d loans; %s\n", len(n.shop.keys), n.shop.loans, usage)
	return err
}

func repeated(request func() error) func() error {
	return func() (err error) {
		for began := time.Now(); err == nil && time.Since(began) < greedLasts; {
			err = request()
		}
		return err
	}
}

// compare times bank's operations for as long as shop is busy.
func (n *neighbours) compare(during string, busy func() error) error {
	operations := n.bank.operations()
	took := make([][]time.Duration, len(operations))
	_, err := n.watch("shop does: "+during, func() error {
		var over atomic.Bool
		result := make(chan error, 1)
		go func() {
			result <- busy()
			over.Store(true)
		}()
		for len(took[0]) == 0 || !over.Load() {
			for i, o := range operations {
				began := time.Now()
				if err := o.do(); err != nil {
					return errors.Join(fmt.Errorf("bank's %s: %w", o.name, err), <-result)
				}
				took[i] = append(took[i], time.Since(began))
			}
			time.Sleep(10 * time.Millisecond)
		}
		return <-result
	})
	if err != nil {
		return fmt.Errorf("%s: %w", during, err)
	}
	t := timing{during: during}
	for _, durations := range took {
		t.took = append(t.took, percentile(durations, 90))
	}
	n.times = append(n.times, t)
	return nil
}

func (n *neighbours) printTimes() {
	fmt.Printf("\n%-32s", "p90 ms of bank, while shop does")
	for i, o := range n.bank.operations() {
		fmt.Printf(" %8s", o.name)
		quiet := n.times[0].took[i]
		worst := slices.MaxFunc(n.times, func(a, b timing) int { return int(1000 * (a.took[i] - b.took[i])) })
		atMost(float64(int(max(2*quiet, quiet+50))), worst.took[i], "ms for another team's %s, beside %s", o.name, worst.during)
	}
	for _, t := range n.times {
		fmt.Printf("\n%-32s", t.during)
		for _, ms := range t.took {
			fmt.Printf(" %8.1f", ms)
		}
	}
	fmt.Println()
}

// abuseGuards comes last, because it leaves shop without leases.
func (n *neighbours) abuseGuards() error {
	claimed, err := n.shop.claimCalls(n.bank.caller)
	if err != nil {
		return err
	}
	atMost(0, float64(claimed), "calls of another team's token that a guard can claim by its basis")
	delayed, err := n.shop.hangUntilSuspended()
	atMost(4, float64(delayed), "revocations that hanging guards delay before their namespace is suspended")
	return err
}

// restart measures the memory of nodes that load shop's data, and derive from it all that requests can ask for.
func (n *neighbours) restart() error {
	n.shop.endSessions()
	n.stop(syscall.SIGTERM)
	if err := n.launch(); err != nil {
		return err
	}
	n.peakMemory = 0
	_, err := n.watch("restart, and read everything", func() error {
		err := n.waitReady()
		for _, path := range []string{"/_jeton/service", "/_jeton/calls", "/_jeton/calls/bank/web", "/_jeton/budget"} {
			if err == nil {
				_, err = n.do(http.MethodGet, n.shop.url+path, "")
			}
		}
		return errors.Join(err, n.shop.callLargeServices())
	})
	return err
}
