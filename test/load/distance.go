//go:build linux

package main

import (
	"bytes"
	"fmt"
	"net"
	"net/http"
	"os"
	"slices"
	"sync/atomic"
	"syscall"
	"time"
)

// measureDistance prints how long the changes of a lone client take if the nodes are far apart. It
// starts another cluster, whose nodes reach each other through proxies.
func measureDistance(dir string) error {
	if *nodes < 3 {
		return nil // no majority would be near
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	c, proxies := newCluster(dir, *nodes), map[*process]*proxy{}
	defer c.stop(syscall.SIGKILL)
	for _, p := range c.nodes {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		defer l.Close()
		proxies[p] = &proxy{target: p.transport}
		go proxies[p].serve(l)
		p.args = append(p.args, "-E", "transport.publish_port="+port(l.Addr().String()))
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
	const columns = "%-34v %12v %12v %18v %22v\n"
	fmt.Printf("\n"+columns, "round trip; median ms of a lone", "create", "revocation", "create, follower", "revocation, follower")
	for _, rtt := range []struct{ near, far time.Duration }{
		{0, 0}, {10 * time.Millisecond, 10 * time.Millisecond}, {50 * time.Millisecond, 50 * time.Millisecond}, {0, 50 * time.Millisecond},
	} {
		for _, proxy := range proxies {
			proxy.rtt.Store(int64(rtt.near))
		}
		proxies[farthest].rtt.Store(int64(rtt.far))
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
	return nil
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

// proxy forwards TCP connections with a delay. Unlike netem, it needs no privileges.
type proxy struct {
	target string
	rtt    atomic.Int64 // in nanoseconds; half of it for each direction
}

func (p *proxy) serve(l net.Listener) {
	for {
		in, err := l.Accept()
		if err != nil {
			return
		}
		out, err := net.Dial("tcp", p.target)
		if err != nil {
			_ = in.Close()
			continue
		}
		go p.forward(in, out)
		go p.forward(out, in)
	}
}

func (p *proxy) forward(from, to net.Conn) {
	type packet struct {
		data []byte
		due  time.Time
	}
	inFlight := make(chan packet, 1024)
	defer close(inFlight)
	go func() {
		defer to.Close()
		for next := range inFlight {
			time.Sleep(time.Until(next.due))
			_, _ = to.Write(next.data) // the other direction notices a broken connection
		}
	}()
	for buffer := make([]byte, 32<<10); ; {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		inFlight <- packet{bytes.Clone(buffer[:n]), time.Now().Add(time.Duration(p.rtt.Load() / 2))}
	}
}
