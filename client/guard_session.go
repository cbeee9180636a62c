package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// exchangeTimeout bounds a request for a session or a lease. It outlasts a lease: if guards left a node as
	// soon as a renewal was late, the handshakes of one node's guards would make those of all others move too.
	exchangeTimeout = 3 * time.Second
	// retryPause follows when every node has failed.
	retryPause = 500 * time.Millisecond
)

// separate returns a transport that shares no connection, if it can. A session then stays at its node
// even behind a load balancer.
func separate(transport http.RoundTripper) http.RoundTripper {
	switch t := transport.(type) {
	case *http.Transport:
		return t.Clone()
	case *caTransport:
		return t.clone()
	}
	return transport
}

// errNoMajority is the result of asking a node that answers checks, but opens no session.
var errNoMajority = errors.New("jeton: a node decides without a majority, and opens no session")

// errMoved ends a session because a better node is ready.
var errMoved = errors.New("jeton: the guard moves to another node")

// borrow keeps a session with some node until ctx ends.
func (g *Guard) borrow(ctx context.Context) {
	c, picker := g.checker.client, newNodePicker(g.lender)
	defer (&http.Client{Transport: g.lender.transport}).CloseIdleConnections()
	defer g.leave()
	var (
		failed   []int   // the nodes that have failed since the last renewal
		failures []error // their errors
	)
	for ctx.Err() == nil {
		node := picker.choose(ctx, failed)
		s, err := g.openSession(ctx, node, picker.backoff)
		if err == nil {
			calm := g.now() + calmAfter
			if err = g.useSession(ctx, s, picker, calm); g.now() > calm {
				picker.backoff = 0
			}
			if s.answered {
				failed, failures, picker.allFailed = nil, nil, false
			}
			// A move does not shorten the interval, because a node that is ready may still refuse the session.
			if errors.Is(err, errMoved) {
				g.lender.hangUp()
				continue
			}
			if s.answered {
				picker.interval = minProbeInterval
			}
		}
		if err == nil && s.renewed == 0 { // a proxy may send each request to a different node
			picker.backoff.pause(ctx)
		}
		if err == nil || ctx.Err() != nil {
			continue // the service has changed, or the node is about to stop
		}
		if errors.Is(err, context.DeadlineExceeded) {
			picker.backoff = picker.backoff.afterTimeout()
		}
		if refusesGuard(err) {
			g.giveUpFallback(node)
		}
		if errors.Is(err, errNoMajority) {
			c.current.Store(int32(node))
		} else {
			c.current.CompareAndSwap(int32(node), int32((node+1)%len(c.nodes)))
		}
		if failed, failures = append(failed, node), append(failures, err); len(failed) == len(c.nodes) {
			g.noteNoSession(errors.Join(failures...))
			failed, failures, picker.allFailed = nil, nil, true
			picker.backoff.pause(ctx)
			picker.backoff = picker.backoff.doubled()
		}
	}
}

// sleep reports false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// noteNoSession records why every node has failed. The Guard stays ready if one of them answers its checks.
func (g *Guard) noteNoSession(err error) {
	g.mu.Lock()
	left, repeated := g.fallback.outageLeft(g.now()), g.failure == err.Error()
	g.failure, g.status.Err, g.handover = err.Error(), err, 0
	if g.served = errors.Is(err, errNoMajority); g.served {
		g.status.Err = nil
	}
	outageEnded := g.inOutage && left == 0
	g.inOutage = left > 0
	g.mu.Unlock()
	switch {
	case repeated && !outageEnded:
	case left > 0:
		g.options.Logger.Error("this guard has no session at any node, so it admits the callers that it knows until the service's outage time ends", "left", left.Round(time.Second).String(), "error", err)
	default:
		g.options.Logger.Error("this guard has no session at any node, so it needs a node for every request, and closes those that stay open", "error", err)
	}
}

func (g *Guard) openSession(ctx context.Context, node int, b backoff) (*session, error) {
	ctx, cancel := context.WithTimeout(ctx, b.extend(exchangeTimeout))
	defer cancel()
	r, err := g.exchange(ctx, node, leaseRequest{Name: g.options.Name, About: g.about(), Level: guardLevel, NoClock: g.options.Clock == nil})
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
	g.mu.Lock()
	defer g.mu.Unlock()
	// Terms without a session may be older than those that the Guard has.
	if r.Session != "" || g.terms == nil {
		g.terms, g.status.Upstream = r.Terms, r.Terms.Upstream
		g.tokenHeader.Store(&r.Terms.TokenHeader)
	}
	if g.status.Err, g.served = nil, r.Session == ""; g.served {
		return nil, errNoMajority
	}
	g.session, g.failure = newSession(r.Session, node, r.Terms), ""
	g.session.address = g.lender.nodes[node].String()
	g.adopt(g.session)
	g.checker.client.current.Store(int32(node))
	return g.session, nil
}

// useSession keeps the session for as long as it can, or until a better node is ready, and then ends it.
// The backoff applies until the time calm.
func (g *Guard) useSession(ctx context.Context, s *session, picker *nodePicker, calm time.Duration) error {
	lasting, cancel := context.WithCancel(ctx)
	var move atomic.Bool
	looked := make(chan struct{})
	go func() {
		defer close(looked)
		// Between two sessions, a guard must either give up its outage time or make revocations warn.
		move.Store(s.terms.Outage == 0 && picker.awaitBetter(lasting, s.node))
	}()
	withdrawn, err := g.keepLease(lasting, s, &move, picker.backoff, calm)
	cancel()
	leaving := ctx.Err() != nil || errors.Is(err, errMoved)
	g.endSession(s, withdrawn || leaving || refusesGuard(err), err == nil || leaving)
	<-looked
	return err
}

// keepLease renews the lease until the node ends the session, a request fails, or move is set. The node holds
// each request until it has a recall, and the next request confirms that.
func (g *Guard) keepLease(ctx context.Context, s *session, move *atomic.Bool, b backoff, calm time.Duration) (withdrawn bool, err error) {
	mustMigrate, described := s.migrating, new(description[about])
	for refusal := ""; ctx.Err() == nil; {
		g.mu.Lock()
		asked, wallAsked := g.now(), time.Now()
		message, timeout := s.report(asked, false), exchangeTimeout
		if asked < calm {
			timeout = b.extend(timeout)
		}
		message.Forget = slices.Clone(g.abandoned)
		g.mu.Unlock()
		message.NoClock = g.options.Clock == nil
		if about := g.about(); described.due(about) {
			message.Name, message.About = g.options.Name, about
		}

		waiting, cancel := context.WithTimeout(ctx, timeout)
		r, err := g.exchange(waiting, s.node, message)
		cancel()
		if errors.Is(err, context.Canceled) {
			g.mu.Lock()
			s.canceled = message.Uses
			g.mu.Unlock()
		}
		if err != nil || r.Ended {
			return r.Withdrawn, err
		}
		g.mu.Lock()
		s.renew(r, asked, wallAsked, g.now())
		if r.Forgotten {
			g.abandoned = slices.DeleteFunc(g.abandoned, func(id string) bool { return slices.Contains(message.Forget, id) })
		}
		migrating := s.migrating
		g.mu.Unlock()
		if move.Load() && !migrating {
			return false, errMoved
		}
		if len(r.Recalled) > 0 {
			g.wakeWatch()
		}
		if r.Lease > 0 {
			g.checker.client.current.Store(int32(s.node)) // only this node's answers can be cached
			if mustMigrate {
				mustMigrate = false
				g.background.Add(1)
				go func() {
					defer g.background.Done()
					g.migrate(ctx, s)
				}()
			}
		}
		if r.Lease > 0 && g.inOutage {
			g.inOutage = false
			g.options.Logger.Info("this guard has a lease again, so it no longer runs on the service's outage time")
		}
		if r.Refusal != refusal && r.Refusal != "" {
			g.options.Logger.Warn("this guard has no lease, so it asks a node about every request", "reason", r.Refusal)
		}
		refusal = r.Refusal
	}
	return false, ctx.Err()
}

// endSession gives up the lease, and the cache unless that is the fallback. It then tells the node, so that it
// need not wait for the lease to expire. It waits for the node only if that is likely to answer.
func (g *Guard) endSession(s *session, abandon, wait bool) {
	g.mu.Lock()
	g.session, s.until = nil, 0
	message := s.report(g.now(), true)
	if count := s.leftOver(); count > 0 {
		g.unreported.add(count, s.reported)
	}
	if wait {
		g.handover = g.now() + handoverTime
	}
	if s != g.fallback {
		s.forgetLoans()
		g.abandon(s)
	}
	if abandon {
		g.abandon(g.fallback)
	}
	message.Forget = slices.Clone(g.abandoned)
	g.mu.Unlock()
	g.wakeWatch()
	if wait {
		g.tell(s.node, message)
	} else {
		go g.tell(s.node, message)
	}
}

// tell sends the last message of a session.
func (g *Guard) tell(node int, message leaseRequest) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, _ = g.exchange(ctx, node, message)
}

// giveUpFallback abandons the fallback of a Guard that is between two sessions, or is shutting down. It tells a
// node at once, because there may be no next request, and revocations would warn about the Guard until its outage
// time expires.
func (g *Guard) giveUpFallback(node int) {
	g.mu.Lock()
	used := g.fallback != nil && !g.fallback.abandoned
	unannounced := g.leaving.Load() && !g.announced.Load() && g.terms != nil
	g.abandon(g.fallback)
	message := leaseRequest{End: true, Forget: slices.Clone(g.abandoned)}
	g.mu.Unlock()
	if used || unannounced {
		g.wakeWatch()
		g.tell(node, message)
	}
}

// leave ends the fallback of a Guard that is closed.
func (g *Guard) leave() {
	g.giveUpFallback(int(g.checker.client.current.Load()))
	g.mu.Lock()
	defer g.mu.Unlock()
	g.replaceFallback(nil)
}
