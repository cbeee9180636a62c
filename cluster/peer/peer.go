// Package peer is how the nodes of a cluster reach, recognise and ask each other. A member
// has a [Port]. A new node has a [PreJoinPort] until the cluster has admitted it, by a
// [JoinToken] or a [JoinSecret].
//
// The package knows nothing of Raft, and not what the questions mean. It also has the types
// and errors in which cluster, security, admin and node speak about nodes.
package peer

import (
	"time"

	"jeton/internal/codes"
)

// AnyTerm lets whichever node leads propose an entry.
const AnyTerm = 0

// Node is what a node says about itself.
type Node struct {
	ID               string `json:"id"`
	Name             string `json:"name"`
	TransportAddress string `json:"transport_address"` // host:port
	HTTPAddress      string `json:"http_address"`      // host:port
	// Key is the fingerprint of the node's public key, which never changes. It is
	// missing only after `jeton node recover`, until the node leads.
	Key string `json:"key,omitempty"`
}

// Member is a server of Raft's configuration, which is the only list of the cluster's
// members. Raft knows only the id.
type Member struct {
	Node
	Voter  bool
	Leader bool // as far as this node knows
}

// Answer is a member's reply to a question that every member was asked.
type Answer struct {
	Member
	Body []byte
	Err  error
}

// Confirmation tells how a revocation became safe to acknowledge.
type Confirmation struct {
	// Confirmed is how many members said that they hold it. The leases of the
	// others have expired.
	Confirmed int `json:"confirmed"`
	Members   int `json:"members"`
}

// Overview is how a leader has found the members. It sends it to all of them, so that
// they report the same.
type Overview struct {
	Term uint64 `json:"term"`
	// FailureTolerance is how many voters may fail before there is no majority.
	FailureTolerance int `json:"failure_tolerance"`
	// Expected is how many voters may fail when all are healthy. After a removal it stays
	// the same until another member votes, or for cluster.Timing.Replacement.
	Expected int `json:"expected_tolerance,omitempty"`
	// Voters are the ids of the members that Expected counts, including removed ones.
	Voters []string `json:"expected_voters,omitempty"`
	// Short is for how long there have been too few voters for that, in milliseconds.
	Short   int64                   `json:"short,omitempty"`
	Members map[string]MemberHealth `json:"members"` // by id
	// Slow has the members that respond but do not keep up, by id. It is valid even if the rest is too old.
	Slow map[string]codes.Problem `json:"slow,omitempty"`
	// Age is how long ago it arrived at this node.
	Age time.Duration `json:"-"`
	// OtherClusters names the nodes at discovery.seed_hosts that belong to another
	// cluster, as this node has found them.
	OtherClusters []string `json:"-"`
}

// MemberHealth is what a leader knows about a member.
type MemberHealth struct {
	// Healthy: it answers, hears from its leader, and its state is nearly up to date.
	Healthy bool `json:"healthy"`
	// Silence is for how long it has not answered a leader, in milliseconds; -1: no
	// answer is known.
	Silence int64 `json:"silence"`
	// Uncallable: the leader hears from it and cannot connect to it.
	Uncallable bool `json:"uncallable,omitempty"`
	// Damage repeats the Problem of a Damaged member. Only nodes of 0.9.0 read it.
	Damage string `json:"damage,omitempty"`
	// Behind is set if the member lacks an entry that was committed BehindAfter ago.
	Behind bool `json:"behind,omitempty"`
	// Problem says why the member is damaged or not Healthy, if the leader knows.
	Problem codes.Problem `json:"problem,omitzero"`
	// MemoryLimit is from the member's latest answer to any leader, in bytes; 0 is unknown.
	MemoryLimit int64 `json:"memory_limit,omitempty"`
}

// Damaged reports whether the member has asked for its repair, and has not been repaired.
func (h MemberHealth) Damaged() bool {
	return h.Problem.Is(codes.ProblemUnrepaired, codes.ProblemRollback)
}

// BehindAfter is how long a member may lack a committed entry before it counts as catching up. The number of
// entries that it lacks says little, because a few large entries take minutes on a slow link.
const BehindAfter = 10 * time.Second

// SilentAfter is how long a member may not have answered the leader before it counts as
// unreachable: a little longer than a question may take.
const SilentAfter = 1200 * time.Millisecond

// Silent reports whether the member counts as unreachable.
func (m MemberHealth) Silent() bool { return m.Silence < 0 || m.Silence > SilentAfter.Milliseconds() }
