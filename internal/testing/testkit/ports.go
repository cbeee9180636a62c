package testkit

import (
	"math/rand/v2"
	"net"
	"runtime"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"
)

// Tests use portCount ports from firstPort, and reserve them with as many ports after those.
// Browsers refuse the port 10080, and Linux chooses ports from 32768.
const firstPort, portCount = 10_100, 11_000

// Each process begins at a different port.
var (
	portOffset = rand.IntN(1 << 16)
	portsTried atomic.Int64
)

// FreeAddress returns an address of 127.0.0.1 with a port from FreePorts.
func FreeAddress(tb testing.TB) string {
	tb.Helper()
	return loopback(FreePorts(tb, 1))
}

// FreePorts returns the first of n consecutive ports that are the test's own until it ends, also among
// tests of other packages that run at the same time. They are outside the range from which the
// system chooses ports, so a node can keep them over restarts. A process takes the
// ports in turn, because a service's url must stay unique after the subtest that chose it has ended.
func FreePorts(tb testing.TB, n int) int {
	tb.Helper()
	for range 1000 {
		first := firstPort + (portOffset+int(portsTried.Add(int64(n)))-n)%portCount
		free := first+n <= firstPort+portCount
		for port := first; free && port < first+n; port++ {
			free = reservePort(tb, port)
		}
		if free {
			return first
		}
	}
	tb.Fatal("no port is free")
	return 0
}

// reservePort reports whether the port is now the test's own.
func reservePort(tb testing.TB, port int) bool {
	tb.Helper()
	// Listening at a second port reserves the first one while nobody listens there.
	reservation, err := Machine(tb).Listen(loopback(port + portCount))
	if err != nil {
		return false
	}
	tb.Cleanup(func() { _ = reservation.Close() })

	// A child that is forked during the probe would keep the port until it runs its program.
	// On macOS, Listen takes this lock itself.
	if runtime.GOOS == "linux" {
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
	}
	probe, err := Machine(tb).Listen(loopback(port))
	return err == nil && probe.Close() == nil
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
