package powerloss_test

import (
	"encoding/json"
	"strings"
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/test/powerloss"
)

// single records a single node, and the operations of its clients.
func single(t testing.TB, snapshots bool, tokens int) (story, *history) {
	t.Helper()
	root := newDir(t, "node")
	s := start{Name: "node", Dir: root, Settings: reservedPort(t), Snapshots: snapshots}
	var h history
	cmd := shipped(programtest.MustBuild(t), s)
	if snapshots {
		cmd = as(t, "node", s.text(t))
	}
	server := newServer(t, cmd, root)
	h.work(t, "the", 3, tokens, server.ready().URL)
	rec := server.stop()
	h.find(t, rec)
	js := newJudges(t, parallel)
	return story{rec: rec, name: t.Name(), judge: func(c powerloss.Crash, image string) verdict {
		live, dead := h.at(c.At)
		return js.judge(job{Nodes: []start{s.onImage(image)}, Live: live, Dead: dead, Patience: impatience})
	}}, &h
}

// text is the argument of the node's program.
func (s start) text(t testing.TB) string {
	t.Helper()
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestANodeKeepsWhatItHasAcknowledged(t *testing.T) {
	t.Parallel()
	s, _ := single(t, false, 8)
	s.mustHold(t, s.draws(*flags.images))
}

func TestANodeWithSnapshotsKeepsWhatItHasAcknowledged(t *testing.T) {
	t.Parallel()
	s, _ := single(t, true, 24)
	snapshots := 0
	for _, e := range s.rec.Events {
		if e.Op == powerloss.Rename && strings.Contains(e.To, "snapshots") {
			snapshots++
		}
	}
	if snapshots < 3 {
		t.Fatalf("%d snapshots were taken", snapshots)
	}
	s.mustHold(t, s.draws(*flags.images))
}

func TestABootstrappingNodeResumesAfterAPowerCut(t *testing.T) {
	t.Parallel()
	s, h := single(t, false, 1)
	created := h.ops[0].acked
	s.mustHold(t, append(s.everywhere(created), s.torn(created)...))
}

func TestARandomFirstPasswordIsNeverLost(t *testing.T) {
	t.Parallel()
	root := newDir(t, "node")
	s := start{Name: "node", Dir: root, Settings: reservedPort(t), Random: true}
	server := newServer(t, shipped(programtest.MustBuild(t), s), root)
	server.ready()
	rec := server.stop()
	js := newJudges(t, parallel)
	bootstrap := story{rec: rec, name: t.Name(), judge: func(_ powerloss.Crash, image string) verdict {
		return js.judge(job{Nodes: []start{s.onImage(image)}, Patience: impatience})
	}}
	bootstrap.mustHold(t, sample(bootstrap.everywhere(len(rec.Events)), 2**flags.images))
}
