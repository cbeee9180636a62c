package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

func smallSnapshots(timing *Timing) {
	timing.SnapshotThreshold, timing.TrailingLogs, timing.SnapshotInterval = 16, 4, 10*time.Millisecond
}

func (m *member) snapshots() int {
	found, _ := filepath.Glob(filepath.Join(m.dir, "snapshots", "*", "meta.json"))
	return len(found)
}

func TestANewNodeGetsASnapshotUnderLoad(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 2, smallSnapshots)
	write := func(from, to int) {
		for i := from; i < to; i++ {
			tm.members[i%2].commit(command{ID: fmt.Sprint("entry ", i)})
		}
	}
	write(0, 60)
	tm.eventually("a snapshot", func() bool { return tm.leader().snapshots() > 0 })
	done, writer := make(chan struct{}), tm.members[0]
	go func() {
		defer close(done)
		for i := range 100 {
			if err := writer.Commit(within(t, patience), peer.AnyTerm, command{ID: fmt.Sprint("meanwhile ", i)}.entry()); err != nil {
				t.Error(err)
			}
		}
	}()
	late := tm.join(tm.members[1])
	<-done
	tm.waitVoters(3)
	late.catchUp()
	if late.machine.restored() == 0 {
		t.Error("the new node received the whole log instead of a snapshot")
	}
	tm.waitEqual()
	if !late.machine.has("entry 0") || !late.machine.has("meanwhile 99") {
		t.Error("the new node lacks entries")
	}
}

func TestANodeRestartsFromItsSnapshot(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3, smallSnapshots)
	for i := range 60 {
		tm.members[i%3].commit(command{ID: fmt.Sprint("entry ", i)})
	}
	for _, m := range tm.members {
		tm.eventually("a snapshot", func() bool { return m.snapshots() > 0 })
	}
	for _, m := range tm.members {
		m.stop()
	}
	for _, m := range tm.members {
		m.restart()
		if m.machine.restored() == 0 {
			t.Errorf("%s did not start from its snapshot", m.self.Name)
		}
	}
	for i := range 30 {
		tm.members[i%3].commit(command{ID: fmt.Sprint("after ", i)})
	}
	tm.waitEqual()
	for i := range 60 {
		if id := fmt.Sprint("entry ", i); !tm.members[0].machine.has(id) {
			t.Errorf("%q is lost", id)
		}
	}
}

func TestANodeCatchesUpByASnapshotAfterALongPartition(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3, smallSnapshots)
	away := tm.follower()
	away.commit(command{ID: "before"})
	rest := tm.others(away)
	tm.split([]*member{away}, rest)
	for i := range 80 {
		rest[i%2].commit(command{ID: fmt.Sprint("meanwhile ", i)})
	}
	tm.heal()
	away.catchUp()
	if away.machine.restored() == 0 {
		t.Error("it received every entry instead of a snapshot")
	}
	if !away.machine.has("meanwhile 79") {
		t.Error("caught up without the latest entry")
	}
	tm.waitEqual()
}

func TestALargeStateGetsFewerSnapshots(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 1, smallSnapshots)
	m := tm.members[0]
	m.commit(command{ID: strings.Repeat("x", 100*snapshotPerEntry)})
	for i := range 16 {
		m.commit(command{ID: fmt.Sprint("entry ", i)})
	}
	tm.eventually("the next snapshot to wait for 100 entries", func() bool {
		_, due := m.backlog()
		return due >= 100
	})
}

func TestFilesArePrivate(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 2)
	for _, name := range []string{"raft.db", "peers.json"} {
		info, err := os.Stat(filepath.Join(tm.members[0].dir, name))
		if err != nil {
			t.Fatal(err)
		}
		if mode := info.Mode().Perm(); mode != 0o600 {
			t.Errorf("%s has mode %v", name, mode)
		}
	}
}

func TestEntriesThatShareARecordCountTowardASnapshot(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 1, smallSnapshots)
	m := tm.leader()
	var entries [][]byte
	for i := range 64 {
		entries = append(entries, command{ID: fmt.Sprint(i)}.entry())
	}
	if index, err := m.apply(t.Context(), entries); err != nil || index >= tm.timing.SnapshotThreshold {
		t.Fatalf("index %d, %v; want so few records that they alone need no snapshot", index, err)
	}
	tm.eventually("a snapshot", func() bool { return m.snapshots() > 0 })
}
