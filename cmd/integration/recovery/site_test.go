package recovery_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

const runbook = "docs/operate/damage.md"

// site is a cluster with a token that is valid, and one that was revoked.
type site struct {
	*nodetest.Cluster
	t             *testing.T
	log           *testkit.Log // of all nodes
	kept, revoked nodetest.Option
	crashes       bool // whether a sweep damages the files that a crash leaves
}

// The names of the two tokens. A test finds them in the files.
const keptName, revokedName = "kept-token", "revoked-token"

// withoutSnapshots and withSnapshots choose whether the nodes' data is in their logs alone.
func withoutSnapshots(*node.Options) {}

func withSnapshots(o *node.Options) {
	o.Timing.SnapshotThreshold, o.Timing.TrailingLogs, o.Timing.SnapshotInterval = 8, 4, 100*time.Millisecond
}

func newSite(t *testing.T, nodes int, tune func(*node.Options)) *site {
	t.Helper()
	s := &site{t: t, log: new(testkit.Log)}
	t.Cleanup(func() { testkit.ShowLog(t, "the nodes", s.log.String()) })
	s.Cluster = nodetest.StartWith(t, nodes, nodetest.Options{Settings: []string{story.AuditOn}, Tune: func(name string, o *node.Options) {
		o.Logger = slog.New(slog.NewTextHandler(s.log, nil)).With("node", name)
		tune(o)
	}})
	s.kept, s.revoked = nodetest.Bearer(story.Create(t, s.Leader(), keptName)), nodetest.Bearer(story.Create(t, s.Leader(), revokedName))
	return s
}

func (s *site) revoke() {
	s.t.Helper()
	story.Must(s.t, s.Leader(), http.MethodDelete, story.Tokens+"/"+revokedName, "")
}

// fill creates that many further tokens.
func (s *site) fill(prefix string, count int) {
	s.t.Helper()
	for i := range count {
		story.Create(s.t, s.Leader(), fmt.Sprint(prefix, i))
	}
}

// awaitSnapshots waits until every running node has a snapshot with all changes so far.
func (s *site) awaitSnapshots() {
	s.t.Helper()
	index, _ := s.Leader().Fingerprint()
	s.fill(fmt.Sprint("after-", index, "-"), 10)
	for _, n := range s.Running() {
		testkit.Eventually(s.t, "a snapshot at "+n.Name, func() bool {
			_, end := story.NewestSnapshot(n)
			return end >= index
		})
	}
}

// flipRevocation changes the token's name in the entry that deletes it.
func (s *site) flipRevocation(n *nodetest.Node) {
	s.t.Helper()
	if _, err := os.Stat(story.JournalFile(n)); err == nil { // a stop removes it, and only a change creates it again
		s.extendLog(n)
	}
	story.FlipIn(s.t, story.LogFile(n), `"name":"`+revokedName)
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) emptyLog(n *nodetest.Node) { s.must(os.Truncate(story.LogFile(n), 0)) }

// obstruct puts a directory in place of a file, which can then be neither read nor written, even by root.
func (s *site) obstruct(path string) (undo func()) {
	s.must(os.Rename(path, path+".away"))
	s.must(os.Mkdir(path, 0o700))
	return func() {
		s.must(os.Remove(path))
		s.must(os.Rename(path+".away", path))
	}
}

// wantRightAnswers checks the two tokens at every running node.
func (s *site) wantRightAnswers() {
	s.t.Helper()
	for _, n := range s.Running() {
		story.WantStatus(s.t, http.StatusOK, n.Do(http.MethodGet, story.WhoAmI, "", s.kept), "the valid token at "+n.Name)
		story.WantStatus(s.t, http.StatusUnauthorized, n.Do(http.MethodGet, story.WhoAmI, "", s.revoked), "the revoked token at "+n.Name)
	}
}

// awaitRepair waits until a node has another id, and the cluster is whole again.
func (s *site) awaitRepair(n *nodetest.Node, damagedID string) {
	s.t.Helper()
	testkit.Eventually(s.t, "the repair of "+n.Name, func() bool { return n.ID() != damagedID })
	story.WantOneCluster(s.t, s.Cluster, len(s.Running()))
	story.Healthy(s.t, s.Cluster, "green", (len(s.Running())-1)/2)
	s.wantRightAnswers()
}

// awaitText waits until a node's response to a GET has all the texts.
func (s *site) awaitText(n *nodetest.Node, path string, texts ...string) {
	s.t.Helper()
	s.Eventually(fmt.Sprint(texts, " at ", path), func() error {
		body := n.Do(http.MethodGet, path, "").Body
		for _, text := range texts {
			if !strings.Contains(body, text) {
				return fmt.Errorf("it has %s", body)
			}
		}
		return nil
	})
}

func (s *site) awaitLog(text string) {
	s.t.Helper()
	testkit.Eventually(s.t, "the log to say: "+text, func() bool { return s.log.Count(text) > 0 })
}

// begin starts a damaged node at the addresses that it had, and returns while it waits for its repair.
func (s *site) begin(n *nodetest.Node) *nodetest.Starting {
	s.t.Helper()
	const asks = "asks the cluster to replace it"
	before := s.log.Count(asks)
	n.KeepAddress()
	starting := n.Begin()
	testkit.Eventually(s.t, n.Name+" to ask for its repair", func() bool { return s.log.Count(asks) > before })
	return starting
}

func (s *site) others(n *nodetest.Node) (others []*nodetest.Node) {
	for _, other := range s.Nodes {
		if other != n {
			others = append(others, other)
		}
	}
	return others
}
