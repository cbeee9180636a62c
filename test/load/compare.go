//go:build linux

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
)

// measureComparisons prints what `jeton node verify` costs: its time, memory, and the latency of checks meanwhile.
// All nodes take their digests and read their files at once, on the same cores.
func measureComparisons(c *cluster, tokens []string) error {
	leader, _, err := c.roles()
	if err != nil {
		return err
	}
	verify := func() error {
		var answer struct{ Verified bool }
		body, err := c.do(http.MethodPost, leader.url+"/_jeton/nodes/_verify", "")
		if err == nil && (json.Unmarshal(body, &answer) != nil || !answer.Verified) {
			err = fmt.Errorf("the nodes are not verified: %s", body)
		}
		return err
	}
	state := leader.memory()
	printUsageHeader()
	idle, err := c.watch("compare the states, and read the files", verify)
	if err != nil {
		return err
	}
	atMost(0.25, float64(idle.grown)/float64(state), "%d tokens: memory for a comparison / memory before it", *fill)

	alone := newSubject("no node compares", nil, c.pids(), authentications(leader.url, tokens))
	comparing := newSubject("all nodes compare", alone, c.pids(), authentications(leader.url, tokens))
	comparing.beside = func(over *atomic.Bool) (comparisons int64) {
		for ; !over.Load() && err == nil; comparisons++ {
			err = verify()
		}
		return comparisons
	}
	const columns = "%-34s %9v %9.0f %8.2f\n"
	fmt.Printf("\n%-34s %9s %9s %8s\n", "authenticate", "clients", "per s", "p99 ms")
	for _, n := range *clients {
		for range *turns {
			for _, s := range []*subject{alone, comparing} {
				// A turn is as long as a comparison, so that all its phases count.
				if failed := s.turn(n, idle.took); failed != nil || err != nil {
					return errors.Join(failed, err)
				}
			}
		}
		p99 := func(s *subject) float64 { return percentile(s.rows[n].took, 99) }
		fmt.Printf(columns, alone.name, n, alone.rows[n].rate(), p99(alone))
		fmt.Printf(columns, comparing.name, n, comparing.rows[n].rate(), p99(comparing))
		atMost(2, p99(comparing)/p99(alone), "%d tokens: p99 of checks during a comparison / otherwise, clients: %d", *fill, n)
	}
	return nil
}
