package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"time"

	"jeton/client/sleep"
)

// A silent node may be dead, or only late. A Guard that left a late node would lose its cache, and ask about every
// caller again just when the nodes have no time for that. So it leaves only for a node that is better off.

// maxSilence is when a Guard gives up its session anyway, because its connection may be broken.
const maxSilence = 15 * time.Second

var errSilent = fmt.Errorf("the node does not respond: %w", context.DeadlineExceeded)

// retryShed sends a message to a node until the node does not shed it. asked is when the message was last sent.
func (g *Guard) retryShed(ctx context.Context, node *url.URL, message leaseRequest) (r leaseResponse, asked instant, err error) {
	for {
		asked = g.now()
		r, err = g.exchangeWithCertificate(ctx, node, message)
		if !isShed(err) || !sleep.For(ctx, retryPause+rand.N(2*retryPause)) {
			return r, asked, err
		}
	}
}

// renew sends a renewal, and waits for the response. After patience, it gives up if another node is ready and not late.
func (g *Guard) renew(ctx context.Context, node *url.URL, message leaseRequest, patience time.Duration) (r leaseResponse, asked instant, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer time.AfterFunc(patience, func() {
		g.awaitReplacement(ctx, node, maxSilence-patience)
		cancel(errSilent)
	}).Stop()
	r, asked, err = g.retryShed(ctx, node, message)
	if err != nil && ctx.Err() != nil {
		err = &url.Error{Op: http.MethodPost, URL: node.String(), Err: context.Cause(ctx)}
	}
	if err != nil && !errors.Is(err, context.Canceled) { // a Guard that stops repeats the report in its last message
		g.step(func(instant) { g.state.lost(message, asked) })
	}
	return r, asked, err
}

// awaitReplacement returns when a node other than the silent node is ready and not late, or after the timeout.
func (g *Guard) awaitReplacement(ctx context.Context, silent *url.URL, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	nodes := slices.DeleteFunc(startingAt(g.lender.nodes.all(), silent), func(node *url.URL) bool { return node == silent })
	others := &Client{transport: g.checker.client.transport}
	if len(nodes) == 0 { // a new connection may lead past a broken connection, or through a load balancer
		nodes, others.transport = []*url.URL{silent}, separate(others.transport)
		defer others.hangUp()
	}
	others.nodes = listOf(nodes...)
	for round := 0; ; round++ {
		others.current.Store(nodes[round%len(nodes)]) // only the node that is asked first can be prompt
		ready, prompt := others.probeLoad(ctx)
		if ready && prompt {
			return
		}
		g.handle(func(now instant) effects {
			if ready || ctx.Err() != nil { // checks work, or the silent node has responded after all
				return effects{}
			}
			return g.state.unreachable(fmt.Errorf("jeton: the node %s does not respond, and no other node is ready", silent), now)
		})
		if !sleep.For(ctx, retryPause+rand.N(retryPause)) {
			return
		}
	}
}

// probeLoad asks one node, and a further node only if that one is not ready, or is silent too.
func (c *Client) probeLoad(ctx context.Context) (ready, prompt bool) {
	ctx, cancel := context.WithTimeout(context.WithValue(frequent(ctx, nil), readKey{}, exchangeTimeout/2), exchangeTimeout)
	defer cancel()
	sent := time.Now()
	resp, err := c.failover(readinessProbe(ctx))
	if err == nil {
		_ = resp.Body.Close()
	}
	return !errors.Is(err, ErrUnavailable), isPrompt(resp, err, sent) // a proxy may hide the path
}
