package client

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"sync"
	"time"
)

// A client whose requests are slow must not answer with more requests and more handshakes, or a short pause of the
// nodes becomes a lasting overload. docs/internals/guard-protocol.md#queues-and-pacing has the rules.

const (
	// lateHeader marks the responses of a node that is behind with its work.
	lateHeader = "X-Jeton-Late"
	// overloadedHeader marks the 503 of a node that has shed the request, but has no other trouble.
	overloadedHeader = "X-Jeton-Overloaded"

	// maxLinger bounds a frequent read that nobody waits for. Canceling the read would close its connection.
	maxLinger = 10 * time.Second
)

// frequentKey marks a read that many clients send all the time, such as a check.
type frequentKey struct{}

// frequent returns the context for such a read. Its copies have a budget, and its attempts linger. The read is a
// check if t is not nil.
func frequent(ctx context.Context, t *turn) context.Context {
	return context.WithValue(ctx, frequentKey{}, t)
}

func frequencyOf(req *http.Request) (t *turn, isFrequent bool) {
	t, isFrequent = req.Context().Value(frequentKey{}).(*turn)
	return t, isFrequent
}

// headerOf returns the headers of a node's response, whatever its status. It returns nil if no node has responded.
func headerOf(resp *http.Response, err error) http.Header {
	if resp != nil {
		return resp.Header
	}
	if e := new(Error); errors.As(err, &e) && e.Response != nil {
		return e.Response.Header
	}
	return nil
}

func isShed(err error) bool { return headerOf(nil, err)[overloadedHeader] != nil }

// isPrompt reports whether a node has just responded to a request, and is keeping up with its work. A response is
// also slow if the client's own machine is overloaded.
func isPrompt(resp *http.Response, err error, sent time.Time) bool {
	h := headerOf(resp, err)
	return h != nil && h[lateHeader] == nil && h[overloadedHeader] == nil && time.Since(sent) < farthest
}

// copyBudget limits the copies of frequent reads, which go to further nodes while the first node is slow. A node has
// one copy at a time, unless it has just responded promptly. So reads leave a node that hangs, but do not multiply
// when all nodes are slow. The zero value is ready for use.
type copyBudget struct {
	mu       sync.Mutex
	inFlight map[*url.URL]int       // by node
	prompt   map[*url.URL]time.Time // when a node last responded promptly
}

// take reports whether a node may get a copy now. If so, the caller must call done.
func (b *copyBudget) take(node *url.URL) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.inFlight[node] > 0 && time.Since(b.prompt[node]) > hedgeDelay {
		return false
	}
	if b.inFlight == nil {
		b.inFlight, b.prompt = map[*url.URL]int{}, map[*url.URL]time.Time{}
	}
	b.inFlight[node]++
	return true
}

func (b *copyBudget) done(node *url.URL, prompt bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.inFlight[node]--; prompt {
		b.prompt[node] = time.Now()
	}
}
