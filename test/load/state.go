//go:build linux

package main

import (
	"fmt"
	"math"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// measureIdle prints what a cluster costs while nobody uses it.
func measureIdle(c *cluster, etcd *processes) error {
	leader, _, err := c.roles()
	if err != nil {
		return err
	}
	subjects := []*subject{{name: "Jeton", pids: []int{leader.cmd.Process.Pid}}}
	for _, pid := range c.pids() {
		if pid != leader.cmd.Process.Pid {
			subjects[0].pids = append(subjects[0].pids, pid)
		}
	}
	if etcd != nil {
		subjects = append(subjects, &subject{name: "etcd", pids: etcd.pids})
	}
	c.client.CloseIdleConnections()
	time.Sleep(5 * time.Second) // the last requests leave some work
	fmt.Printf("\n%-34s %9s   %s\n", "without requests", "kB/s sent", "CPU % of each node; the leader first")
	for _, s := range subjects {
		bytes, used := sent(s.pids[0]), make([]time.Duration, len(s.pids))
		for i, pid := range s.pids {
			used[i] = processorTime([]int{pid})
		}
		time.Sleep(*idle)
		traffic, busiest := sentSince(s.pids[0], bytes)/1000/idle.Seconds(), 0.0
		fmt.Printf("%-34s %9.1f  ", s.name, traffic)
		for i, pid := range s.pids {
			percent := 100 * (processorTime([]int{pid}) - used[i]).Seconds() / idle.Seconds()
			busiest = max(busiest, percent)
			fmt.Printf(" %5.2f", percent)
		}
		fmt.Println()
		if s == subjects[0] {
			atMost(1, busiest, "idle: %% of a core at the busiest node")
			atMost(10, traffic, "idle: kB/s sent by the leader")
		}
	}
	return nil
}

// sent returns how many bytes the process has sent over each open connection, or nil without ss,
// which is a part of iproute2.
func sent(pid int) map[string]float64 {
	sockets, err := exec.Command("ss", "-tinpOH").Output()
	if err != nil {
		return nil
	}
	bytes := map[string]float64{}
	for socket := range strings.Lines(string(sockets)) {
		if _, after, ok := strings.Cut(socket, "bytes_sent:"); ok && strings.Contains(socket, fmt.Sprintf("pid=%d,", pid)) {
			n, addresses := 0.0, strings.Fields(socket)[3:5]
			_, _ = fmt.Sscan(after, &n)
			bytes[strings.Join(addresses, " ")] = n
		}
	}
	return bytes
}

// sentSince returns how many bytes the process has sent since before. It compares each connection,
// because unused ones are closed meanwhile.
func sentSince(pid int, before map[string]float64) (bytes float64) {
	if before == nil {
		return math.NaN()
	}
	for connection, n := range sent(pid) {
		bytes += n - before[connection]
	}
	return bytes
}

// stateAims are in seconds and MiB, by number of tokens.
var stateAims = map[int]struct{ start, memory float64 }{100_000: {2, 80}, 1_000_000: {5, 450}}

// measureState creates many tokens in one account, and prints what they cost: memory, the time
// to list them, and the time until all nodes are ready again after a stop.
func measureState(c *cluster) error {
	fmt.Printf("\n%-34s %9s   %s\n", "", "seconds", "MiB of memory, each node")
	c.report("without tokens", 0)
	began := time.Now()
	if err := c.fill(*fill); err != nil {
		return err
	}
	c.report(fmt.Sprintf("create %d tokens", *fill), time.Since(began))
	var started time.Duration
	for _, s := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} { // the second one shortens the log
		c.report(fmt.Sprintf("stop all nodes (%s)", s), c.stop(s))
		ready, err := c.start()
		if err != nil {
			return err
		}
		c.report("start them, until all are ready", ready)
		started = ready
	}
	// After a start, a node has the least free memory in which a spike could hide.
	listed, grown, err := c.list()
	if err != nil {
		return err
	}
	if aim, ok := stateAims[*fill]; ok {
		atMost(aim.start, started.Seconds(), "%d tokens: seconds to start after an orderly stop", *fill)
		atMost(aim.memory, float64(c.mostMemory), "%d tokens: MiB of memory", *fill)
		atMost(0.2, listed.Seconds()*100_000/float64(*fill), "%d tokens: seconds to list 100000", *fill)
		atMost(5, float64(grown), "  MiB of additional memory meanwhile")
	}
	return nil
}

// list lists the account's tokens. It returns how long that took, and by how many MiB the node's
// memory grew at most.
func (c *cluster) list() (took time.Duration, grown int, err error) {
	p := c.nodes[0]
	if _, err := c.do(http.MethodGet, p.url+untilGreen, ""); err != nil { // the first use of the password is slow
		return 0, 0, err
	}
	before, began := p.memory(), time.Now()
	peak, err := p.peakMemory(func() error {
		_, err := c.do(http.MethodGet, p.url+strings.TrimSuffix(tokenPath, "/token/"), "")
		return err
	})
	took = time.Since(began)
	c.report("list the tokens", took)
	return took, max(0, peak-before), err
}

// fill creates service tokens, through all nodes alike.
func (c *cluster) fill(tokens int) error {
	var (
		next    atomic.Int64
		working sync.WaitGroup
		failed  atomic.Pointer[error]
	)
	for range 64 {
		working.Go(func() {
			for i := next.Add(1); i <= int64(tokens) && failed.Load() == nil; i = next.Add(1) {
				url := fmt.Sprintf("%s%stoken-%d", c.nodes[i%int64(len(c.nodes))].url, tokenPath, i)
				if _, err := c.do(http.MethodPost, url, ""); err != nil {
					failed.Store(&err)
				}
			}
		})
	}
	working.Wait()
	if err := failed.Load(); err != nil {
		return *err
	}
	return nil
}

// measureFailover kills the leader several times, and stops it as if its machine had vanished. It
// prints how long the others create no token, and for how long one of them accepts none.
func measureFailover(c *cluster, bearer string) error {
	if len(c.nodes) < 3 {
		return nil // no majority would be left
	}
	fmt.Printf("\n%-34s %28s %28s\n", fmt.Sprintf("%d times each; ms", *kills), "next create: median, max", "longest gap between logins")
	for _, fault := range []struct {
		name   string
		signal syscall.Signal
		aim    float64 // seconds
	}{{"kill -9 of the leader", syscall.SIGKILL, 0.3}, {"kill -STOP of the leader", syscall.SIGSTOP, 1.5}} {
		var took, gaps []time.Duration
		for range *kills {
			create, gap, err := c.failover(bearer, fault.signal)
			if err != nil {
				return err
			}
			took, gaps = append(took, create), append(gaps, gap)
		}
		fmt.Printf("%-34s %22.0f %5.0f %28.0f\n", fault.name, percentile(took, 50), percentile(took, 100), percentile(gaps, 100))
		atMost(fault.aim, percentile(took, 50)/1000, "%s: seconds to the next create, median", fault.name)
		atMost(0.1, percentile(gaps, 100)/1000, "  longest gap between accepted logins, seconds")
	}
	return nil
}

// failover sends the leader the signal, and restarts it afterwards.
func (c *cluster) failover(bearer string, signal syscall.Signal) (create, gap time.Duration, err error) {
	leader, _, err := c.roles()
	if err != nil {
		return 0, 0, err
	}
	login := request(http.MethodGet, "/_security/_authenticate", "Bearer "+bearer)
	others := slices.DeleteFunc(slices.Clone(c.nodes), func(p *process) bool { return p == leader })
	var (
		over    atomic.Bool
		working sync.WaitGroup
		longest = make([]time.Duration, len(others))
		created = make(chan time.Time, len(others))
	)
	for i, p := range others {
		working.Go(func() {
			last := time.Now()
			untilOver(&over, p, func() []byte { return login }, func() {
				longest[i], last = max(longest[i], time.Since(last)), time.Now()
			})
			longest[i] = max(longest[i], time.Since(last))
		})
	}
	time.Sleep(500 * time.Millisecond)
	killed := time.Now()
	_ = leader.cmd.Process.Signal(signal)
	// Wait until it has ended or stopped, so that it cannot create one more token.
	_ = unix.Waitid(unix.P_PID, leader.cmd.Process.Pid, new(unix.Siginfo), unix.WEXITED|unix.WSTOPPED|unix.WNOWAIT, nil)
	for _, p := range others {
		working.Go(func() {
			untilOver(&over, p, func() []byte {
				return request(http.MethodPost, fmt.Sprintf("%sfailover-%d", tokenPath, numbers.Add(1)), asElastic)
			}, func() {
				select {
				case created <- time.Now():
				default:
				}
			})
		})
	}
	create = (<-created).Sub(killed)
	over.Store(true)
	working.Wait()
	_ = leader.cmd.Process.Kill()
	_ = leader.cmd.Wait()
	if _, err := c.start(); err != nil {
		return 0, 0, err
	}
	_, err = c.do(http.MethodGet, others[0].url+untilGreen, "")
	return create, slices.Max(longest), err
}

// untilOver sends requests to a node, and calls ok after each that succeeds.
func untilOver(over *atomic.Bool, p *process, next func() []byte, ok func()) {
	var conn *connection
	for !over.Load() {
		var err error
		if conn == nil {
			conn, err = dial(p.url)
		}
		if err == nil {
			err = conn.do(next())
		}
		if err == nil {
			ok()
		} else if conn != nil {
			_ = conn.Close()
			conn = nil
		}
		time.Sleep(time.Millisecond)
	}
}
