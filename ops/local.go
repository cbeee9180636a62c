package ops

import (
	"context"

	"jeton/auth"
	"jeton/cluster/peer"
)

// LocalNodes is Nodes for the program that runs this node, which has no identity.
func (s *Local) LocalNodes(ctx context.Context) []Node { return s.nodes(ctx).Nodes }

// LocalRemoveNode is RemoveNode for the program that runs this node, which has no identity.
func (s *Local) LocalRemoveNode(ctx context.Context, n peer.Node) error {
	return s.auditRemoval(ctx, auth.Identity{}, "remove_node", n, func() error { return s.peers.Remove(ctx, n.ID) })
}
