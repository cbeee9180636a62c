//go:build unix

package node_test

import (
	"bytes"
	"fmt"
	"net/http"
	"runtime"
	"sync"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/node/nodetest"
)

// BenchmarkAuthenticateBesideEmptyEcho alternates the two on the same cores, so the ratio of
// their rates holds on a busy machine too. CPU time and allocations are what a request costs
// above the empty handler: the client's part is the same, and allocates nothing.
func BenchmarkAuthenticateBesideEmptyEcho(b *testing.B) {
	c := nodetest.StartWith(b, 1, quiet) // others would use the CPU
	token, file := createTokens(b, c, 1)[0], addFileToken(b, c, c.Nodes[0])
	password := func(r *http.Request) { r.SetBasicAuth("elastic", c.Password) }
	empty := startEmptyEcho(b)
	for _, as := range []struct {
		name, path string
		credential func(*http.Request)
	}{
		{"token", story.WhoAmI, nodetest.Bearer(token)},
		{"file-token", story.WhoAmI, nodetest.Bearer(file)},
		{"password", story.WhoAmI, password},
		{"gateway", "/_jeton/auth?account=elastic/fleet-server", nodetest.Bearer(token)},
	} {
		for _, clients := range []int{1, 16, 64} {
			b.Run(fmt.Sprintf("%s/clients=%d", as.name, clients), func(b *testing.B) {
				limit := usage{connections: dialAll(b, clients, empty), request: wire(b, empty+story.WhoAmI, as.credential)}
				jeton := usage{connections: dialAll(b, clients, c.Nodes[0].URL()), request: wire(b, c.Nodes[0].URL()+as.path, as.credential)}
				const turn = 2000
				b.ResetTimer()
				for left := b.N; left > 0; left -= turn {
					limit.spend(b, min(left, turn))
					jeton.spend(b, min(left, turn))
				}
				b.StopTimer()
				each := func(total float64) float64 { return total / float64(b.N) }
				b.ReportMetric(0, "ns/op")
				b.ReportMetric(limit.took.Seconds()/jeton.took.Seconds(), "of-empty")
				b.ReportMetric(each(float64((jeton.cpu - limit.cpu).Microseconds())), "µs-above")
				b.ReportMetric(each(float64(jeton.allocations)-float64(limit.allocations)), "allocs-above")
				b.ReportMetric(each(float64(limit.cpu.Microseconds())), "µs-empty")
			})
		}
	}
}

// usage is what a server's requests have taken, with their clients.
type usage struct {
	connections []connection
	request     []byte
	took, cpu   time.Duration
	allocations uint64
}

// spend sends that many requests.
func (u *usage) spend(b *testing.B, requests int) {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	start, cpu := time.Now(), cpuTime(b)
	var running sync.WaitGroup
	for i, conn := range u.connections {
		running.Go(func() {
			for n := i; n < requests; n += len(u.connections) {
				if err := conn.send(u.request); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	running.Wait()
	u.took += time.Since(start)
	u.cpu += cpuTime(b) - cpu
	runtime.ReadMemStats(&after)
	u.allocations += after.Mallocs - before.Mallocs
}

// cpuTime is what this process has used.
func cpuTime(b *testing.B) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func dialAll(b *testing.B, clients int, url string) []connection {
	b.Helper()
	connections := make([]connection, clients)
	for i := range connections {
		connections[i] = dial(b, url)
	}
	return connections
}

// wire is a request as it is sent.
func wire(b *testing.B, url string, change func(*http.Request)) []byte {
	b.Helper()
	var text bytes.Buffer
	if err := request(b, http.MethodGet, url, change).Write(&text); err != nil {
		b.Fatal(err)
	}
	return text.Bytes()
}
