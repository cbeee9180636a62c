package ops

import (
	"context"

	"jeton/cluster/peer"
	"jeton/security"
)

// LocalNodes is Nodes for the program that runs this node, which has no identity.
func (s *Service) LocalNodes(ctx context.Context) []Node { return s.nodes(ctx).Nodes }

// LocalRemoveNode is RemoveNode for the program that runs this node, which has no identity.
func (s *Service) LocalRemoveNode(ctx context.Context, n peer.Node) error {
	return s.auditRemoval(ctx, security.Identity{}, "remove_node", n, func() error { return s.peers.Remove(ctx, n.ID) })
}
