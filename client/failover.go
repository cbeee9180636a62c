package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync/atomic"
	"time"
)

const (
	// hedgeDelay is how long a node has a read to itself before the next one is asked too.
	hedgeDelay = 500 * time.Millisecond
	// recently is how long a response counts as proof that its node is ready for a change.
	recently       = time.Second
	connectTimeout = 10 * time.Second
)

// isRead reports whether a request may be at several nodes at the same time.
func isRead(req *http.Request) bool {
	return (req.Method == http.MethodGet || req.Method == http.MethodHead || req.Context().Value(readKey{}) != nil) && !isStream(req)
}

// readKey, in the context of a POST, makes it a read. Its value replaces hedgeDelay.
type readKey struct{}

// isStream reports whether the request's body can be read only once.
func isStream(req *http.Request) bool {
	return req.Body != nil && req.Body != http.NoBody && req.GetBody == nil
}

// isChange reports whether a request must not take effect twice.
func isChange(req *http.Request) bool {
	_, idempotent := req.Header["Idempotency-Key"]
	return req.Method != http.MethodGet && req.Method != http.MethodHead && !idempotent
}

// send sends the request as it is, with failover.
func (c *Client) send(req *http.Request) (*http.Response, error) {
	if !isRead(req) {
		if err := c.findReadyNode(req.Context()); err != nil {
			return nil, err
		}
	}
	return c.failover(req)
}

// findReadyNode keeps a change away from a frozen node, from which it could not be taken back.
// It fails only if no node responds: one that is not ready may be waiting for an election.
func (c *Client) findReadyNode(ctx context.Context) error {
	if heard := c.heard.Load(); len(c.nodes.all()) == 1 || heard != nil && time.Since(*heard) < recently {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	resp, err := c.failover(readinessProbe(frequent(ctx, nil)))
	if err == nil {
		_ = resp.Body.Close()
	}
	if responded := new(*Error); errors.As(err, responded) {
		return nil
	}
	return err
}

func readinessProbe(ctx context.Context) *http.Request {
	return (&http.Request{Method: http.MethodHead, URL: &url.URL{Path: "/readyz"}, Header: http.Header{}}).WithContext(ctx)
}

// attempt is the result of sending a request to one node.
type attempt struct {
	node   *url.URL
	number int // among the attempts of its request
	resp   *http.Response
	err    error
	next   bool // the node did not decide, and another one may be asked
}

// failover asks the nodes in turn until one decides.
func (c *Client) failover(req *http.Request) (*http.Response, error) {
	if err := req.Context().Err(); err != nil {
		return nil, &url.Error{Op: req.Method, URL: c.URL(), Err: err}
	}
	r := c.newRace(req)
	defer r.finish()
	var (
		failures unavailableError
		givenUp  <-chan struct{} // other attempts fail by themselves, and say whether they were sent
	)
	if r.frequent {
		givenUp = req.Context().Done()
	}
	for hedge := r.start(false); len(failures) < len(r.attempts) || r.undecided && len(r.untried) > 0 && hedge != nil; {
		select {
		case <-hedge:
			hedge = r.hedge()
		case <-givenUp:
			c.heard.Store(nil)
			failures = append(failures, &url.Error{Op: req.Method, URL: c.URL(), Err: req.Context().Err()})
			return nil, &failures
		case a := <-r.results:
			c.remember(a, len(r.attempts) > 1)
			switch {
			case a.err == nil:
				a.resp.Body, r.attempts[a.number] = &cancelingBody{a.resp.Body, r.attempts[a.number]}, nil
				return a.resp, nil
			case !a.next:
				return nil, a.err
			}
			if failures = append(failures, a.err); req.Context().Err() == nil {
				responded := headerOf(nil, a.err) != nil
				r.undecided = r.undecided || responded && !isShed(a.err)
				hedge = r.start(responded)
			}
		}
	}
	return nil, &failures
}

// remember prefers a node that has responded to one that has not. A request that has needed only its first node
// changes no preference, because a Guard may have moved to another node meanwhile.
func (c *Client) remember(a attempt, failedOver bool) {
	if responded := new(*Error); a.err != nil && !errors.As(a.err, responded) {
		c.heard.Store(nil)
		return
	}
	if failedOver {
		c.current.Store(a.node)
	}
	if now := time.Now(); a.next {
		c.heard.Store(nil)
	} else {
		c.heard.Store(&now)
	}
}

// try sends the request to one node.
func (c *Client) try(ctx context.Context, node *url.URL, req *http.Request) attempt {
	// A request counts as sent unless the transport reports that it found no connection.
	var dialed, connected atomic.Bool
	if !isRead(req) {
		ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
			GetConn: func(string) { dialed.Store(true) },
			GotConn: func(httptrace.GotConnInfo) { connected.Store(true) },
		})
	}
	out, err := addressed(ctx, req, node)
	if err != nil {
		return attempt{node: node, err: err}
	}
	resp, err := c.transport.RoundTrip(out)
	if err != nil {
		if redundant := (*url.Error)(nil); errors.As(err, &redundant) {
			err = redundant.Err
		}
		err = &url.Error{Op: req.Method, URL: node.String(), Err: err}
		sent := connected.Load() || !dialed.Load()
		if sent && isChange(req) {
			return attempt{node: node, err: unknownError{err}}
		}
		return attempt{node: node, err: err, next: !sent || !isStream(req)}
	}
	c.noteRoot(resp.TLS)
	reportPending(ctx, resp.Header)
	if resp.StatusCode/100 == 2 {
		return attempt{node: node, resp: resp}
	}
	refusal := readError(resp, isChange(req))
	return attempt{node: node, err: refusal, next: errors.Is(refusal, ErrUnavailable) && !isStream(req)}
}

// addressed returns a copy of the request for one node.
func addressed(ctx context.Context, req *http.Request, node *url.URL) (out *http.Request, err error) {
	target := *node
	target.Path, target.RawPath, target.RawQuery = node.Path+req.URL.Path, node.EscapedPath()+req.URL.EscapedPath(), req.URL.RawQuery
	out = req.WithContext(ctx)
	out.URL, out.Host = &target, ""
	switch {
	case isStream(req):
		out.Body = io.NopCloser(req.Body) // the next node needs it if this one is unreachable
	case req.GetBody != nil:
		out.Body, err = req.GetBody()
	}
	return out, err
}

// cancelingBody releases the context of its request when it is closed.
type cancelingBody struct {
	io.ReadCloser
	cancel context.CancelFunc
}

func (b *cancelingBody) Close() error {
	defer b.cancel()
	return b.ReadCloser.Close()
}
