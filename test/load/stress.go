//go:build linux

package main

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// pace sends the request to the URL that often a second, until over.
func pace(url string, request []byte, perSecond int, over *atomic.Bool) {
	const senders = 20
	var sending sync.WaitGroup
	for range senders {
		sending.Go(func() {
			var conn *connection
			defer func() {
				if conn != nil {
					_ = conn.Close()
				}
			}()
			for next := time.Now(); !over.Load(); next = next.Add(senders * time.Second / time.Duration(perSecond)) {
				time.Sleep(time.Until(next))
				if conn == nil {
					conn, _ = dial(url)
				}
				if conn == nil {
					continue
				}
				if _, _, err := conn.ask(request); err != nil {
					_ = conn.Close()
					conn = nil
				}
			}
		})
	}
	sending.Wait()
}

// measureFlood compares logins during a flood of wrong secrets with logins while as many
// requests go to an empty handler.
func measureFlood(c *cluster, empty *processes, tokens []string) error {
	const perSecond = 2000
	leader, _, err := c.roles()
	if err != nil {
		return err
	}
	wrong, err := base64.RawStdEncoding.DecodeString(tokens[0])
	if err != nil {
		return err
	}
	wrong[len(wrong)-5] ^= 1
	flood := request(http.MethodGet, "/_security/_authenticate", "Bearer "+base64.RawStdEncoding.EncodeToString(wrong))
	beside := func(name, url string, limit *subject) *subject {
		s := newSubject(name, limit, c.pids(), logins(leader.url, tokens, ""))
		s.beside = func(over *atomic.Bool) { pace(url, flood, perSecond, over) }
		return s
	}
	limit := beside("others ask the empty handler", empty.urls[0], nil)
	flooded := beside("others have wrong secrets", leader.url, limit)
	fmt.Printf("\nauthenticate while %d other requests come each second:", perSecond)
	if err := compare(limit, flooded); err != nil {
		return err
	}
	for _, n := range *clients {
		atMost(2, percentile(flooded.rows[n].took, 99)/percentile(limit.rows[n].took, 99), "p99 of authenticate with / without a flood, clients: %d", n)
	}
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
		if slices.ContainsFunc(leaders, create.overlaps) {
			during = append(during, create.to.Sub(create.from))
		} else if !slices.ContainsFunc(all, create.overlaps) {
			others = append(others, create.to.Sub(create.from))
		}
	}
	if len(during) == 0 || len(others) == 0 {
		return errors.New("within two minutes, the nodes took snapshots always or never; try fewer -tokens")
	}
	with, without := percentile(during, 99), percentile(others, 99)
	fmt.Printf("\ncreates by 16 clients: p99 %.1f ms of %d while the leader takes a snapshot (max %.0f ms), %.1f ms of %d otherwise\n", with, len(during), percentile(during, 100), without, len(others))
	atMost(2, with/without, "p99 of create during a snapshot / otherwise")
	return nil
}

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
