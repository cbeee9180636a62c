package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/cluster/slowness"
	"jeton/internal/codes"
)

// overviewLife is how long an overview is valid: a few times the interval between two.
const overviewLife = 1500 * time.Millisecond

// heldOverview is an overview, and when it arrived, on the boot clock.
type heldOverview struct {
	peer.Overview
	at time.Duration
}

// Overview returns what the leader has found. It is false when no leader is known, or the
// leader has not sent one for a while.
func (c *Cluster) Overview() (peer.Overview, bool) {
	held := c.overview.Load()
	if held == nil || held.Term != c.raft.CurrentTerm() || c.leaderID() == "" {
		return peer.Overview{Slow: c.slowMembers()}, false
	}
	o := held.Overview
	o.Age, o.Slow = c.cfg.Clock().Boot-held.at, c.slowMembers()
	return o, o.Age <= overviewLife
}

// ownOverview is what this leader sends to the others.
func (c *Cluster) ownOverview(r *leaderTerm) *peer.Overview {
	if held := c.overview.Load(); held != nil && held.Term == r.term {
		return &held.Overview
	}
	return nil
}

// expect sets the voters that o expects, and their failure tolerance; voters are the present
// ones. Between the removal of a voter and the join of its replacement, only the previous
// overview knows that one is missing.
func (c *Cluster) expect(o *peer.Overview, voters []string) {
	o.Voters, o.Expected = voters, tolerance(voters)
	before := c.overview.Load()
	if before == nil {
		return
	}
	remaining, expected := c.afterDemotions(before.Overview)
	short := before.Short + (c.cfg.Clock().Boot - before.at).Milliseconds()
	if expected > o.Expected && short < c.timing.Replacement.Milliseconds() {
		o.Voters, o.Expected, o.Short = remaining, expected, short
	}
}

// tolerance is how many of the voters may fail.
func tolerance(voters []string) int { return (len(voters) - 1) / 2 }

// afterDemotions returns the voters and the failure tolerance that o expects, without the
// members that have been demoted since: nobody is to replace them.
func (c *Cluster) afterDemotions(o peer.Overview) (voters []string, expected int) {
	voters = slices.DeleteFunc(slices.Clone(o.Voters), c.cfg.Registry.Replica)
	if len(voters) < len(o.Voters) {
		return voters, tolerance(voters)
	}
	return voters, o.Expected
}

// expectVoters makes a new leader expect the failure tolerance of the voters that it finds. The
// previous leader may not have reported the latest of them, and this one may remove a voter before
// its own first survey.
func (c *Cluster) expectVoters(servers []raft.Server) {
	var voters []string
	for _, s := range servers {
		if s.Suffrage == raft.Voter && c.meantToVote(string(s.ID)) {
			voters = append(voters, string(s.ID))
		}
	}
	held := *cmp.Or(c.overview.Load(), &heldOverview{at: c.cfg.Clock().Boot})
	if _, expected := c.afterDemotions(held.Overview); expected <= tolerance(voters) {
		held.Voters, held.Expected, held.Short = voters, tolerance(voters), 0
		c.overview.Store(&held)
	}
}

func (c *Cluster) takeOverview(o peer.Overview) {
	c.overview.Store(&heldOverview{o, c.cfg.Clock().Boot})
	c.surveyed.notify()
}

// Status is what a node reports about its Raft and machine.
type Status struct {
	Index uint64 `json:"index"` // of the latest entry that the machine holds
	Term  uint64 `json:"term"`
	// The last entry of the log.
	LastIndex uint64 `json:"last_log_index,omitempty"`
	LastTerm  uint64 `json:"last_log_term,omitempty"`
	// LastContact is how long ago the node heard from its leader, in milliseconds; -1:
	// never.
	LastContact int64 `json:"last_contact"`
	// Uncallable is for how long the node's calls to its leader have failed, in
	// milliseconds.
	Uncallable int64 `json:"leader_uncallable,omitempty"`
	// LostLeader: the node has lost its leader, and would vote for the one that asks.
	LostLeader bool `json:"lost_leader,omitempty"`
	// DiskStalled is Cluster.DiskStalled, in milliseconds.
	DiskStalled int64 `json:"disk_stalled,omitempty"`
	Level       int   `json:"level,omitempty"` // the newest feature level that it knows
	// Closing: the node has stopped its part in the cluster, and is closing its connections.
	Closing bool `json:"closing,omitempty"`
	// Disk says how long the node's writes take, and Lateness is the result of Config.Lateness.
	Disk     slowness.Disk `json:"disk,omitzero"`
	Lateness time.Duration `json:"lateness,omitempty"`
	// Occupied is set while the node's Raft is too busy to take the next message, or a snapshot is arriving.
	Occupied bool `json:"occupied,omitempty"`
	// Fault is what the node has found wrong with its file descriptors or its replication.
	Fault codes.Problem `json:"fault,omitzero"`
	// MemoryLimit is in bytes; 0 is unknown.
	MemoryLimit int64 `json:"memory_limit,omitempty"`
}

// status answers a member that asks for this node's status. A leader adds its overview.
// That of any other member is ignored, because the next leader removes members that were
// unreachable for long.
func (c *Cluster) status(ctx context.Context, from string, body []byte) (any, error) {
	var o *peer.Overview
	if len(body) > 0 && from == c.leaderID() && json.Unmarshal(body, &o) == nil && o != nil && o.Term == c.raft.CurrentTerm() {
		c.takeOverview(*o)
	}
	s := c.ownStatus()
	s.LostLeader = c.lostLeader(ctx) && !c.reachability.refusesVote(from)
	return s, nil
}

// compareLog compares two logs as Raft does in an election.
func (s Status) compareLog(other Status) int {
	return cmp.Or(cmp.Compare(s.LastTerm, other.LastTerm), cmp.Compare(s.LastIndex, other.LastIndex))
}

func (c *Cluster) ownStatus() Status {
	s := Status{Index: c.index(), Term: c.raft.CurrentTerm(), LastIndex: c.raft.LastIndex(), LastTerm: c.lastLogTerm(), LastContact: -1, Uncallable: c.reachability.leaderUncallable().Milliseconds(), DiskStalled: c.DiskStalled().Milliseconds(), Level: c.cfg.Level}
	s.Closing = c.ctx.Err() != nil
	if c.cfg.MemoryLimit != nil {
		s.MemoryLimit = c.cfg.MemoryLimit()
	}
	s.Disk, s.Lateness, s.Fault = c.disk.speed(), c.lateness(), c.faults.problem()
	s.Occupied = c.shim.Busy() || c.shim.SnapshotArrivedWithin(stalledAfter*c.timing.Heartbeat)
	switch heard := c.raft.LastContact(); {
	case c.Leads():
		s.LastContact = 0
	case !heard.IsZero():
		s.LastContact = time.Since(heard).Milliseconds()
	}
	return s
}

func (c *Cluster) statusOf(ctx context.Context, id string) (Status, error) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	var s Status
	err := c.wire.call(ctx, id, rpcStatus, nil, &s)
	return s, err
}
