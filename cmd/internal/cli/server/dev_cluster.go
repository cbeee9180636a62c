package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"jeton/node"
)

// devReadyTimeout bounds the start of the cluster.
const devReadyTimeout = time.Minute

// devGreenTimeout bounds the wait for green health, once the nodes are ready.
const devGreenTimeout = 10 * time.Second

// devCluster is a cluster in this process.
type devCluster struct {
	plan         []devNode
	password     string // of the user elastic, if this run bootstraps the cluster
	bootstrapped bool   // by this run
	version      string
	logger       *slog.Logger
	nodes        []*node.Node // parallel to plan; nil if not running
}

func newDevCluster(plan []devNode, password, version string, logger *slog.Logger) *devCluster {
	return &devCluster{plan: plan, password: password, version: version, logger: logger, nodes: make([]*node.Node, len(plan))}
}

// start returns when all nodes are ready and vote. Members rejoin by themselves. Without
// any, node0 bootstraps the cluster. The others join.
func (c *devCluster) start(ctx context.Context) error {
	for _, warning := range c.plan[0].warnings { // all nodes have the same -E
		c.logger.Warn(warning)
	}
	first := slices.IndexFunc(c.plan, func(n devNode) bool { return n.member })
	c.bootstrapped = first < 0
	first = max(first, 0)
	err := c.each(func(i int) error {
		if !c.plan[i].member && i != first {
			return nil
		}
		return c.startNode(ctx, i, c.bootstrapped, "")
	})
	if err != nil {
		return err
	}
	waiting, cancel := context.WithTimeout(ctx, devReadyTimeout)
	defer cancel()
	if err := c.ready(waiting, c.nodes[first]); err != nil {
		return err
	}
	err = c.each(func(i int) error {
		if c.nodes[i] != nil {
			return nil
		}
		token, err := c.nodes[first].CreateJoinToken(waiting)
		if err != nil {
			return err
		}
		return c.startNode(ctx, i, false, token)
	})
	if err != nil {
		return err
	}
	if err := c.each(func(i int) error { return c.ready(waiting, c.nodes[i]) }); err != nil {
		return err
	}
	c.awaitGreen(ctx)
	return nil
}

// awaitGreen waits until every node has the leader's report on the new voters. A cluster from an
// earlier run may have a reason to stay yellow, and still works.
func (c *devCluster) awaitGreen(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, devGreenTimeout)
	defer cancel()
	for _, n := range c.nodes {
		for !n.Green(ctx) {
			select {
			case <-ctx.Done():
				return
			case <-time.After(50 * time.Millisecond):
			}
		}
	}
}

// each calls do for every node concurrently.
func (c *devCluster) each(do func(i int) error) error {
	errs := make([]error, len(c.plan))
	var wg sync.WaitGroup
	for i := range c.plan {
		wg.Go(func() { errs[i] = do(i) })
	}
	wg.Wait()
	return errors.Join(errs...)
}

func (c *devCluster) startNode(ctx context.Context, i int, bootstrap bool, joinToken string) error {
	n, err := node.Start(ctx, node.Options{
		Settings:      c.plan[i].settings,
		ConfigDir:     c.plan[i].configDir,
		Bootstrap:     bootstrap,
		JoinToken:     joinToken,
		Password:      c.password,
		ShowPassword:  func(password string) { c.bootstrapped, c.password = true, password },
		DefaultIssuer: c.issuer(),
		Version:       c.version,
		Logger:        c.logger.With("node", c.plan[i].name),
	})
	if err != nil {
		return fmt.Errorf("%s did not start: %w", c.plan[i].name, err)
	}
	c.nodes[i] = n
	return nil
}

// issuer returns the URL of node0, which the first trust makes the cluster's name. Until then each
// node names itself, so that an OAuth client can discover any of them.
func (c *devCluster) issuer() string {
	s, scheme := c.plan[0].settings, "http"
	if s.HTTPTLS() {
		scheme = "https"
	}
	return scheme + "://" + net.JoinHostPort(s.HTTPPublish(), strconv.Itoa(s.HTTPPort))
}

// ready waits until the node is ready and every member that it knows votes.
func (c *devCluster) ready(ctx context.Context, n *node.Node) error {
	const poll = 20 * time.Millisecond
	for {
		err := n.Ready(ctx)
		if voters, members := n.Voters(); err == nil && voters < members {
			err = fmt.Errorf("only %d of %d members are voters", voters, members)
		}
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s is not ready: %w", n.Name(), err)
		case <-n.Done():
			return fmt.Errorf("%s stopped: %w", n.Name(), errors.Join(n.Err(), err))
		case <-time.After(poll):
		}
	}
}

// wait returns when ctx ends or all nodes have stopped. A node that is removed or fails
// does not stop the others.
func (c *devCluster) wait(ctx context.Context) error {
	ended := make(chan int, len(c.nodes))
	for i, n := range c.nodes {
		go func() {
			select {
			case <-n.Done():
				c.logger.Warn("a node stopped by itself", "node", n.Name(), "reason", n.Err())
				ended <- i
			case <-ctx.Done():
			}
		}()
	}
	var errs []error
	for range c.nodes {
		select {
		case <-ctx.Done():
			return nil
		case i := <-ended:
			errs = append(errs, c.nodes[i].Err())
			if err := c.stopNode(i); err != nil { // a removed node deletes its keys only now
				c.logger.Warn("a node was not cleaned up", "node", c.plan[i].name, "reason", err)
			}
		}
	}
	return errors.Join(errs...)
}

func (c *devCluster) stop() error { return c.each(c.stopNode) }

func (c *devCluster) stopNode(i int) error {
	n := c.nodes[i]
	if n == nil {
		return nil
	}
	c.nodes[i] = nil
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	return n.Stop(ctx)
}
