//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"os/exec"
	"strings"
	"syscall"
	"time"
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

// sent returns how many bytes the process has sent over each open connection. It needs ss, which
// is a part of iproute2.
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
// because unused ones are closed meanwhile. It returns NaN if ss has reported nothing.
func sentSince(pid int, before map[string]float64) (bytes float64) {
	after := sent(pid)
	if *nodes > 1 && min(len(before), len(after)) == 0 {
		return math.NaN()
	}
	for connection, n := range after {
		bytes += n - before[connection]
	}
	return bytes
}

// stateAims are in seconds and MiB, by number of tokens.
var stateAims = map[int]struct{ start, memory float64 }{100_000: {2, 80}, 1_000_000: {5, 450}}

// measureFill creates the cluster's tokens in one account, and returns their bearer values.
func measureFill(c *cluster) (tokens []string, err error) {
	printUsageHeader()
	_, _ = c.watch("without tokens", func() error { return nil })
	_, err = c.watch(fmt.Sprintf("create %d tokens", *fill), func() (err error) {
		tokens, err = c.newTokens(*fill, func(int) string { return tokenPath })
		return err
	})
	return tokens, err
}

// measureState prints what the tokens cost: the time until all nodes are ready again after a stop,
// the time to list them, and memory.
func measureState(c *cluster) error {
	var started usage
	for _, s := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} { // the second one shortens the log
		fmt.Printf("%-34s %9.2f\n", fmt.Sprintf("stop all nodes (%s)", s), c.stop(s).Seconds())
		err := c.launch()
		if err == nil {
			started, err = c.watch("start them, until all are ready", c.waitReady)
		}
		if err != nil {
			return err
		}
	}
	// After a start, a node has the least free memory in which a spike could hide.
	listed, err := c.list()
	if err != nil {
		return err
	}
	if aim, ok := stateAims[*fill]; ok {
		atMost(aim.start, started.took.Seconds(), "%d tokens: seconds to start after an orderly stop", *fill)
		atMost(aim.memory, float64(c.peakMemory), "%d tokens: peak MiB of memory to create, start and list", *fill)
		atMost(0.2, listed.took.Seconds()*100_000/float64(*fill), "%d tokens: seconds to list 100000", *fill)
		atMost(5, float64(listed.grown), "  MiB of additional memory meanwhile")
	}
	return nil
}

// list lists the account's tokens, and checks that none is missing.
func (c *cluster) list() (usage, error) {
	url := c.nodes[0].url
	if _, err := c.do(http.MethodGet, url+untilGreen, ""); err != nil { // the first use of the password is slow
		return usage{}, err
	}
	var body []byte
	listed, err := c.watch("list the tokens", func() (err error) {
		body, err = c.do(http.MethodGet, url+strings.TrimSuffix(tokenPath, "/token/"), "")
		return err
	})
	if err != nil {
		return listed, err
	}
	var answer struct{ Tokens map[string]struct{} }
	if err = json.Unmarshal(body, &answer); err == nil && len(answer.Tokens) != *fill {
		err = fmt.Errorf("%d tokens were created, but %d are listed after the restarts", *fill, len(answer.Tokens))
	}
	return listed, err
}
