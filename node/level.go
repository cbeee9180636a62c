package node

import (
	"cmp"
	"fmt"

	"jeton/cluster/raftstore"
	"jeton/fsm"
	"jeton/internal/codes"
)

// maxLevel is the highest feature level to which this node lets the cluster rise. The node still applies
// every entry that its release supports, so a setting below the cluster's level causes no outage.
func (n *Node) maxLevel() int {
	return min(n.state.Level(), cmp.Or(n.opts.Settings.NodeMaxFeatureLevel, n.state.Level()))
}

// floorAhead returns cluster.Config.Floor.
func (n *Node) floorAhead() int {
	if n.id.Level >= fsm.OldestLevel {
		return 0
	}
	return fsm.OldestLevel
}

// storedLevel returns the feature level that the data directory has reached, or 0 if it has no readable state.
// Opening the log reports any damage.
func (n *Node) storedLevel() int {
	remains, err := raftstore.ReadRemains(n.id.path(raftDir), n.id.path(savedDir), n.id.ID)
	if err != nil {
		return 0
	}
	defer remains.Close()
	m := fsm.New()
	if _, err := remains.Read(m); err != nil || m.Current().Cluster() == nil {
		return 0
	}
	return m.Current().Level()
}

// levelWarning says what node.max_feature_level holds back, or that it cannot keep an upgrade reversible.
func (n *Node) levelWarning() codes.Problem {
	limit, supported, current := n.opts.Settings.NodeMaxFeatureLevel, n.state.Level(), n.state.Current().Level()
	reset := fmt.Sprintf("set it to %d or remove it", current)
	switch {
	case limit == 0 || limit == supported:
		return codes.Problem{}
	case limit > supported:
		return codes.ProblemLevelLimited.At(n.Name(), fmt.Sprintf("node.max_feature_level of %s is %d and has no effect, because its release supports only level %d", n.Name(), limit, supported), reset)
	case limit < current:
		return codes.ProblemLevelLimited.At(n.Name(), fmt.Sprintf("node.max_feature_level of %s is %d, but the cluster is already at level %d and cannot go back", n.Name(), limit, current), reset)
	}
	return codes.ProblemLevelLimited.At(n.Name(), fmt.Sprintf("%s holds the feature level at %d, although its release supports %d", n.Name(), limit, supported),
		"remove node.max_feature_level once you need no rollback")
}
