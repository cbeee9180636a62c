//go:build linux

package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"jeton/protect/lending"
)

const (
	// fleetStep is how many guards one namespace adds to a fleet.
	fleetStep         = 1000
	connectionsMetric = "jeton_http_connections"
	// reportCycle is the longest time between two reports of a proxy.
	reportCycle = 2 * time.Minute
)

// measureFleet finds out how many idle guards this machine holds, and what idle proxies cost the nodes.
func measureFleet(dir string) error {
	if err := inShop(current(), filepath.Join(dir, "guards"), func(s *shop) error { return (&herd{shop: s}).grow() }); err != nil {
		return err
	}
	return inShop(current(), filepath.Join(dir, "proxies"), (*shop).measureIdleProxies)
}

// grow adds guards until some cannot keep their leases. At the size of -herd, it also takes a node away.
func (h *herd) grow() error {
	fmt.Printf("\n%-24s %14s %9s %17s %17s %17s %12s\n", "idle guards", "leased within", "% leased", "nodes' CPU ms/s", "guards' CPU ms/s", "largest node MiB", "connections")
	for holds := true; holds && h.size < *fleetSize; {
		service := fmt.Sprintf("site-%d/depot-%[1]d", len(h.urls))
		tokenFile, err := h.addService(service)
		if err != nil {
			return err
		}
		if err := h.add(service, tokenFile, fleetStep, guardsApart); err != nil {
			return err
		}
		if holds, err = h.report(fmt.Sprint(h.size)); err == nil && holds && h.size-fleetStep < *herdSize && *herdSize <= h.size {
			holds, err = h.loseNode()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// loseNode kills the leader, and starts it again once the fleet has been measured without it.
func (h *herd) loseNode() (holds bool, err error) {
	leader, _, err := h.roles()
	if err != nil {
		return false, err
	}
	(&cluster{nodes: []*process{leader}}).stop(syscall.SIGKILL)
	if _, err := h.report("  without the leader"); err != nil {
		return false, err
	}
	if err := h.cluster.start(); err != nil {
		return false, err
	}
	return h.report("  after its return")
}

// report waits until each guard has had a lease, watches the fleet, and reports whether it keeps its leases.
func (h *herd) report(name string) (holds bool, err error) {
	const samples = 5
	began := time.Now()
	time.Sleep(lending.DefaultLength) // a lease of a killed node has ended by then
	err = h.waitForLeases()
	within := fmt.Sprintf("%.1f s", time.Since(began).Seconds())
	if errors.Is(err, errNoLease) {
		within = "never"
	} else if err != nil {
		return false, err
	}
	settled, unleased := time.Now(), 0
	nodes, guards := processorTime(h.pids()), processorTime(h.processes)
	for range samples {
		time.Sleep(calmTime / samples)
		lenders, err := h.lenders()
		if err != nil {
			return false, err
		}
		unleased += h.size - len(slices.DeleteFunc(lenders, func(node string) bool { return node == "" }))
	}
	connections, err := h.sum(connectionsMetric)
	leased, perSecond := 100-100*float64(unleased)/float64(samples*h.size), 1000/time.Since(settled).Seconds()
	fmt.Printf("%-24s %14s %9.1f %17.0f %17.0f %17d %12.0f\n", name, within, leased,
		(processorTime(h.pids())-nodes).Seconds()*perSecond, (processorTime(h.processes)-guards).Seconds()*perSecond, h.largestMemory(), connections)
	return leased >= 99, err
}

// largestMemory returns the MiB of the running node that has the most.
func (c *cluster) largestMemory() (mib int) {
	for _, p := range c.nodes {
		if p.cmd != nil {
			mib = max(mib, p.memory())
		}
	}
	return mib
}

// measureIdleProxies starts a process for each proxy, and watches the nodes until all have reported again.
func (s *shop) measureIdleProxies() error {
	if err := s.addOrders(); err != nil {
		return err
	}
	h := &herd{shop: s}
	time.Sleep(calmTime)
	processorWithout, memoryWithout := h.idleUse(*idle)
	for range *proxies {
		if _, _, err := s.startCallersProxy(s.bench.service); err != nil {
			return err
		}
	}
	processor, memory := h.idleUse(reportCycle)
	connections, err := s.sum(connectionsMetric)
	n := float64(*proxies)
	fmt.Printf("\n%-34s %12s %8s %12s\n", "one idle proxy", "CPU ms/s", "KiB", "connections")
	fmt.Printf("%-34s %12.3f %8.0f %12.2f\n", fmt.Sprint(*proxies, " at these nodes"), (processor-processorWithout)/n, (memory-memoryWithout)/n, connections/n)
	return err
}
