//go:build linux

package main

import (
	"fmt"
	"path/filepath"
	"time"
)

const (
	// stampedeSize is a number of guards that one node takes from one namespace.
	stampedeSize = 1900
	// calmTime is for how long the nodes are watched after a stampede.
	calmTime = 10 * time.Second
)

// measureStampedes starts guards all at once, as after a power cut. Each version has its own guards.
func measureStampedes(dir string) error {
	fmt.Printf("\n%-34s %12s %22s   %s\n", fmt.Sprint(stampedeSize, " guards start together"), "seconds", "nodes' CPU ms/s later", "% at the busiest node")
	var took []float64
	for _, b := range besideLatest() {
		err := inShop(b, filepath.Join(dir, b.name), func(s *shop) error {
			h := &herd{shop: s}
			leased, err := h.stampede(stampedeSize)
			if err != nil {
				return err
			}
			processor, _ := h.idleUse(calmTime)
			share, err := h.busiestShare()
			fmt.Printf("%-34s %12.1f %22.0f   %.0f\n", b.name, leased.Seconds(), processor, share)
			if took = append(took, leased.Seconds()); b == current() {
				atMost(40, share, "%d guards start together: %% at the busiest node", stampedeSize)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	atMost(10, took[len(took)-1], "  seconds until each has had a lease")
	if len(took) > 1 {
		atMost(1/tolerated, took[1]/took[0], "  / the latest release")
	}
	return nil
}

// stampede returns how long it takes until each guard has had a lease.
func (h *herd) stampede(guards int, flags ...string) (time.Duration, error) {
	tokenFile, err := h.addService(herdServices[0])
	if err != nil {
		return 0, err
	}
	began := time.Now()
	if err := h.add(herdServices[0], tokenFile, guards, 0, flags...); err != nil {
		return 0, err
	}
	err = h.waitForLeases()
	return time.Since(began), err
}
