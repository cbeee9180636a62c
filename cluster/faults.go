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

	"jeton/client/sleep"
	"jeton/cluster/peer"
	"jeton/cluster/slowness"
	"jeton/internal/codes"
)

// largeMessage is the size of a request that needs full packets at any MTU, although TLS begins with small records.
const largeMessage = 64 << 10

const checkMTU = "check that the MTU of its network interface fits the whole path to the other nodes, and that the link is not saturated"

// faults has what only this node can find wrong with itself. The leader's survey collects it.
type faults struct {
	c           *Cluster
	replication atomic.Pointer[codes.Problem] // nil while this node's messages arrive
	shortage    atomic.Pointer[shortage]      // nil before the first
	wasShort    bool                          // in the previous check; only checkDescriptors uses it
}

// shortage is the latest time at which two successive checks have found no spare file descriptors.
type shortage struct {
	at  time.Time
	err error
}

// problem returns the worst fault, if there is any.
func (f *faults) problem() codes.Problem {
	if f.lacksDescriptors() {
		name := f.c.cfg.Self.Name
		return codes.ProblemDescriptorsLow.At(name, fmt.Sprintf("%s cannot open files or accept connections: %v", name, f.shortage.Load().err),
			"raise its limit of open files, which is LimitNOFILE under systemd, and restart it")
	}
	return *cmp.Or(f.replication.Load(), new(codes.Problem))
}

func (f *faults) lacksDescriptors() bool {
	s := f.shortage.Load()
	return s != nil && time.Since(s.at) < slowness.ClearAfter
}

func (f *faults) checkDescriptors() {
	if f.c.cfg.SpareDescriptors == nil {
		return
	}
	err := f.c.cfg.SpareDescriptors()
	if err != nil && (f.wasShort || f.lacksDescriptors()) {
		f.shortage.Store(&shortage{time.Now(), err})
	}
	f.wasShort = err != nil
}

// stalled reports whether the latest checkCommits has found that this leader commits nothing.
func (f *faults) stalled() bool {
	p := f.replication.Load()
	return p != nil && p.Is(codes.ProblemCommitsStalled)
}

// checkCommits steps down if this leader's entries do not arrive. It runs outside the survey, which only a leader
// that has committed an entry has.
func (f *faults) checkCommits() {
	c, name := f.c, f.c.cfg.Self.Name
	term := c.raft.CurrentTerm()
	if waiting, blocked := f.waitingVoters(term); len(waiting) > 0 {
		reason := "its entries do not reach " + c.names(waiting) + ", although its small messages do"
		f.replication.Store(new(codes.ProblemCommitsStalled.At(name, "the leader "+name+" commits no change, because "+reason, checkMTU)))
		if blocked { // otherwise the links may only be too thin for a large entry, whichever node leads
			c.stepDown.try(term, reason, waiting, false) // a transfer would wait for the same entries
		}
		return
	}
	if f.replication.Load() == nil {
		return
	}
	// A follower sends no entries, so only a test shows whether the fault remains.
	var lost *codes.Problem
	if missed := c.pollVoters(c.ctx); f.losesLargeMessages(missed) {
		lost = new(codes.ProblemMessagesLost.At(name, fmt.Sprintf("%s could not commit as the leader, and its messages of %d KiB do not reach %s", name, largeMessage>>10, c.names(missed)),
			"large changes fail at that node, so "+checkMTU))
	}
	f.replication.Store(lost)
	sleep.For(c.ctx, c.timing.Heartbeat)
}

// waitingVoters watches an uncommitted entry. If the commit index does not move, it returns the voters that lack
// entries and have received none meanwhile, although nothing keeps them from storing entries. That takes stalledAfter
// heartbeats if large messages are blocked, and otherwise long enough for Raft to retry.
func (f *faults) waitingVoters(term uint64) (voters statuses, blocked bool) {
	c := f.c
	committed, began := c.raft.CommitIndex(), time.Now()
	stalledFor := func(d time.Duration) bool {
		for c.ctx.Err() == nil && c.Leads() && c.raft.CurrentTerm() == term && c.raft.CommitIndex() == committed {
			if time.Since(began) >= d {
				return true
			}
			sleep.For(c.ctx, c.timing.Tick)
		}
		return false
	}
	if c.raft.LastIndex() <= committed || !stalledFor(c.timing.Heartbeat) {
		return nil, false
	}
	own, before, patience := c.ownStatus(), c.pollVoters(c.ctx), appendRetry
	maps.DeleteFunc(before, func(_ string, v Status) bool { return v.compareLog(own) >= 0 })
	if blocked = f.losesLargeMessages(before); blocked {
		patience = stalledAfter * c.timing.Heartbeat
	}
	if len(before) == 0 || !stalledFor(patience) {
		return nil, false
	}
	voters = c.pollVoters(c.ctx)
	maps.DeleteFunc(voters, func(id string, now Status) bool {
		// A voter that applies entries slowly is occupied, and a team's load can cause that.
		then, lacked := before[id]
		return !lacked || now.compareLog(then) != 0 || now.Disk.Worst > c.timing.Heartbeat || now.Occupied
	})
	if !stalledFor(patience) {
		return nil, false
	}
	return voters, blocked
}

// losesLargeMessages reports whether there are voters, and a large request reaches none of them.
func (f *faults) losesLargeMessages(voters statuses) bool {
	ctx, cancel := context.WithTimeout(f.c.ctx, 2*askLimit)
	defer cancel()
	reached := askEach(maps.Keys(voters), func(id string) (answer termAnswer, arrived bool) {
		err := f.c.wire.call(ctx, id, rpcTerm, make([]byte, largeMessage), &answer)
		return answer, !peer.Unanswered(err)
	})
	return len(voters) > 0 && len(reached) == 0
}

func (c *Cluster) names(voters statuses) string {
	var names []string
	for id := range voters {
		names = append(names, c.name(id))
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}
