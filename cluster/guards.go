package cluster

import (
	"context"
	"math"
	"time"
)

// Guards answer under a part of this node's lease. The leader does not know them: this node waits for
// them before it confirms a revocation, and their leases never outlast its own.
type Guards interface {
	// Recall waits until no guard can admit what the node's present state refuses. It returns the index
	// up to which that is true, which is a lower one if ctx ends first.
	Recall(ctx context.Context) uint64
	// Dismiss takes back all leases for good. The next Recall waits for that.
	Dismiss()
}

type noGuards struct{}

func (noGuards) Recall(context.Context) uint64 { return math.MaxUint64 }
func (noGuards) Dismiss()                      {}

// SinceBoot reads the clock on which leases are measured; see Reading.Boot.
func SinceBoot() time.Duration { return sinceBoot() }

// Lease returns how much longer this node may answer from states of an epoch. As with Permit, callers
// must get it before they look at the state.
func (c *Cluster) Lease() (left time.Duration, epoch uint64) { return c.leases.remaining() }
