package goclient

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/client"
	"jeton/node/nodetest"
)

// BenchmarkProtect compares a protected handler that asks a real node with the same handler asking
// a server that does no work. Both speak TLS. They take turns, so that both meet the same noise.
// The aim is a ratio of 0.8 or more.
func BenchmarkProtect(b *testing.B) {
	jeton := must(client.New(config(nodetest.Start(b, 1))))
	must(jeton.PutAccount(b.Context(), client.Account{Name: "apps/ci"}))
	tokens := make([]string, 100)
	for i := range tokens {
		tokens[i] = must(jeton.CreateToken(b.Context(), "apps/ci", "", client.TokenOptions{})).Value.Reveal()
	}

	empty := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Remote-User", "apps/ci")
	}))
	defer empty.Close()
	ca := filepath.Join(b.TempDir(), "ca.crt")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: empty.Certificate().Raw}), 0o600); err != nil {
		b.Fatal(err)
	}

	var services [2]*httptest.Server
	for i, c := range []*client.Client{jeton, must(client.New(client.Config{URL: empty.URL, CAFile: ca}))} {
		services[i] = httptest.NewServer(c.Protect(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), "account=apps/*"))
		defer services[i].Close()
		services[i].Client().Transport.(*http.Transport).MaxIdleConnsPerHost = callers
		turn(b, services[i], tokens) // opens the connections
	}
	var spent [2]time.Duration
	for b.Loop() {
		for i, service := range services {
			spent[i] += turn(b, service, tokens)
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(b.N*turnRequests)/spent[0].Seconds(), "jeton-req/s")
	b.ReportMetric(float64(b.N*turnRequests)/spent[1].Seconds(), "empty-req/s")
	b.ReportMetric(spent[1].Seconds()/spent[0].Seconds(), "ratio")
}

const callers, turnRequests = 32, 2000

// turn returns how long the service takes for turnRequests requests.
func turn(b *testing.B, service *httptest.Server, tokens []string) time.Duration {
	var sent atomic.Int32
	var wg sync.WaitGroup
	start := time.Now()
	for range callers {
		wg.Go(func() {
			for n := int(sent.Add(1)); n <= turnRequests; n = int(sent.Add(1)) {
				req := must(http.NewRequest(http.MethodGet, service.URL, nil))
				req.Header.Set("Authorization", "Bearer "+tokens[n%len(tokens)])
				if resp := must(service.Client().Do(req)); resp.Body.Close() != nil || resp.StatusCode != http.StatusOK {
					b.Error(resp.Status)
					return
				}
			}
		})
	}
	wg.Wait()
	return time.Since(start)
}
