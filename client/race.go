package client

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"net/url"
	"slices"
	"time"
)

// A race has the attempts of one request.
type race struct {
	client   *Client
	req      *http.Request
	frequent bool
	turn     *turn // of a check
	began    time.Time
	delay    time.Duration // before a read is copied

	untried   []*url.URL           // the preferred node first
	attempts  []context.CancelFunc // nil for the attempt whose response is in use
	undecided bool                 // a node has responded that it cannot decide
	results   chan attempt
	finished  chan struct{} // is closed when nobody receives results any longer
}

func (c *Client) newRace(req *http.Request) *race {
	delay, _ := req.Context().Value(readKey{}).(time.Duration)
	r := &race{
		client: c, req: req, began: time.Now(), delay: cmp.Or(delay, hedgeDelay),
		untried: startingAt(c.nodes.allowed(req.Context()), c.current.Load()), results: make(chan attempt), finished: make(chan struct{}),
	}
	r.turn, r.frequent = frequencyOf(req)
	return r
}

// start asks the next node, and returns a channel that says when to call hedge, or nil. The attempt is a copy
// unless the earlier nodes were unreachable.
func (r *race) start(isCopy bool) <-chan time.Time {
	budgeted := isCopy && r.frequent
	i := slices.IndexFunc(r.untried, func(node *url.URL) bool { return !budgeted || r.client.copies.take(node) })
	if i >= 0 {
		r.ask(r.untried[i], budgeted)
		r.untried = slices.Delete(r.untried, i, i+1)
	}
	switch {
	case !isRead(r.req), i < 0 && len(r.untried) == 0:
		return nil
	case i < 0:
		return time.After(r.delay / 10) // a response to a different copy may renew the budget
	}
	return time.After(r.delay)
}

// hedge copies a read that is taking too long.
func (r *race) hedge() <-chan time.Time {
	c, nodes := r.client, r.client.nodes.allowed(r.req.Context())
	if r.undecided && r.turn != nil {
		// Only silent nodes are left. The check must not keep those waiting that the responding node can decide.
		r.turn.vacate()
	}
	if heard := c.heard.Load(); r.frequent && len(nodes) == 1 && len(r.attempts) == 1 && (heard == nil || heard.Before(r.began)) {
		// The only address may be a load balancer, and the idle connections may all lead to a frozen node.
		if c.copies.take(nodes[0]) {
			c.hangUp()
			r.ask(nodes[0], true)
		}
		return time.After(r.delay)
	}
	return r.start(true)
}

func (r *race) ask(node *url.URL, budgeted bool) {
	var (
		ctx    context.Context
		cancel context.CancelFunc
	)
	if r.frequent {
		ctx, cancel = context.WithTimeout(context.WithoutCancel(r.req.Context()), maxLinger)
	} else {
		ctx, cancel = context.WithCancel(r.req.Context())
	}
	number := len(r.attempts)
	r.attempts = append(r.attempts, cancel)
	go func() {
		sent := time.Now()
		a := r.client.try(ctx, node, r.req)
		if a.number = number; budgeted {
			r.client.copies.done(node, isPrompt(a.resp, a.err, sent))
		}
		select {
		case r.results <- a:
			if a.resp == nil {
				cancel()
			}
		case <-r.finished:
			if a.resp != nil {
				_, _ = io.CopyN(io.Discard, a.resp.Body, maxErrorBody) // an unread body would close the connection
				_ = a.resp.Body.Close()
			}
			cancel()
		}
	}()
}

// finish cancels the attempts that are still in progress, unless they linger.
func (r *race) finish() {
	close(r.finished)
	for _, cancel := range r.attempts {
		if cancel != nil && !r.frequent {
			cancel()
		}
	}
}
