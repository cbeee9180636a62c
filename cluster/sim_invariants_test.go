package cluster

import (
	"cmp"
	"runtime"
	"slices"
	"strconv"

	"github.com/hashicorp/raft"
)

// A node whose Raft and store disagree loses data only after several more accidents, which few runs draw. So these
// checks fail a run at the step that causes the disagreement.

// newestSnapshot returns a snapshot of index 0 if the disk has none. The caller holds d.mu.
func (d *simDisk) newestSnapshot() *raft.SnapshotMeta {
	if len(d.snapshots) == 0 {
		return new(raft.SnapshotMeta)
	}
	return &d.snapshots[0].meta
}

// entryAt returns the entry at an index, or the end of the newest snapshot in its place. The caller holds d.mu.
func (d *simDisk) entryAt(index uint64) (entry raft.Log, found bool) {
	if snapshot := d.newestSnapshot(); snapshot.Index == index {
		return raft.Log{Index: index, Term: snapshot.Term}, true
	}
	found = d.GetLog(index, &entry) == nil
	return entry, found
}

// checkAppend fails the run unless the log's terms still ascend, without a gap, once the entries are stored.
func (l *simLife) checkAppend(entries []*raft.Log) {
	if l.wire.dead() {
		return
	}
	l.disk.mu.Lock()
	previous, found := l.disk.entryAt(entries[0].Index - 1)
	last, _ := l.disk.LastIndex()
	l.disk.mu.Unlock()
	switch {
	case !found:
		l.violates("stores entry %d after a gap", entries[0].Index)
	case entries[0].Index <= last: // older terms could remain after the new entries
		l.violates("stores entry %d, although its log reaches %d", entries[0].Index, last)
	case !slices.IsSortedFunc(append([]*raft.Log{&previous}, entries...), func(a, b *raft.Log) int { return cmp.Compare(a.Term, b.Term) }):
		l.violates("stores terms that descend after entry %d of term %d", previous.Index, previous.Term)
	default:
		l.node.world.stored(l.node.id, &previous, entries)
	}
}

// noteSnapshot records whether a snapshot that is about to be stored leaves a stale suffix: entries after its end
// that are not from the leader's log. They stay until the leader sends others (docs/internals/raft.md).
func (l *simLife) noteSnapshot(end logPosition) {
	l.disk.mu.Lock()
	defer l.disk.mu.Unlock()
	if entry, found := l.disk.entryAt(end.Index); found && entry.Term != end.Term {
		last, _ := l.disk.LastIndex()
		l.staleSuffix.Store(last > end.Index)
	}
}

// betweenSteps reports whether Raft's main goroutine is at the point, and has written nothing since its last step.
// Raft decodes the sender of each message first. A follower's append can follow a truncation in the same step.
func (l *simLife) betweenSteps(point string) bool {
	return point == "DecodePeer" || point == "Set" || (point == "StoreLogs" && l.cluster.raft.State() == raft.Leader)
}

// checkRaft fails the run unless Raft has the store's snapshot, last entry and members. Only Raft's main
// goroutine may call it, between two steps.
func (l *simLife) checkRaft() {
	r := l.cluster.raft
	last, covered, members := l.storedView()
	if applied := r.AppliedIndex(); applied < covered {
		l.violates("has stored a snapshot up to entry %d, but has applied only entry %d", covered, applied)
	}
	// Stats is too slow for every step, and Raft's last term changes only with an entry or a snapshot.
	if r.LastIndex() != last.Index || l.checkedTerm != last.Term {
		if own := lastEntryOf(r); own != last {
			l.violates("takes entry %d of term %d for its last, but has stored entry %d of term %d", own.Index, own.Term, last.Index, last.Term)
		}
		l.checkedTerm = last.Term
	}
	if own := l.cluster.configuration(); !slices.Equal(own, members) {
		l.violates("counts the members %v, but its log has %v", own, members)
	}
	if l.violated.Load() && r.State() != raft.Leader {
		runtime.Goexit() // with the next message, Raft may panic before the run has reported anything
	}
}

// storedView returns the store's last entry, the end of its snapshot, and its latest members outside of a stale suffix.
func (l *simLife) storedView() (last logPosition, covered uint64, members []raft.Server) {
	d := l.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	snapshot := d.newestSnapshot()
	index, _ := d.LastIndex()
	entry, _ := d.entryAt(max(index, snapshot.Index))
	last = logPosition{entry.Index, entry.Term}
	for ; index > snapshot.Index && !l.staleSuffix.Load(); index-- {
		if d.GetLog(index, &entry) == nil && entry.Type == raft.LogConfiguration {
			return last, snapshot.Index, l.membersIn(&entry)
		}
	}
	return last, snapshot.Index, snapshot.Configuration.Servers
}

// membersIn decodes a configuration. It caches the result, because decoding at every step would slow a run down.
func (l *simLife) membersIn(entry *raft.Log) []raft.Server {
	if at := (logPosition{entry.Index, entry.Term}); at != l.decodedAt {
		l.decodedAt, l.decoded = at, raft.DecodeConfiguration(entry.Data).Servers
	}
	return l.decoded
}

// lastEntryOf returns the end of r's log or of its snapshot, whichever is later. If both end at the same index, the
// snapshot has replaced the entry.
func lastEntryOf(r *raft.Raft) logPosition {
	stats := r.Stats()
	endOf := func(part string) (end logPosition) {
		end.Index, _ = strconv.ParseUint(stats["last_"+part+"_index"], 10, 64) // Raft has formatted both numbers
		end.Term, _ = strconv.ParseUint(stats["last_"+part+"_term"], 10, 64)
		return end
	}
	if log := endOf("log"); log.Index > endOf("snapshot").Index {
		return log
	}
	return endOf("snapshot")
}

// violates fails the run. It reports only the first violation of a life, because later steps would repeat it.
func (l *simLife) violates(format string, args ...any) {
	if !l.wire.dead() && !l.violated.Swap(true) {
		l.node.world.fail(l.node.id+" "+format, args...)
	}
}
