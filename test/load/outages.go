//go:build linux

package main

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"
)

const (
	catalog = "shop/catalog" // like orders, but with an outage time
	// hangSettles is the time after which no cached caller may wait for a node that hangs.
	hangSettles = time.Second
	// guardPatience is the shortest timeout for which a request could wait at a guard.
	guardPatience = 500 * time.Millisecond
)

// measureOutages measures what outage times cost, and what happens when all nodes fail.
func measureOutages(dir string) error {
	if *latest == "" {
		fmt.Println("\nwithout -latest, the latest release is left out")
	}
	return inShop(current(), dir, (*shop).measureOutageRates)
}

// measureOutageRates compares `jeton guard` with and without an outage time, first while all is well.
func (s *shop) measureOutageRates() error {
	strictToken, err1 := s.addService(orders)
	lastingToken, err2 := s.addServiceWith(catalog, "1h")
	if err := errors.Join(err1, err2, s.addTokens(busyTokens)); err != nil {
		return err
	}
	s.callers = s.bearers
	strict, _, err1 := s.startSidecarOf("jeton guard", *program, orders, strictToken)
	lasting, _, err2 := s.startSidecarOf("jeton guard with outage", *program, catalog, lastingToken)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	guards := []*guard{strict, lasting}
	if *latest != "" {
		old, _, err := s.startSidecarOf("jeton guard, latest release", released(*latest).jeton, orders, strictToken)
		if err != nil {
			return err
		}
		guards = slices.Insert(guards, 0, old)
	}
	subjects := []*subject{guards[0].subject}
	for _, g := range guards[1:] {
		g.limit, subjects = subjects[0], append(subjects, g.subject)
	}
	if err := s.introduceTo(guards...); err != nil {
		return err
	}
	if err := s.compare("while all is well", guards, subjects...); err != nil {
		return err
	}
	for _, g := range guards[1:] {
		atLeast(0.95, g.ratio(g.limit, s.clients), "%s / %s", g.name, g.limit.name)
	}
	return s.measureHang(lasting)
}

// measureHang stops all nodes for several seconds, which is long enough for the guard to lose its lease and to
// try other nodes. Each such turn follows one in which all is well.
func (s *shop) measureHang(g *guard) error {
	const hangs, hangLasts = 3, 6 * time.Second
	usual := newSubject("all is well", nil, nil, g.dial)
	hanging := newSubject("all nodes hang", usual, nil, g.dial)
	for range hangs {
		if err := errors.Join(s.waitReady(), g.waitForLease(), g.learn(s.callers)); err != nil {
			return err
		}
		if err := usual.turn(s.clients, hangLasts/2); err != nil {
			return err
		}
		if err := s.signal(syscall.SIGSTOP); err != nil {
			return err
		}
		time.Sleep(hangSettles)
		if err := errors.Join(hanging.turn(s.clients, hangLasts-hangSettles), s.signal(syscall.SIGCONT)); err != nil {
			return err
		}
	}
	fmt.Printf("\n%-34s %12s %8s %8s\n", "cached callers with outage", "operations/s", "p99 ms", "max ms")
	for _, subject := range []*subject{usual, hanging} {
		r := subject.rows[s.clients]
		fmt.Printf("%-34s %12.0f %8.2f %8.2f\n", subject.name, r.rate(), percentile(r.took, 99), percentile(r.took, 100))
	}
	atLeast(0.9, hanging.ratio(usual, s.clients), "cached callers while all nodes hang / while all is well")
	atMost(float64(guardPatience.Milliseconds()), percentile(hanging.rows[s.clients].took, 100), "  the slowest request after the first second, in ms")
	return nil
}

func (c *cluster) signal(s syscall.Signal) (err error) {
	for _, p := range c.nodes {
		err = errors.Join(err, p.cmd.Process.Signal(s))
	}
	return err
}
