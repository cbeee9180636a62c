package node

import (
	"context"
	"strings"
	"weak"

	"jeton/cluster/peer"
	"jeton/fsm"
)

// Commit commits an entry that no API creates.
func (n *Node) Commit(ctx context.Context, entry []byte) error {
	return n.live().adapter.Commit(ctx, peer.AnyTerm, entry)
}

// StateText is the node's replicated state as a snapshot would hold it.
func StateText(n *Node) string {
	var text strings.Builder
	_, _ = n.live().state.Snapshot().WriteTo(&text)
	return text.String()
}

// WeakState points to the state of the node's current run, without keeping it in memory.
func WeakState(n *Node) weak.Pointer[fsm.Machine] { return weak.Make(n.live().state) }

// Upkeep does the work of one UpkeepInterval.
func Upkeep(ctx context.Context, n *Node) { n.live().upkeep(ctx) }
