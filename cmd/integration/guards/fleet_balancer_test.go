//go:build unix

package guards_test

import (
	"io"
	"net"
	"sync"
	"testing"

	"jeton/internal/testing/testkit"
)

// balancer is a TCP load balancer. It lets a story replace a guard, and count and close a proxy's connections.
type balancer struct {
	mu       sync.Mutex
	target   string
	accepted []net.Conn
}

func newBalancer(t *testing.T, address string) *balancer {
	b, listener := new(balancer), testkit.Listen(t, address)
	t.Cleanup(b.closeConnections)
	go func() {
		for {
			caller, err := listener.Accept()
			if err != nil {
				return
			}
			b.mu.Lock()
			b.accepted = append(b.accepted, caller)
			go relay(caller, b.target)
			b.mu.Unlock()
		}
	}()
	return b
}

func relay(caller net.Conn, target string) {
	defer caller.Close()
	guard, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	go func() {
		defer guard.Close()
		_, _ = io.Copy(guard, caller)
	}()
	_, _ = io.Copy(caller, guard)
}

// sendTo chooses the guard for new connections.
func (b *balancer) sendTo(target string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.target = target
}

// connections returns how many connections the balancer has ever accepted.
func (b *balancer) connections() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.accepted)
}

func (b *balancer) closeConnections() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, c := range b.accepted {
		_ = c.Close()
	}
}
