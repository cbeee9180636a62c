package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
)

const (
	// exchangeTimeout bounds a request while the Guard has no lease to lose.
	exchangeTimeout = 3 * time.Second
	// retryPause follows when every node has failed.
	retryPause = 500 * time.Millisecond
)

// separate returns a transport that shares no connection, if it can. A session then stays at its node
// even behind a load balancer.
func separate(transport http.RoundTripper) http.RoundTripper {
	if t, ok := transport.(*http.Transport); ok {
		return t.Clone()
	}
	return transport
}

// borrow keeps a session with some node until ctx ends.
func (g *Guard) borrow(ctx context.Context) {
	c := g.checker.client
	defer (&http.Client{Transport: g.lender.transport}).CloseIdleConnections()
	var failures []error // since the last renewal
	for node := 0; ctx.Err() == nil; {
		s, err := g.openSession(ctx, node)
		if err == nil {
			err = g.keepLease(ctx, s)
			g.endSession(s, err == nil || ctx.Err() != nil)
			if s.answered {
				failures = nil
			}
		}
		if err == nil && s.renewed == 0 { // a proxy may send each request to a different node
			pause(ctx)
		}
		if err == nil || ctx.Err() != nil {
			continue // the service has changed, or the node is about to stop
		}
		node = (node + 1) % len(c.nodes)
		c.current.Store(int32(node))
		if failures = append(failures, err); len(failures) >= len(c.nodes) {
			g.setUnready(errors.Join(failures...))
			failures = nil
			pause(ctx)
		}
	}
}

func pause(ctx context.Context) {
	select {
	case <-time.After(retryPause):
	case <-ctx.Done():
	}
}

func (g *Guard) setUnready(err error) {
	g.mu.Lock()
	before := g.status.Err
	g.status.Err = err
	g.mu.Unlock()
	if before == nil || before.Error() != err.Error() {
		g.options.Logger.Error("this guard has no session at any node, so it needs a node for every request, and closes those that stay open", "error", err)
	}
}

func (g *Guard) openSession(ctx context.Context, node int) (*session, error) {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	r, err := g.exchange(ctx, node, leaseRequest{Name: g.options.Name, Level: guardLevel})
	if e := new(Error); errors.As(err, &e) && strings.HasPrefix(e.Reason, "no handler found") {
		return nil, fmt.Errorf("jeton: the node %s runs a release without guards: upgrade all nodes first", g.lender.nodes[node])
	}
	if err != nil {
		return nil, err
	}
	if r.Terms == nil {
		return nil, g.checker.noCaller()
	}
	r.Terms.TokenHeader = http.CanonicalHeaderKey(r.Terms.TokenHeader)
	g.tokenHeader.Store(&r.Terms.TokenHeader)
	s := newSession(r.Session, node, r.Terms)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.session, g.terms, g.status.Upstream, g.status.Err = s, s.terms, s.terms.Upstream, nil
	return s, nil
}

// keepLease renews the lease until the node ends the session, or a request fails. The node holds each
// request until it has a recall, and the next request confirms that.
func (g *Guard) keepLease(ctx context.Context, s *session) error {
	for refusal := ""; ; {
		g.mu.Lock()
		asked, wallAsked := g.now(), time.Now()
		message, timeout := s.report(asked, false), exchangeTimeout
		if asked < s.until {
			timeout = s.until - asked // then another node is of more use than this one
		}
		g.mu.Unlock()
		message.NoClock = g.options.Clock == nil

		waiting, cancel := context.WithTimeout(ctx, timeout)
		r, err := g.exchange(waiting, s.node, message)
		cancel()
		if err != nil || r.Ended {
			return err
		}
		g.mu.Lock()
		s.renew(r, asked, wallAsked, g.now())
		g.mu.Unlock()
		if len(r.Recalled) > 0 {
			g.wakeWatch()
		}
		if r.Lease > 0 {
			g.checker.client.current.Store(int32(s.node)) // only this node's answers can be cached
		}
		if r.Refusal != refusal && r.Refusal != "" {
			g.options.Logger.Warn("this guard has no lease, so it asks a node about every request", "reason", r.Refusal)
		}
		refusal = r.Refusal
	}
}

// endSession gives up the lease and the cache, and then tells the node, so that it need not wait for the
// lease to expire. It waits for the node only if that is likely to answer.
func (g *Guard) endSession(s *session, wait bool) {
	g.mu.Lock()
	g.session, s.until = nil, 0
	message := s.report(g.now(), true)
	// Open requests keep the session in memory, and checks in progress may still add to it.
	s.byCredential, s.byLoan = map[credentialKey]*yes{}, map[uint64]*yes{}
	g.mu.Unlock()
	g.wakeWatch()
	tell := func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_, _ = g.exchange(ctx, s.node, message)
	}
	if wait {
		tell()
	} else {
		go tell()
	}
}
