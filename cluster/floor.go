package cluster

import (
	"fmt"
	"slices"
	"strings"
)

// refuseOldMembers returns an error if the directory is below Config.Floor, and a running member cannot reach it.
// Such a member could not read this node's entries. The check comes before the log is opened, so that the
// previous release can still start on this directory. watch continues the check once Raft runs.
func (c *Cluster) refuseOldMembers() (watch func(), err error) {
	if c.cfg.Floor == 0 || len(c.book.IDs()) < 2 {
		return func() {}, nil
	}
	if err = c.findOldMembers(); err == nil {
		return c.watchOldMembers, nil
	}
	// A member with a leftover node.max_feature_level may announce less than the cluster's level.
	switch stored := c.cfg.StoredLevel(); {
	case stored >= c.cfg.Floor:
		return func() {}, nil
	case stored == 0:
		return c.watchAfterCatchUp, nil
	}
	return nil, err
}

// watchAfterCatchUp is watchOldMembers for a node without a state. It first learns the cluster's level.
func (c *Cluster) watchAfterCatchUp() {
	if index, err := c.ReadIndex(c.ctx); err == nil && c.cfg.Machine.Wait(c.ctx, index) == nil {
		c.watchOldMembers()
	}
}

// watchOldMembers stops this node if an old member starts after it, and before the level has risen.
func (c *Cluster) watchOldMembers() {
	below := func() bool { return c.ctx.Err() == nil && c.cfg.Registry.Level() < c.cfg.Floor }
	for c.sleepAbout(c.timing.Heartbeat); below(); c.sleepAbout(c.timing.Heartbeat) {
		// Once the level has risen, it is the old member that has to stop.
		if err := c.findOldMembers(); err != nil && below() {
			c.cfg.Fatal(err)
			return
		}
	}
}

// findOldMembers returns an error that names the running members below the floor.
func (c *Cluster) findOldMembers() error {
	var names []string
	for id, level := range c.levelsOf(c.book.IDs(), c.port.Call) {
		if level < c.cfg.Floor {
			names = append(names, c.name(id))
		}
	}
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	return fmt.Errorf("the members [%s] hold the cluster below feature level %d, so this release cannot run beside them: "+
		"start the previous release here again, and bring the cluster to that level with 0.9.0 and without node.max_feature_level; "+
		"or stop all nodes, and upgrade them together; see `jeton docs upgrade`", strings.Join(names, ", "), c.cfg.Floor)
}
