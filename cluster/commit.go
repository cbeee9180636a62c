package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/cluster/raftstore"
)

// Commit has the leader commit the entry. It returns nil once a leader has applied the
// entry, and this node's own machine holds it too. So what was created through this node
// is there when the node answers, and the next round of any other node covers it.
//
// Commit sends the same bytes again for as long as ctx allows, so the machine must make a
// second application harmless. ErrNoLeader and ErrNotMember mean that nothing happened,
// ErrOutcomeUnknown that it may have. An entry that the machine's Check refuses is refused with
// that error.
//
// A term other than AnyTerm is for decisions that only the leader of that term could
// make: this node proposes the entry while it leads in that term, or not at all.
func (c *Cluster) Commit(ctx context.Context, term uint64, entry []byte) error {
	_, err := c.submit(ctx, rpcPropose, term, entry)
	return err
}

// Revoke commits an entry that takes authority away, and waits until no member can still
// answer from a state without it. ErrOutcomeUnknown may also mean that the entry was applied,
// and that a member could not be waited for in time.
func (c *Cluster) Revoke(ctx context.Context, term uint64, entry []byte) (peer.Confirmation, error) {
	return c.submit(ctx, rpcRevoke, term, entry)
}

// RevokeAll is Revoke for one or more entries, which share a message and a barrier. After ErrOutcomeUnknown, any
// of them may be applied.
func (c *Cluster) RevokeAll(ctx context.Context, entries [][]byte) (peer.Confirmation, error) {
	return c.submit(ctx, rpcRevoke, peer.AnyTerm, entries...)
}

// submit takes several entries only for rpcRevoke.
func (c *Cluster) submit(ctx context.Context, how string, term uint64, entries ...[]byte) (peer.Confirmation, error) {
	for _, entry := range entries {
		if err := c.cfg.Machine.Check(entry); err != nil {
			return peer.Confirmation{}, fmt.Errorf("cluster: entry refused: %w", err)
		}
	}
	var (
		answer  commitAnswer
		unknown bool // an attempt may have been carried out
	)
	err := c.toLeader(ctx, term, func(leader string) (err error) {
		if how == rpcPropose && term == peer.AnyTerm {
			answer, err = c.proposalsTo(leader).add(ctx, entries[0])
		} else {
			answer, err = c.send(ctx, leader, how, entries)
		}
		unknown = unknown || mayBeDone(err)
		return err
	})
	if err != nil && unknown {
		return peer.Confirmation{}, peer.ErrOutcomeUnknown
	}
	if err != nil {
		return peer.Confirmation{}, err
	}
	if c.index() >= answer.Index {
		return answer.Confirmation, nil
	}
	ctx, cancel := c.whileOpen(ctx)
	defer cancel()
	if err := c.cfg.Machine.Wait(ctx, answer.Index); err != nil {
		return peer.Confirmation{}, peer.ErrOutcomeUnknown
	}
	return answer.Confirmation, nil
}

// send is one attempt to have the leader commit the entries, in one message.
func (c *Cluster) send(ctx context.Context, leader, how string, entries [][]byte) (answer commitAnswer, err error) {
	if c.leaderID() != leader { // the entries have waited for an earlier message
		return answer, peer.ErrNotLeader
	}
	ctx, cancel := c.whileLeader(ctx, leader, c.attempt(how))
	defer cancel()
	if leader == c.cfg.Self.ID {
		return c.commitHere(ctx, how, entries)
	}
	err = c.wire.call(ctx, leader, how, raftstore.Pack(entries), &answer)
	c.shim.LearnCommit(leader, answer.Index, answer.Term)
	return answer, err
}

// toLeader calls try with the current leader until it succeeds. For a given term it tries
// once, and only at this node.
func (c *Cluster) toLeader(ctx context.Context, term uint64, try func(leader string) error) error {
	if term == peer.AnyTerm {
		return c.retry(ctx, try)
	}
	if !c.leadsIn(term) {
		return peer.ErrNoLeader
	}
	err := try(c.cfg.Self.ID)
	if errors.Is(err, peer.ErrNotLeader) {
		return peer.ErrNoLeader
	}
	return err
}

// attempt returns how long one try may take. A revocation may have to wait for a lease,
// and a shorter try would propose it again for nothing. The same holds for a new node
// that replaces a member.
func (c *Cluster) attempt(how string) time.Duration {
	if how != rpcRevoke && how != peer.RPCAdmit && how != peer.RPCRepair {
		return c.timing.Attempt
	}
	lease := c.cfg.Registry.Freshness().outstanding()
	return c.timing.Attempt + lease + c.timing.margin(lease)
}

type commitAnswer struct {
	logPosition
	peer.Confirmation
}

// mayBeDone reports whether an attempt that failed may have been carried out.
func mayBeDone(err error) bool {
	return errors.Is(err, peer.ErrOutcomeUnknown) || errors.Is(err, peer.ErrLost)
}

// propose answers a member that sends entries to this leader.
func (c *Cluster) propose(ctx context.Context, from string, body []byte) (any, error) {
	return c.handleSubmit(ctx, rpcPropose, from, body)
}

// revoke answers a member that sends a revocation to this leader.
func (c *Cluster) revoke(ctx context.Context, from string, body []byte) (any, error) {
	return c.handleSubmit(ctx, rpcRevoke, from, body)
}

func (c *Cluster) handleSubmit(ctx context.Context, how, from string, body []byte) (any, error) {
	if err := c.requireMember(from); err != nil {
		return nil, err
	}
	entries, err := raftstore.Unpack(body)
	if err != nil {
		return nil, &peer.Refusal{Reason: err.Error()}
	}
	_, ready := c.leading()
	for _, entry := range entries {
		switch err := c.cfg.Machine.Check(entry); {
		case err != nil && !ready: // its state may still lack the cluster's feature level
			return nil, peer.ErrNotLeader
		case err != nil:
			return nil, &peer.Refusal{Reason: err.Error()}
		}
	}
	var ends []func(error)
	if c.cfg.Proposing != nil {
		for _, entry := range entries {
			ends = append(ends, c.cfg.Proposing(ctx, entry))
		}
	}
	a, err := c.commitHere(ctx, how, entries)
	for _, end := range ends {
		end(err)
	}
	return a, err
}

// commitHere commits entries on this leader. A revocation that is sent again waits for
// its barrier again: that it was applied before does not show which members hold it.
func (c *Cluster) commitHere(ctx context.Context, how string, entries [][]byte) (a commitAnswer, err error) {
	r, ok := c.leading()
	if how == rpcRevoke && !ok || c.disk.stalled() > 0 || c.stepDown.leaves() {
		return a, peer.ErrNotLeader
	}
	index, err := c.apply(ctx, entries)
	if err == nil && how == rpcRevoke {
		a.Confirmation, err = c.barriers.wait(ctx, r, index)
	}
	a.logPosition = c.applied(index)
	return a, err
}

// maxBatch bounds the entries that share a record of Raft's log, in bytes. Raft counts only
// records where it limits its cache and its writes.
const maxBatch = 8000

// fitting returns how many of the first items fit into the limit together; at least one, if
// there is any.
func fitting[T any](items []T, limit int, size func(T) int) int {
	for i, item := range items {
		if limit -= size(item); limit < 0 {
			return max(1, i)
		}
	}
	return len(items)
}

// apply appends entries to the log of this leader, waits until they are applied, and returns
// the index of the last one. ErrNotLeader means that none was appended, ErrOutcomeUnknown
// that some may have been.
func (c *Cluster) apply(ctx context.Context, entries [][]byte) (index uint64, err error) {
	var records [][]byte // all of them first, so that Raft writes them together
	for len(entries) > 0 {
		n := fitting(entries, maxBatch, func(entry []byte) int { return len(entry) })
		records, entries = append(records, raftstore.Pack(entries[:n])), entries[n:]
	}
	futures, until := make([]raft.ApplyFuture, len(records)), time.Now().Add(c.timing.Attempt)
	for i, record := range records {
		futures[i] = c.raft.Apply(record, max(1, time.Until(until))) // 0 would be without limit
	}
	return outcomeOf(ctx, futures)
}

// outcomeOf waits until all entries are applied, as apply does.
func outcomeOf(ctx context.Context, futures []raft.ApplyFuture) (index uint64, err error) {
	refused := 0
	for _, f := range futures {
		switch err := await(ctx, f); {
		case err != nil && errors.Is(appendError(err), peer.ErrNotLeader):
			refused++
		case err != nil:
			return 0, appendError(err)
		case f.Response() != nil:
			return 0, peer.ErrOutcomeUnknown // committed, and not applied: this node is about to stop
		default:
			index = f.Index()
		}
	}
	switch refused {
	case 0:
		return index, nil
	case len(futures):
		return 0, peer.ErrNotLeader
	default:
		return 0, peer.ErrOutcomeUnknown
	}
}
