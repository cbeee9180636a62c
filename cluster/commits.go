package cluster

import (
	"sync"

	"github.com/hashicorp/raft"
)

// A follower learns of a commit with the leader's next message. Without new entries, Raft
// sends that only after Timing.Commit. But a request that waits for an entry here has an answer of
// the leader, which shows that the entry is committed. So this node gives its Raft the
// leader's next message itself.

// logPosition is an index in a term.
type logPosition struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term,omitempty"` // 0: not known
}

// commits tells this node's Raft what the leader has committed.
type commits struct {
	c       *Cluster
	changed broadcast

	mu        sync.Mutex
	leader    string
	committed logPosition // by that leader in its term
	newest    logPosition // the latest entry that was written to this node's log
}

// applied is the index, which this node has applied, as a leader reports it to a member.
func (c *Cluster) applied(index uint64) logPosition {
	term := c.raft.CurrentTerm()
	if c.raft.State() != raft.Leader || c.raft.CurrentTerm() != term {
		term = 0
	}
	return logPosition{index, term}
}

// learn records what a leader has reported.
func (cs *commits) learn(leader string, p logPosition) {
	cs.mu.Lock()
	if p.Term > cs.committed.Term || p.Term == cs.committed.Term && p.Index > cs.committed.Index {
		cs.leader, cs.committed = leader, p
	}
	cs.mu.Unlock()
	cs.changed.notify()
}

// resume records the last entry that was written before this node started. If it cannot be read,
// the leader's own messages report the commits.
func (cs *commits) resume(log raft.LogStore) {
	var last raft.Log
	if index, err := log.LastIndex(); err == nil && log.GetLog(index, &last) == nil {
		cs.wrote(&last)
	}
}

// wrote records what was written to this node's log.
func (cs *commits) wrote(entry *raft.Log) {
	cs.mu.Lock()
	cs.newest = logPosition{entry.Index, entry.Term}
	awaited := cs.committed.Index > cs.c.index()
	cs.mu.Unlock()
	if awaited { // usually the entry is written before it is committed
		cs.changed.notify()
	}
}

// newestTerm is that of the latest entry that was written to the log, or 0.
func (cs *commits) newestTerm() uint64 {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	return cs.newest.Term
}

// next returns the message by which the leader would report its commits once this log has
// the entries, or nil if Raft knows of them. An entry of the leader's term shows that the
// log is the leader's up to there.
func (cs *commits) next() *raft.AppendEntriesRequest {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	index := min(cs.committed.Index, cs.newest.Index)
	if cs.committed.Term != cs.newest.Term || index <= cs.c.raft.CommitIndex() {
		return nil
	}
	return &raft.AppendEntriesRequest{
		RPCHeader:         headerOf(cs.leader),
		Term:              cs.committed.Term,
		PrevLogEntry:      cs.newest.Index,
		PrevLogTerm:       cs.newest.Term,
		LeaderCommitIndex: index,
	}
}

func (cs *commits) run() {
	for cs.c.ctx.Err() == nil {
		changed := cs.changed.wait()
		if message := cs.next(); message != nil {
			cs.c.giveRaft(message)
		}
		select {
		case <-changed:
		case <-cs.c.ctx.Done():
		}
	}
}
