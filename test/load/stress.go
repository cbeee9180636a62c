//go:build linux

package main

import (
	"encoding/base64"
	"errors"
	"fmt"
	"math"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// flood sends requests at a fixed rate. It has enough connections that slow answers do not
// slow it down.
type flood struct {
	name    string // of what is wrong with the requests
	conns   []*connection
	request func() []byte
	status  int // of the expected answer
}

const floodConnections = 200

func (f *flood) connect(url string, connections int) error {
	for range connections {
		conn, err := dial(url)
		if err != nil {
			return err
		}
		f.conns = append(f.conns, conn)
	}
	return inParallel(connections, func(i int) error {
		_, _, err := f.conns[i].ask(f.request())
		return err
	})
}

func (f *flood) close() {
	for _, conn := range f.conns {
		_ = conn.Close()
	}
}

// run sends bursts of that many requests until over, and returns the number of expected answers.
func (f *flood) run(burst int, over *atomic.Bool) int64 {
	var (
		answered atomic.Int64
		sending  sync.WaitGroup
		due      = make(chan struct{})
	)
	for _, conn := range f.conns {
		sending.Go(func() {
			for range due {
				if status, _, err := conn.ask(f.request()); err == nil && status == f.status {
					answered.Add(1)
				}
			}
		})
	}
	interval := time.Duration(burst) * time.Second / time.Duration(*guesses)
	for next := time.Now(); !over.Load(); next = next.Add(interval) {
		time.Sleep(time.Until(next))
		for range burst {
			due <- struct{}{}
		}
	}
	close(due)
	sending.Wait()
	return answered.Load()
}

// measureFlood compares authentications during a flood of wrong secrets with those while as many
// requests go to an empty handler.
func measureFlood(c *cluster, empty *processes, tokens []string) error {
	leader, _, err := c.roles()
	if err != nil {
		return err
	}
	secret, err := base64.RawStdEncoding.DecodeString(tokens[0])
	if err != nil {
		return err
	}
	secret[len(secret)-5] ^= 1
	guess := request(http.MethodGet, "/_security/_authenticate", "Bearer "+base64.RawStdEncoding.EncodeToString(secret))
	again := func() []byte { return guess }
	harmless, wrong := &flood{request: again, status: http.StatusOK}, &flood{name: "wrong secrets", request: again, status: http.StatusUnauthorized}
	defer harmless.close()
	defer wrong.close()
	if err := errors.Join(harmless.connect(empty.urls[0], floodConnections), wrong.connect(leader.url, floodConnections)); err != nil {
		return err
	}
	for _, burst := range []int{20, 1} {
		if err := compareFloods(c, authentications(leader.url, tokens), harmless, wrong, burst, *clients); err != nil {
			return err
		}
	}
	return nil
}

// compareFloods compares the valid callers' p99 during the two floods.
func compareFloods(c *cluster, valid func() (client, error), harmless, wrong *flood, burst int, counts []int) error {
	beside := func(name string, f *flood, limit *subject) *subject {
		s := newSubject(name, limit, c.pids(), valid)
		s.beside = func(over *atomic.Bool) int64 { return f.run(burst, over) }
		return s
	}
	fmt.Printf("\nauthenticate while %d other requests come each second, %d at a time:", *guesses, burst)
	limit := beside("others ask the empty handler", harmless, nil)
	flooded := beside("others have "+wrong.name, wrong, limit)
	if err := compareAt(counts, limit, flooded); err != nil {
		return err
	}
	answered := math.Inf(1)
	for _, n := range counts {
		atMost(2, percentile(flooded.rows[n].took, 99)/percentile(limit.rows[n].took, 99), "p99 among %s / harmless requests, bursts of %d, clients: %d", wrong.name, burst, n)
		answered = min(answered, float64(flooded.rows[n].others)/float64(limit.rows[n].others))
	}
	// A node that answers a flood slowly could get less of it.
	atLeast(0.95, answered, "  both floods are equally large: %s / harmless requests", wrong.name)
	return nil
}

type span struct{ from, to time.Time }

func (s span) overlaps(other span) bool { return s.from.Before(other.to) && s.to.After(other.from) }

// measureSnapshots compares creates while the leader takes a snapshot with those while no node does.
func measureSnapshots(c *cluster) error {
	leader, _, err := c.roles()
	if err != nil {
		return err
	}
	var (
		over    atomic.Bool
		working sync.WaitGroup
		created = make([][]span, 16)
		errs    = make([]error, len(created))
	)
	defer over.Store(true)
	for i := range created {
		client, err := creates(leader.url)()
		if err != nil {
			return err
		}
		working.Go(func() {
			defer client.close()
			for !over.Load() && errs[i] == nil {
				sent := time.Now()
				errs[i] = client.do()
				created[i] = append(created[i], span{sent, time.Now()})
			}
		})
	}
	leaders, all := c.watchSnapshots(leader, 2*time.Minute)
	over.Store(true)
	working.Wait()
	if err := errors.Join(errs...); err != nil {
		return err
	}
	var during, others []time.Duration
	for _, create := range slices.Concat(created...) {
		took, sinceCleanup := create.to.Sub(create.from), span{create.from.Add(-cleanup), create.to}
		if slices.ContainsFunc(leaders, sinceCleanup.overlaps) {
			during = append(during, took)
		} else if !slices.ContainsFunc(all, sinceCleanup.overlaps) {
			others = append(others, took)
		}
	}
	if len(during) == 0 || len(others) == 0 {
		return errors.New("within two minutes, the nodes took snapshots always or never; try fewer -tokens")
	}
	fmt.Printf("\n%-34s %9s %8s %8s\n", "16 clients create tokens", "creates", "p99 ms", "max ms")
	const columns = "%-34s %9d %8.1f %8.0f\n"
	fmt.Printf(columns, "no node takes a snapshot", len(others), percentile(others, 99), percentile(others, 100))
	fmt.Printf(columns, "the leader takes one, and compacts", len(during), percentile(during, 99), percentile(during, 100))
	atMost(2, percentile(during, 99)/percentile(others, 99), "p99 of create during a snapshot / otherwise")
	// A stall delays only one request of each client, which a percentile does not show.
	atMost(2, percentile(during, 100)/percentile(others, 100), "  slowest create during a snapshot / otherwise")
	return nil
}

// cleanup is the time after a snapshot in which a node deletes an older one and compacts its log.
const cleanup = 200 * time.Millisecond

// watchSnapshots returns when the leader, and when any node, had an unfinished snapshot on its disk.
func (c *cluster) watchSnapshots(leader *process, limit time.Duration) (leaders, all []span) {
	const poll = 20 * time.Millisecond
	for began := time.Now(); time.Since(began) < limit; time.Sleep(poll) {
		for _, p := range c.nodes {
			if unfinished, _ := filepath.Glob(filepath.Join(p.data, "raft", "snapshots", "*.tmp")); len(unfinished) == 0 {
				continue
			}
			now := span{time.Now(), time.Now().Add(poll)}
			if all = append(all, now); p == leader {
				leaders = append(leaders, now)
			}
		}
	}
	return leaders, all
}
