// Package testkit has what the tests of several packages share.
package testkit

import (
	"bytes"
	"context"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// Long skips the test under `go test -short`. `make check` runs every test of the main module,
// and then the short ones again with the race detector, under which a cluster of whole nodes
// needs several times the processor.
func Long(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("takes long: go test -short leaves it out")
	}
}

// Eventually waits until the condition is true, and fails the test if that takes longer than
// limit.
func Eventually(t testing.TB, limit time.Duration, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(limit); !holds(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited %s for %s", limit, what)
		}
	}
}

// Within returns a context that ends after d.
func Within(t testing.TB, d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	t.Cleanup(cancel)
	return ctx
}

// WantError fails the test unless the error's text contains all parts.
func WantError(t testing.TB, err error, parts ...string) {
	t.Helper()
	if err == nil {
		t.Fatal("no error")
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("error %q does not say %q", err, part)
		}
	}
}

// FreeAddress returns an address of 127.0.0.1 that is the test's own until it ends, also among
// tests of other packages that run at the same time. It is outside the range from which the
// system chooses ports for connections, so a node can keep it over restarts. A process takes the
// ports in turn, because a service's url must stay unique after the subtest that chose it has ended.
func FreeAddress(t testing.TB) string {
	t.Helper()
	const first, ports = 10_000, 11_000
	at := func(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
	for range 1000 {
		port := first + (portOffset+int(portsTried.Add(1)))%ports
		// Listening at a second port reserves the first one while nobody listens there.
		reservation, err := net.Listen("tcp", at(port+ports))
		if err != nil {
			continue
		}
		if l, err := net.Listen("tcp", at(port)); err == nil {
			l.Close()
			t.Cleanup(func() { reservation.Close() })
			return at(port)
		}
		reservation.Close()
	}
	t.Fatal("no port is free")
	return ""
}

// Each process begins at a different port.
var (
	portOffset = rand.IntN(1 << 16)
	portsTried atomic.Int32
)

// Log is a buffer that can be read while others write to it.
type Log struct {
	mu   sync.Mutex
	text bytes.Buffer
}

// Write implements io.Writer.
func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// Count returns how often the text occurs.
func (l *Log) Count(text string) int { return strings.Count(l.String(), text) }
