package cluster

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/problem"
	"jeton/internal/slowness"
)

// largeMessage is the size of a request that needs full packets at any MTU, although TLS begins with small records.
const largeMessage = 128 << 10

const checkMTU = "check that the MTU of its network interface fits the whole path to the other nodes, and that the link is not saturated"

// faults has what only this node can find wrong with itself. The leader's survey collects it.
type faults struct {
	c           *Cluster
	replication atomic.Pointer[problem.Problem] // nil while this node's messages arrive
	shortage    atomic.Pointer[shortage]        // nil before the first
}

// shortage is a time in which this node has repeatedly lacked file descriptors.
type shortage struct {
	first, latest time.Time
	err           error
}

// problem returns the worst fault, if there is any.
func (f *faults) problem() problem.Problem {
	if f.lacksDescriptors() {
		name := f.c.cfg.Self.Name
		return problem.DescriptorsLow.At(name, fmt.Sprintf("%s cannot open files or accept connections: %v", name, f.shortage.Load().err),
			"raise its limit of open files, which is LimitNOFILE under systemd, and restart it")
	}
	return *cmp.Or(f.replication.Load(), new(problem.Problem))
}

func (f *faults) lacksDescriptors() bool {
	s := f.shortage.Load()
	return s != nil && s.latest.After(s.first) && time.Since(s.latest) < slowness.ClearAfter
}

func (f *faults) checkDescriptors() {
	if f.c.cfg.SpareDescriptors == nil {
		return
	}
	if err := f.c.cfg.SpareDescriptors(); err != nil {
		now := time.Now()
		first := now
		if before := f.shortage.Load(); before != nil && now.Sub(before.latest) < slowness.ClearAfter {
			first = before.first
		}
		f.shortage.Store(&shortage{first, now, err})
	}
}

// stalled reports whether the latest checkCommits has found that this leader commits nothing.
func (f *faults) stalled() bool {
	p := f.replication.Load()
	return p != nil && p.Is(problem.CommitsStalled)
}

// checkCommits steps down if this leader's entries do not arrive. It runs outside the survey, which only a leader
// that has committed an entry has.
func (f *faults) checkCommits() {
	c, name := f.c, f.c.cfg.Self.Name
	term := c.raft.CurrentTerm()
	if waiting := f.starvedVoters(term); len(waiting) > 0 {
		reason := "its entries do not reach " + c.names(waiting) + ", although its small messages do"
		f.replication.Store(new(problem.CommitsStalled.At(name, "the leader "+name+" commits no change, because "+reason,
			"stop it so that a different node leads, and "+checkMTU)))
		c.stepDown.try(term, reason, waiting, "") // a transfer would wait for the same entries
		return
	}
	if f.replication.Load() == nil {
		return
	}
	// A follower sends no entries, so only a test shows whether the fault remains.
	var lost *problem.Problem
	if missed := f.missedByLargeMessage(); len(missed) > 0 {
		lost = new(problem.MessagesLost.At(name, fmt.Sprintf("%s could not commit as the leader, and its messages of %d KiB do not reach %s", name, largeMessage>>10, c.names(missed)),
			"large changes fail at that node, so "+checkMTU))
	}
	f.replication.Store(lost)
	sleep(c.ctx, c.timing.Heartbeat)
}

// starvedVoters watches an uncommitted entry for stalledAfter heartbeats. If the commit index has not moved, it returns
// the voters that lack entries and have received none meanwhile, although they respond and their disks are well.
func (f *faults) starvedVoters(term uint64) statuses {
	c := f.c
	committed := c.raft.CommitIndex()
	stalledFor := func(heartbeats time.Duration) bool {
		sleep(c.ctx, heartbeats*c.timing.Heartbeat)
		return c.Leads() && c.raft.CurrentTerm() == term && c.raft.CommitIndex() == committed
	}
	if !c.Leads() || c.raft.LastIndex() <= committed || !stalledFor(1) {
		return nil
	}
	own, before := c.ownStatus(), c.pollVoters(c.ctx)
	if !stalledFor(stalledAfter - 1) {
		return nil
	}
	voters := c.pollVoters(c.ctx)
	maps.DeleteFunc(voters, func(id string, now Status) bool {
		// A voter that applies entries slowly takes no new ones, and a team's load can cause that.
		then, responded := before[id]
		return !responded || now.compareLog(own) >= 0 || now.compareLog(then) != 0 || now.Disk.Unsteady() || now.Occupied
	})
	if !stalledFor(0) {
		return nil
	}
	return voters
}

// missedByLargeMessage returns the voters that respond to a small request, unless any of them also responds to a large one.
func (f *faults) missedByLargeMessage() statuses {
	c := f.c
	voters := c.pollVoters(c.ctx)
	for id := range voters {
		ctx, cancel := context.WithTimeout(c.ctx, askLimit)
		err := c.wire.call(ctx, id, rpcTerm, make([]byte, largeMessage), new(termAnswer))
		if cancel(); !peer.Unanswered(err) {
			return nil
		}
	}
	return voters
}

func (c *Cluster) names(voters statuses) string {
	var names []string
	for id := range voters {
		names = append(names, c.name(id))
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}
