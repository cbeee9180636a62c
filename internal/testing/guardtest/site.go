// Package guardtest calls a service behind a guard, for tests.
package guardtest

import (
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// Service responds with the request's headers. Below the path /stream it then hangs until over is closed,
// without looking at its context.
func Service(over <-chan struct{}) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = r.Header.Write(w)
		if strings.HasSuffix(r.URL.Path, "/stream") {
			_ = http.NewResponseController(w).Flush()
			<-over
		}
	})
}

// Site is a Service behind a guard.
type Site struct {
	T   *testing.T
	URL string
}

// clients has the client of each test, by its *testing.T, so that requests reuse connections.
var clients sync.Map

func (g Site) client() *http.Client {
	c, found := clients.Load(g.T)
	if !found {
		if c, found = clients.LoadOrStore(g.T, testkit.Client(g.T)); !found {
			g.T.Cleanup(func() { clients.Delete(g.T) })
		}
	}
	return c.(*http.Client)
}

// Send returns the response to a request.
func (g Site) Send(method, path string, options ...nodetest.Option) *http.Response {
	g.T.Helper()
	r, err := http.NewRequest(method, g.URL+path, nil)
	if err != nil {
		g.T.Fatal(err)
	}
	for _, option := range options {
		option(r)
	}
	response, err := g.client().Do(r)
	if err != nil {
		g.T.Fatal(err)
	}
	return response
}

// Call returns the status of a request.
func (g Site) Call(method, path string, options ...nodetest.Option) int {
	g.T.Helper()
	response := g.Send(method, path, options...)
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, response.Body)
	return response.StatusCode
}

// Stream is a response in progress. The channel gets the error with which it ends.
type Stream chan error

// Stream opens the path /stream below another one.
func (g Site) Stream(method, below string, options ...nodetest.Option) Stream {
	g.T.Helper()
	open, status := g.TryStream(method, below, options...)
	if open == nil {
		g.T.Fatalf("the stream begins with status %d", status)
	}
	return open
}

// TryStream returns nil if the request is refused.
func (g Site) TryStream(method, below string, options ...nodetest.Option) (Stream, int) {
	g.T.Helper()
	response := g.Send(method, below+"/stream", options...)
	if response.StatusCode != http.StatusOK {
		response.Body.Close()
		return nil, response.StatusCode
	}
	ended := make(Stream, 1)
	go func() {
		defer response.Body.Close()
		_, err := io.Copy(io.Discard, response.Body)
		ended <- err
	}()
	return ended, http.StatusOK
}

// IsAborted waits for the stream to break off.
func (s Stream) IsAborted(t *testing.T) {
	t.Helper()
	select {
	case err := <-s:
		if err == nil {
			t.Error("the stream has ended like a complete response")
		}
	case <-time.After(nodetest.Patience):
		t.Error("the stream is still open")
	}
}

// SeveralRechecks is time enough for a guard to close a stream by mistake.
const SeveralRechecks = time.Second

// StaysOpen fails if the stream ends within d.
func (s Stream) StaysOpen(t *testing.T, d time.Duration) {
	t.Helper()
	select {
	case err := <-s:
		t.Errorf("the stream has ended with %v", err)
	case <-time.After(d):
	}
}
