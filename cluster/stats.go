package cluster

import (
	"sync/atomic"
	"time"

	"jeton/cluster/raftstore"
)

// Stats are figures about this node since it was opened.
type Stats struct {
	Leads bool
	Term  uint64
	Index uint64        // of the latest entry that the machine holds
	Lease time.Duration // the rest of this node's; 0: it has none

	Rounds, RoundsFailed uint64  // of this node with the leader
	RoundSeconds         float64 // in all of them
	Barriers             uint64  // at this node as the leader
	BarrierTimeouts      uint64  // barriers that could not wait long enough
	BarrierSeconds       float64
	ClockAnomalies       uint64        // leases dropped because a clock jumped
	LeasesTaken          uint64        // installed at this node
	Cleanups             uint64        // dead members that this node removed as the leader
	StepDowns            uint64        // times that this node gave up its leadership because of a fault
	DiskWrite            time.Duration // the quickest recent write to the log; 0: unknown
}

// Stats returns the present figures.
func (c *Cluster) Stats() Stats {
	n := &c.counters
	return Stats{
		Leads:           c.Leads(),
		Term:            c.raft.CurrentTerm(),
		Index:           c.index(),
		Lease:           c.leases.left(),
		Rounds:          n.rounds.Load(),
		RoundsFailed:    n.roundsFailed.Load(),
		RoundSeconds:    seconds(&n.roundTime),
		Barriers:        c.barriers.ended.Load(),
		BarrierTimeouts: c.barriers.timeouts.Load(),
		BarrierSeconds:  seconds(&c.barriers.duration),
		ClockAnomalies:  c.leases.anomalies.Load(),
		LeasesTaken:     c.leases.taken.Load(),
		Cleanups:        n.cleanups.Load(),
		StepDowns:       c.stepDown.count.Load(),
		DiskWrite:       c.disk.speed().Best,
	}
}

// LogStats returns the present figures about the file of Raft's log.
func (c *Cluster) LogStats() raftstore.Stats { return c.store.Stats() }

// counters only grow.
type counters struct {
	rounds, roundsFailed, roundTime atomic.Uint64 // times in nanoseconds
	cleanups                        atomic.Uint64
}

func (n *counters) roundEnded(took time.Duration, err error) {
	n.rounds.Add(1)
	n.roundTime.Add(uint64(max(0, took)))
	if err != nil {
		n.roundsFailed.Add(1)
	}
}

func seconds(nanoseconds *atomic.Uint64) float64 {
	return time.Duration(nanoseconds.Load()).Seconds()
}
