package fsm

import (
	"fmt"
	"testing"
)

const anHour = 60 * 60 * 1000

func withOutage(outage int64) *PutRecord {
	fields := Fields{Level: 5, JSON: fmt.Appendf(nil, `{"outage":"%dms"}`, outage)}
	return &PutRecord{Record: Record{Kind: ServiceKind, Name: "shop/catalog", Fields: fields, Outage: outage}}
}

// heartbeat is that of a node that has applied everything.
func (s *story) heartbeat(node string, now int64) *NoteOutages {
	return &NoteOutages{Node: OutageNode{ID: node, Horizon: now + 10, Index: s.Index()}, Now: now, Purge: true}
}

func (s *story) earlierOutage() int64 {
	if row, exists := s.Current().Outages().Service("shop/catalog"); exists {
		return row.Earlier
	}
	return -1
}

func TestALoweredOutageIsRememberedUntilNoNodeCanUseIt(t *testing.T) {
	s := newStory(t)
	s.mustDo(withOutage(anHour))
	s.mustDo(s.heartbeat("a", 1000), s.heartbeat("b", 1000))

	s.do(withOutage(1000))
	s.mustDo(s.heartbeat("a", 2000))
	want(t, "while b may lack the change", s.earlierOutage(), anHour)
	s.mustDo(s.heartbeat("b", 3000))
	want(t, "once both have it", s.earlierOutage(), 0)

	s.mustDo(&DeleteRecord{Kind: ServiceKind, Name: "shop/catalog"})
	s.restore(saved(t, s.Machine))
	s.mustDo(s.heartbeat("a", 4000))
	want(t, "after the deletion", s.earlierOutage(), 1000)
	s.mustDo(s.heartbeat("a", 5000))
	want(t, "when the time of b is over", s.Current().Outages().InUse(), false)
}

func TestAGuardsRowLastsForItsOutageAfterItsNodeHasLostIt(t *testing.T) {
	s := newStory(t)
	opened := s.heartbeat("a", 1000)
	opened.Guard = &OutageGuard{Key: "shop/catalog/1", Node: "a", Outage: anHour}
	s.mustDo(opened, s.heartbeat("a", 2*anHour))
	want(t, "while its node has it", s.Current().Outages().InUse(), true)

	restarted := s.heartbeat("a", 2*anHour+5000)
	restarted.Vanished = []string{"shop/catalog/1"}
	s.mustDo(restarted, s.heartbeat("a", 3*anHour+10))
	want(t, "an hour after the previous horizon", s.Current().Outages().InUse(), true)
	s.mustDo(s.heartbeat("a", 3*anHour+11))
	want(t, "afterwards", s.Current().Outages().InUse(), false)
}

func TestADelayedStopDoesNotHideTheNodesNextProcess(t *testing.T) {
	s := newStory(t)
	stop := s.heartbeat("a", 1000)
	stop.Node.Stopped = true
	s.mustDo(s.heartbeat("a", 2000), stop)
	node, _ := s.Current().Outages().Node("a")
	want(t, "the row", *node, OutageNode{ID: "a", Horizon: 2010})
}

func TestEveryRestoreOfADifferentClustersBackupStartsTheWarningsAgain(t *testing.T) {
	own := bootstrap().Cluster.UUID
	for level, warns := range map[int]bool{everyRestoreLevel - 1: false, everyRestoreLevel: true} { // earlier entries must replay unchanged
		s := bootstrapped(t)
		s.mustDo(&RaiseLevel{Level: level, Members: s.everybody().Members})
		for i, c := range []struct {
			about  string
			source BackupSource
			warns  bool
		}{
			{"its own backup", BackupSource{ClusterUUID: own}, false},
			{"an unrelated cluster", BackupSource{ClusterUUID: "lost"}, warns},
			{"that cluster again", BackupSource{ClusterUUID: "lost"}, warns},
			{"a descendant", BackupSource{ClusterUUID: "copy", Lineage: []string{own}}, warns},
			{"its own later backup", BackupSource{ClusterUUID: own, Lineage: []string{"lost", "copy"}}, false},
		} {
			want(t, c.about, s.restored(fmt.Sprint("r", i), c.source), OK)
			row, exists := s.Current().Outages().Node(LostCluster)
			want(t, fmt.Sprintf("warnings at level %d after %s", level, c.about), exists && row.Forgotten == nil, c.warns)
			s.do(&ForgetInstance{Node: LostCluster})
		}
	}
}
