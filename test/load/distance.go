//go:build linux

package main

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"
)

// measureDistance prints how long the changes of a lone client take if the nodes are far apart. It
// starts another cluster, whose nodes reach each other through proxies, and then measures two regions.
func measureDistance(dir string) error {
	if *nodes < 3 {
		return nil // no majority would be near
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	c := newCluster(dir, *nodes)
	defer c.stop(syscall.SIGKILL)
	r := &regions{cluster: c, within: newLink(0), between: newLink(0)}
	for _, p := range c.nodes {
		l, err := startProxy(p.transport, r.linkTo(p))
		if err != nil {
			return err
		}
		defer l.Close()
		p.args = append(p.args, "-E", "transport.publish_port="+port(l.Addr().String()))
		for _, other := range c.nodes {
			seeds := slices.IndexFunc(other.args, func(arg string) bool { return strings.HasPrefix(arg, "discovery.seed_hosts=") })
			other.args[seeds] = strings.Replace(other.args[seeds], p.transport, l.Addr().String(), 1)
		}
	}
	if err := c.start(); err != nil {
		return err
	}
	leader, follower, err := c.roles()
	if err != nil {
		return err
	}
	if _, err := c.do(http.MethodGet, leader.url+untilGreen, ""); err != nil {
		return err
	}
	if err := c.newUser(); err != nil {
		return err
	}
	farthest := c.nodes[slices.IndexFunc(c.nodes, func(p *process) bool { return p != leader && p != follower })]
	r.distantPID = farthest.cmd.Process.Pid
	r.distant.Store(farthest)
	const columns = "%-34v %12v %12v %18v %22v\n"
	fmt.Printf("\n"+columns, "round trip; median ms of a lone", "create", "revocation", "create, follower", "revocation, follower")
	for _, rtt := range []struct{ near, far time.Duration }{
		{0, 0}, {10 * time.Millisecond, 10 * time.Millisecond}, {50 * time.Millisecond, 50 * time.Millisecond}, {0, regionsApart},
	} {
		r.within.rtt.Store(int64(rtt.near))
		r.between.rtt.Store(int64(rtt.far))
		line := []any{fmt.Sprintf("%v, but %v to one node", rtt.near, rtt.far)}
		if rtt.near == rtt.far {
			line[0] = rtt.near
		}
		for _, dial := range []func() (client, error){creates(leader.url), revocations(leader.url), creates(follower.url), revocations(follower.url)} {
			median, err := loneMedian(dial, rtt.far)
			if err != nil {
				return err
			}
			line = append(line, fmt.Sprintf("%.1f", median))
		}
		fmt.Printf(columns, line...)
	}
	return r.measure(leader, follower)
}

// loneMedian returns the median time of a request, in milliseconds. It pauses before each, so that
// the previous one has reached all nodes.
func loneMedian(dial func() (client, error), pause time.Duration) (float64, error) {
	c, err := dial()
	if err != nil {
		return 0, err
	}
	defer c.close()
	took := make([]time.Duration, 21)
	for i := range took {
		time.Sleep(pause)
		began := time.Now()
		if err := c.do(); err != nil {
			return 0, err
		}
		took[i] = time.Since(began)
	}
	return percentile(took, 50), nil
}
