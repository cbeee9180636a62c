package node

import (
	"cmp"
	"fmt"
)

// maxLevel is the highest feature level to which this node lets the cluster rise. The node still applies
// every entry that its release supports, so a setting below the cluster's level causes no outage.
func (n *Node) maxLevel() int {
	return min(n.state.Level(), cmp.Or(n.opts.Settings.NodeMaxFeatureLevel, n.state.Level()))
}

// levelWarning says what node.max_feature_level holds back, or that it cannot keep an upgrade reversible.
func (n *Node) levelWarning() string {
	limit, supported, current := n.opts.Settings.NodeMaxFeatureLevel, n.state.Level(), n.state.Current().Level()
	switch {
	case limit == 0 || limit == supported:
		return ""
	case limit > supported:
		return fmt.Sprintf("node.max_feature_level of %s is %d and has no effect, because its release supports only level %d; set it to %d or remove it", n.Name(), limit, supported, current)
	case limit < current:
		return fmt.Sprintf("node.max_feature_level of %s is %d, but the cluster is already at level %d and cannot go back; set it to %d or remove it", n.Name(), limit, current, current)
	}
	return fmt.Sprintf("%s holds the feature level at %d, although its release supports %d; remove node.max_feature_level once you need no rollback", n.Name(), limit, supported)
}
