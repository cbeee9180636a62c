package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"jeton/cluster/peer"
)

// refuseFirstRelease returns an error if another member still runs the first release. That
// release cannot read the log entries of later ones although it reports the same feature
// level, so it would stop as soon as this node leads. The check comes before the log is
// opened, so that the operator can still go back.
func (c *Cluster) refuseFirstRelease() error {
	if c.port.KnowsKeys() || len(c.book.IDs()) < 2 {
		return nil // a later release has led this cluster, or there is nobody to ask
	}
	if err := c.findFirstRelease(); err != nil {
		return err
	}
	c.background.Go(c.watchFirstRelease)
	return nil
}

// watchFirstRelease stops this node if a member of the first release starts after it, and
// before a later release leads.
func (c *Cluster) watchFirstRelease() {
	for c.sleepAbout(c.timing.Heartbeat); c.ctx.Err() == nil && !c.port.KnowsKeys(); c.sleepAbout(c.timing.Heartbeat) {
		// Once keys are in the log, it is the old member that has to stop.
		if err := c.findFirstRelease(); err != nil && !c.port.KnowsKeys() {
			c.cfg.Fatal(err)
			return
		}
	}
}

// findFirstRelease returns an error that names the running members of the first release.
func (c *Cluster) findFirstRelease() error {
	ctx, cancel := context.WithTimeout(c.ctx, peer.ConnectTimeout)
	defer cancel()
	ids := c.book.IDs()
	names := make([]string, len(ids))
	var asking sync.WaitGroup
	for i, id := range ids {
		if id == c.cfg.Self.ID {
			continue
		}
		asking.Go(func() {
			// Every later release answers this request.
			err := c.port.Call(ctx, id, rpcInstance, []byte("{}"), new(instanceAnswer))
			if _, unknown := errors.AsType[*peer.Refusal](err); unknown {
				names[i] = c.name(id)
			}
		})
	}
	asking.Wait()
	if names = slices.DeleteFunc(names, func(name string) bool { return name == "" }); len(names) == 0 {
		return nil
	}
	return fmt.Errorf("the members [%s] run the first release of Jeton, which cannot be upgraded node by node: stop all nodes, then start all of them with this release", strings.Join(names, ", "))
}
