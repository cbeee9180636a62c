package admin

import (
	"context"

	"jeton/cluster/peer"
)

// LocalNodes is Nodes for the program that runs this node, which has no identity.
func (s *Service) LocalNodes(ctx context.Context) []Node { return s.nodes(ctx).Nodes }

// LocalRemoveNode is RemoveNode for the program that runs this node, which has no identity.
func (s *Service) LocalRemoveNode(ctx context.Context, n peer.Node) error {
	err := s.peers.Remove(ctx, n.ID)
	s.auditNode(ctx, "remove_node", []string{"delete", "node"}, n, err)
	return err
}
