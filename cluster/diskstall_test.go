package cluster

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/internal/codes"
	"jeton/internal/testing/testkit"
)

// stallDisk makes the node's writes hang until recover is called.
func (m *member) stallDisk() (recover func()) {
	m.disk.Lock()
	return m.disk.Unlock
}

// Raft alone would still send its heartbeats. The others would follow it until the disk
// recovers, and nobody could write.
func TestALeaderWhoseDiskIsStalledIsReplaced(t *testing.T) {
	t.Parallel()
	for _, idle := range []bool{false, true} {
		t.Run(fmt.Sprintf("idle=%t", idle), func(t *testing.T) {
			t.Parallel()
			tm := newTeam(t, 3)
			stalled := tm.leader()
			others := tm.others(stalled)
			recovered := stalled.stallDisk()
			if !idle {
				others[0].commit(command{ID: "during"})
			}
			tm.eventually("another leader", func() bool { return tm.leaderOf(others...) != stalled })
			others[0].revokeSoon(command{ID: "revoked"})
			if stalled.Leads() || stalled.DiskStalled() == 0 {
				t.Error("the node with the stalled disk believes that it leads")
			}
			if stalled.journal.Count("the disk takes no writes") != 1 {
				t.Error("its log must say once that the disk is stalled")
			}
			recovered()
			stalled.commit(command{ID: "afterwards"})
			tm.waitEqual()
			tm.eventually("the log to say that the disk has recovered", func() bool { return stalled.journal.Count("the disk takes writes again") == 1 })
		})
	}
}

func (m *member) revokeSoon(c command) {
	m.team.t.Helper()
	if _, err := m.Revoke(within(m.team.t, patience), peer.AnyTerm, c.entry()); err != nil {
		m.team.t.Errorf("revoke at %s: %v", m.self.Name, err)
	}
}

func TestAFollowerWhoseDiskIsStalledIsUnhealthy(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	leader, stalled := tm.leader(), tm.follower()
	well := func() bool {
		o, known := leader.Overview()
		return known && o.Members[stalled.self.ID].Healthy && o.FailureTolerance == 1
	}
	tm.eventually("all to be healthy", well)
	recovered := stalled.stallDisk()
	tm.eventually("the leader to notice", func() bool {
		o, known := leader.Overview()
		return known && !o.Members[stalled.self.ID].Healthy && o.FailureTolerance == 0 && o.Members[stalled.self.ID].Problem.Is(codes.ProblemDiskStalled)
	})
	leader.commit(command{ID: "during"})
	recovered()
	tm.eventually("all to be healthy again", well)
	tm.waitEqual()
}

// Raft waits for the disk, and answers nothing. If the node did not either, it would count as
// dead, and be removed with its data.
func TestAMemberWhoseDiskIsStalledAnswersForItself(t *testing.T) {
	withoutRaceDetector(t)
	synctest.Test(t, func(t *testing.T) {
		w := newSimWorld(1, profile{beat: time.Second})
		time.Sleep(5 * time.Second) // for an election
		leader := w.leaders()[0]
		stalled := without([]string{"n0", "n1", "n2"}, leader)[0]
		w.byID(stalled).setStalled(true)
		if err := w.byID(leader).alive().cluster.Commit(t.Context(), peer.AnyTerm, simCommand{ID: "during", Op: simDelete, Name: "nothing"}.entry()); err != nil {
			t.Error(err)
		}
		for range 10 {
			time.Sleep(time.Second)
			s, err := w.byID(leader).alive().cluster.statusOf(t.Context(), stalled)
			if err != nil || s.LostLeader {
				t.Errorf("it answers %+v, %v", s, err)
			}
		}
		for _, n := range w.nodes {
			n.crash()
		}
		w.closing.Wait()
	})
}

// Nobody writes, so only the check of the disks reveals the stall.
func TestALeaderWhoseFollowersHaveStalledDisksStepsDown(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	leader := tm.leader()
	for _, m := range tm.others(leader) {
		recovered := m.stallDisk()
		defer func() {
			recovered()
			tm.eventually("the disk to recover", func() bool { return m.DiskStalled() == 0 }) // else its close fails
		}()
	}
	tm.eventually("the leader to step down", func() bool { return !leader.Leads() })
}

// fullDisk takes only writes that reuse space.
type fullDisk struct {
	raft.LogStore
	raft.StableStore
	err error
}

func (d *fullDisk) StoreLogs([]*raft.Log) error    { return d.err }
func (d *fullDisk) SetUint64([]byte, uint64) error { return nil }

func TestAFullDiskIsNoticedAlthoughItTakesSmallWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Cluster{disk: diskWatch{limit: time.Second, pause: func(string) {}, turn: make(chan struct{}, 1)}}
		disk := &fullDisk{err: errors.New("no space left on device")}
		log, stable := watchedLog{disk, &c.disk}, watchedStable{disk, &c.disk}
		fail := func() {
			_ = log.StoreLog(&raft.Log{Index: 1})
			if err := stable.SetUint64([]byte("CurrentTerm"), 0); err != nil {
				t.Fatal(err)
			}
		}
		for range 3 {
			if fail(); c.DiskStalled() == 0 {
				t.Error("the disk refuses the log's entries and counts as healthy")
			}
			time.Sleep(10 * time.Second)
		}
		disk.err = nil
		if fail(); c.DiskStalled() != 0 {
			t.Error("the disk takes entries again and still counts as stalled")
		}
		disk.err = errors.New("no space left on device")
		fail()
		if time.Sleep(time.Minute); c.DiskStalled() != 0 {
			t.Error("an old error still counts")
		}
	})
}

// Raft never gets the error of such a write, so only the stall shows that the disk is full.
func TestAWriteThatIsRetriedCountsAsAStall(t *testing.T) {
	t.Run("at a follower", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			f := newScripted(t, "self", "a", "b")
			f.MustAccept(1, at(1, 1), 1, entriesOf(1, 2, 5)...)
			f.drive.noEntries.Store(true)
			if f.Accepts(2, at(2, 1), 2, entriesOf(2, 3, 3)...) || f.DiskStalled() == 0 {
				t.Error("the node accepts an entry that it cannot store, or does not report its disk")
			}
		})
	})
	t.Run("at a leader", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			l := newScripted(t, "self")
			eventually(t, "the node to lead", l.Leads)
			synctest.Wait()
			l.drive.noEntries.Store(true)
			l.raft.AddNonvoter("a", "a", 0, 0)
			time.Sleep(time.Second) // on the bubble's clock
			if l.Leads() {
				t.Error("the node leads with a full disk")
			}
			l.drive.noEntries.Store(false)
			eventually(t, "the node to lead again", l.Leads)
		})
	})
}

func TestClosingDoesNotWaitForAStalledDisk(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 1)
	only := tm.members[0]
	recovered := only.stallDisk()
	tm.eventually("the stall to be noticed", func() bool { return only.DiskStalled() > 0 })
	closing := only.Cluster
	began := time.Now()
	if err := closing.Close(); !errors.Is(err, errStalled) {
		t.Errorf("closed with %v", err)
	}
	if took := time.Since(began); took > soon {
		t.Errorf("the close took %s", took)
	}
	recovered()
	only.stop()
	only.restart()
	tm.leader()
}
