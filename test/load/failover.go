//go:build linux

package main

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// pastLease is how long the clients continue after the leader is lost. By then its last leases have
// expired, and the nodes depend on the new leader.
const pastLease = 6 * time.Second

// outage is what clients notice of lost leaders.
type outage struct {
	creates []time.Duration // from each loss to the next create

	mu     sync.Mutex
	gap    time.Duration // the longest between two accepted authentications at one node
	failed int           // authentications
}

// measureFailover kills the leader several times, and stops it as if its machine had vanished. It
// prints how long the others create no token, and whether they interrupt authentications.
func measureFailover(c *cluster, bearer string) error {
	if len(c.nodes) < 3 {
		return nil // no majority would be left
	}
	fmt.Printf("\n%-34s %28s %38s\n", fmt.Sprintf("%d times each; ms", *kills), "next create: median, max", "authentications: longest gap, failed")
	for _, fault := range []struct {
		name   string
		signal syscall.Signal
		lag    bool
		aim    float64 // seconds
	}{
		{"kill -9 of the leader", syscall.SIGKILL, false, 0.3},
		{"kill -STOP of the leader", syscall.SIGSTOP, false, 1.5},
		{"kill -STOP, and a follower lags", syscall.SIGSTOP, true, 1.6},
	} {
		if !strings.Contains(fault.name, *losses) {
			continue
		}
		o := new(outage)
		for range *kills {
			if err := o.loseLeader(c, bearer, fault.signal, fault.lag); err != nil {
				return fmt.Errorf("%s: %w", fault.name, err)
			}
		}
		slowest := percentile(o.creates, 100)
		fmt.Printf("%-34s %22.0f %5.0f %30d %7d\n", fault.name, percentile(o.creates, 50), slowest, o.gap.Milliseconds(), o.failed)
		atMost(fault.aim, slowest/1000, "%s: seconds to the next create, at most", fault.name)
		atMost(0.1, o.gap.Seconds(), "  longest gap between accepted authentications, seconds")
		atMost(0, float64(o.failed), "  failed authentications")
	}
	return nil
}

// loseLeader sends the leader the signal, and restarts it afterwards. With lag, one follower lacks the leader's last entries.
func (o *outage) loseLeader(c *cluster, bearer string, signal syscall.Signal, lag bool) error {
	leader, _, err := c.roles()
	if err != nil {
		return err
	}
	const warmUp = 500 * time.Millisecond
	others := slices.DeleteFunc(slices.Clone(c.nodes), func(p *process) bool { return p == leader })
	end := time.Now().Add(warmUp + pastLease)
	var working sync.WaitGroup
	for _, p := range others {
		working.Go(func() { o.authenticate(p, bearer, end) })
	}
	time.Sleep(warmUp)
	if lag {
		if err := c.leaveBehind(others[0], leader); err != nil {
			return err
		}
	}
	lost := time.Now()
	leader.halt(signal) // so that it cannot create one more token
	_ = others[0].cmd.Process.Signal(syscall.SIGCONT)
	created := make(chan time.Duration, len(others))
	for _, p := range others {
		working.Go(func() {
			repeat(p, request(http.MethodPost, strings.TrimSuffix(tokenPath, "/"), asElastic), end, func(err error) bool {
				if err == nil {
					created <- time.Since(lost)
				}
				return err != nil
			})
		})
	}
	working.Wait()
	if len(created) == 0 {
		return fmt.Errorf("no token was created within %v", pastLease)
	}
	o.creates = append(o.creates, <-created)
	_ = leader.cmd.Process.Kill()
	_ = leader.cmd.Wait()
	if err := c.start(); err != nil {
		return err
	}
	_, err = c.do(http.MethodGet, others[0].url+untilGreen, "")
	return err
}

// halt sends the signal, and waits until the process has ended or stopped.
func (p *process) halt(signal syscall.Signal) {
	_ = p.cmd.Process.Signal(signal)
	_ = unix.Waitid(unix.P_PID, p.cmd.Process.Pid, new(unix.Siginfo), unix.WEXITED|unix.WSTOPPED|unix.WNOWAIT, nil)
}

// leaveBehind stops the follower, and creates tokens. The first reaches the follower's socket, and the leader holds
// back the others until the follower responds.
func (c *cluster) leaveBehind(follower, leader *process) error {
	follower.halt(syscall.SIGSTOP)
	for range 3 {
		if _, err := c.do(http.MethodPost, leader.url+strings.TrimSuffix(tokenPath, "/"), ""); err != nil {
			return err
		}
	}
	return nil
}

// authenticate presents the token at a node until the end, and records failures and gaps.
func (o *outage) authenticate(p *process, bearer string, end time.Time) {
	accepted := time.Now()
	repeat(p, request(http.MethodGet, "/_security/_authenticate", "Bearer "+bearer), end, func(err error) bool {
		o.mu.Lock()
		defer o.mu.Unlock()
		if o.gap = max(o.gap, time.Since(accepted)); err == nil {
			accepted = time.Now()
		} else {
			o.failed++
		}
		return true
	})
}

// repeat sends a request to a node and reports each result, until the end or until more returns false.
func repeat(p *process, request []byte, end time.Time, more func(error) bool) {
	conn, err := dial(p.url)
	if err != nil {
		more(err)
		return
	}
	defer conn.Close()
	for time.Now().Before(end) && more(conn.do(request)) {
		time.Sleep(time.Millisecond)
	}
}
