package client

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"
)

// A client whose requests are slow must not answer with more requests and more handshakes, or a short pause of the
// nodes becomes a lasting overload. docs/operate/overload.md has the rules.

const (
	// lateHeader marks the responses of a node that is behind with its work.
	lateHeader = "X-Jeton-Late"
	// overloadedHeader marks the 503 of a node that has shed the request, but has no other trouble.
	overloadedHeader = "X-Jeton-Overloaded"

	// maxLinger bounds a frequent read that nobody waits for. Canceling the read would close its connection.
	maxLinger = 15 * time.Second
	// copyEvery separates the copies for a node that has not responded promptly to the previous copy.
	copyEvery = time.Second
)

// frequentKey marks a read that many clients send all the time, such as a check.
type frequentKey struct{}

// frequent returns the context for such a read. Its copies have a budget, and its attempts linger.
func frequent(ctx context.Context) context.Context {
	return context.WithValue(ctx, frequentKey{}, true)
}

func isFrequent(req *http.Request) bool { return req.Context().Value(frequentKey{}) != nil }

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

// isPrompt reports whether a node has responded, and is keeping up with its work.
func isPrompt(resp *http.Response, err error) bool {
	h := headerOf(resp, err)
	return h != nil && h[lateHeader] == nil && h[overloadedHeader] == nil
}

// copyBudget limits the copies of frequent reads, which go to further nodes while the first node is slow. A node
// gets one copy a second until it responds promptly. So reads leave a node that hangs, but do not multiply when
// all nodes are slow. The zero value is ready for use.
type copyBudget struct {
	mu               sync.Mutex
	copied, answered map[int]time.Time // by node
}

// take reports whether a node may get a copy now.
func (b *copyBudget) take(node int, now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if now.Sub(b.copied[node]) < copyEvery && now.Sub(b.answered[node]) > hedgeDelay {
		return false
	}
	if b.copied == nil {
		b.copied, b.answered = map[int]time.Time{}, map[int]time.Time{}
	}
	b.copied[node] = now
	return true
}

// answer records a node's prompt response to a copy.
func (b *copyBudget) answer(node int, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.answered[node] = now
}
