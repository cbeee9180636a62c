package node

import "context"

// BackUp makes a scheduled backup now.
func (n *Node) BackUp(ctx context.Context) { n.live().backups.one(ctx) }
