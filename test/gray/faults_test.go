//go:build linux

package gray

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"golang.org/x/sys/unix"

	"jeton/client"
	"jeton/internal/testing/testkit"
)

// A fault changes a node's machine, and returns at once.
type fault func(tr *traffic, n *node)

func fsyncTakes(d time.Duration) fault {
	return func(_ *traffic, n *node) { n.disk.delay.Store(int64(d)) }
}

func everywhere(f fault) fault {
	return func(tr *traffic, _ *node) {
		for _, n := range tr.nodes {
			f(tr, n)
		}
	}
}

func loses(percent int64) fault {
	return func(_ *traffic, n *node) { n.link.lossPercent.Store(percent) }
}

func roundTripTakes(d time.Duration) fault {
	return func(_ *traffic, n *node) { n.link.delay.Store(int64(d / 2)) }
}

// flaps takes the link down for two seconds in every four.
func flaps(tr *traffic, n *node) {
	tr.every(2*time.Second, func(i int) { n.link.lossPercent.Store([]int64{100, 0}[i%2]) })
	tr.running.Go(func() {
		<-tr.ctx.Done()
		n.link.lossPercent.Store(0) // the operations in flight must not meet a lasting partition
	})
}

// dropsJumboFrames makes an MTU black hole, and then stores a role that needs a full packet.
func dropsJumboFrames(tr *traffic, n *node) {
	n.link.maxSent.Store(8900)
	padding := make([]byte, 6000)
	_, _ = rand.Read(padding)
	role := client.Role{Name: "large", Other: map[string]json.RawMessage{"metadata": fmt.Appendf(nil, `{"padding":"%x"}`, padding)}}
	tr.running.Go(func() {
		if _, err := tr.direct[leader].PutRole(tr.ctx, role); errors.Is(err, client.ErrInvalid) {
			tr.t.Errorf("the large role is refused, so the fault has no effect: %v", err)
		}
	})
}

// losesDescriptors leaves the node its open files, but closing one does not let it open another.
func losesDescriptors(tr *traffic, n *node) {
	const standardStreams = 3
	must(tr.t, unix.Prlimit(n.Cmd.Process.Pid, unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: standardStreams, Max: standardStreams}, nil))
}

// collectsIdleClients opens 20 connections a second. Each sends one request and then stays open, as in a leaking pool.
func collectsIdleClients(tr *traffic, n *node) {
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: testkit.CertPool(testkit.ReadFile(tr.t, tr.caFile()))}}
	tr.every(50*time.Millisecond, func(int) {
		if conn, err := dialer.DialContext(tr.ctx, "tcp", n.HTTPAddress); err == nil {
			context.AfterFunc(tr.t.Context(), func() { _ = conn.Close() })
			_, _ = io.WriteString(conn, "GET /readyz HTTP/1.1\r\nHost: "+n.HTTPAddress+"\r\n\r\n") // the node may evict it
		}
	})
}
