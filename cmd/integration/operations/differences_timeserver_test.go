package operations_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// setAllClocks does what a wrong time server does.
func (w *world) setAllClocks(d time.Duration) {
	for _, n := range w.Nodes {
		w.machine(n.Name).setClock(d)
	}
}

// leap sets all clocks ahead, and waits until every node has noticed.
func (w *world) leap(d time.Duration) {
	w.t.Helper()
	w.setAllClocks(d)
	for _, n := range w.Nodes {
		w.logs(n, "leaped ahead")
	}
}

// startSkipping starts three nodes. skip lets time pass at once on all machines, also on their boot clocks.
func startSkipping(t *testing.T) (w *world, skip func(time.Duration)) {
	t.Helper()
	testkit.OnlyVirtual(t, "the boot clock is real and cannot skip")
	var skipped atomic.Int64
	return start(t, 3, func(_ string, o *node.Options) {
		wall, boot := o.Now, o.Machine.Clock
		o.Now = func() time.Time { return wall().Add(time.Duration(skipped.Load())) }
		o.Machine.Clock = func() time.Duration { return boot() + time.Duration(skipped.Load()) }
	}), func(d time.Duration) { skipped.Add(int64(d)) }
}

func TestTheDowntimeOfOneVoterIsNoLeap(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w, skip := startSkipping(t)
		w.upkeepRuns(w.Leader())
		n := w.Follower()
		n.Stop()
		skip(time.Hour)
		n.Restart()
		w.WaitReady()
		w.upkeepRuns(n)
		if log := w.machine(n.Name).log.String(); strings.Contains(log, "leaped ahead") {
			t.Errorf("the node holds off:\n%s", log)
		}
	})
}

func TestALeapBecomesTheLowerBoundOnlyAfterItsHold(t *testing.T) {
	t.Parallel()
	for ahead, status := range map[time.Duration]int{0: http.StatusOK, 25 * time.Hour: http.StatusServiceUnavailable} {
		t.Run(ahead.String(), func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				w, skip := startSkipping(t)
				w.leap(year)
				skip(ahead)
				time.Sleep(90 * time.Second) // the nodes save their time once a minute
				corrected := w.Nodes[0]
				w.Nodes[2].Stop()
				corrected.Stop()
				w.machine(corrected.Name).setClock(0)
				corrected.Restart()
				w.diagnoses(w.Nodes[1], "the clock of node0")
				story.Answers(t, w.Cluster, corrected, status, "/readyz")

				w.setAllClocks(0)
				w.WaitReady()
			})
		})
	}
}

func TestAWrongTimeServerDeletesNothing(t *testing.T) {
	t.Parallel()
	for says, wrong := range map[string]time.Duration{"leaped ahead": year, "set back": -year} {
		t.Run(says, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				w := start(t, 3, nil)
				before := w.issue(w.Leader(), "before")

				w.setAllClocks(wrong)
				w.reports(w.Follower(), says, "365 days", "24 hours")
				for _, n := range w.Nodes {
					w.logs(n, says) // until then, the node would date a join token by the previous time
				}
				w.upkeepRuns(w.Leader())
				restarted := w.Follower()
				restarted.Stop()
				restarted.Restart()
				w.machine("node3").setClock(wrong)
				for _, n := range []*nodetest.Node{restarted, w.Add()} {
					w.WaitReady()
					w.lead(n)
					w.logs(n, says)
					w.upkeepRuns(n)
				}

				w.setAllClocks(0)
				for _, n := range w.Nodes {
					w.logs(n, "resumed purging")
				}
				w.accepts(before)
				w.must(w.Prepare("node4").TryStart(before.join))
			})
		})
	}
}

func TestAVoterThatRestartsFarBehindWaitsAndKeepsItsCertificate(t *testing.T) {
	t.Parallel()
	for name, remedy := range map[string]func(w *world, wrong, down *nodetest.Node){
		"until its clock is corrected": func(w *world, wrong, _ *nodetest.Node) { w.machine(wrong.Name).setClock(0) },
		"until a majority agrees":      func(_ *world, _, down *nodetest.Node) { down.Restart() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				w := start(t, 3, nil)
				right, wrong, down := w.Nodes[0], w.Nodes[1], w.Nodes[2]
				expired := nodetest.Bearer(story.BearerOf(t, story.Must(t, right, http.MethodPost, story.Tokens+"/brief", `{"expiration":"2s"}`)))
				story.Answers(t, w.Cluster, wrong, http.StatusUnauthorized, story.WhoAmI, expired)
				certificate := w.certificate(wrong)
				down.Stop()
				w.machine(wrong.Name).setClock(-year)

				for _, leader := range []*nodetest.Node{right, wrong} {
					wrong.Stop()
					wrong.Restart()
					testkit.Eventually(t, leader.Name+" to lead", func() bool {
						right.Do(http.MethodPost, "/_jeton/leadership/_transfer", `{"node":"`+leader.Name+`"}`)
						return leader.Leads()
					})
					w.diagnoses(right, "the clock of node1 is 365 days behind")
					w.upkeepRuns(right)
					for _, path := range []string{story.WhoAmI, "/readyz"} {
						if a := wrong.Do(http.MethodGet, path, "", expired); a.Status != http.StatusServiceUnavailable || !strings.Contains(a.Body, "365 days behind") {
							t.Errorf("%s while %s leads: %d %s", path, leader.Name, a.Status, a.Body)
						}
					}
				}
				story.Must(t, right, http.MethodDelete, story.Tokens+"/brief", "")

				remedy(w, wrong, down)
				w.WaitReady()
				w.accepts(w.issue(wrong, "after"))
				if w.certificate(wrong) != certificate {
					t.Error("the node has replaced its certificate")
				}
			})
		})
	}
}

func TestALoneNodeThatRestartsFarBehindOnlyReportsIt(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := start(t, 1, nil)
		n := w.Nodes[0]
		before := w.issue(n, "before")
		n.Stop()
		w.setAllClocks(-year)
		n.Restart()
		w.reports(n, "set back by 365 days")
		w.accepts(before)
	})
}

func (w *world) certificate(n *nodetest.Node) string {
	w.t.Helper()
	text, err := os.ReadFile(filepath.Join(story.DataDir(n), "node.crt"))
	w.must(err)
	return string(text)
}
