package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestAReplacedNodeTakesItsAuditHistoryAlongAndTheCommandsSaySo(t *testing.T) {
	t.Parallel()
	for _, removal := range []string{"node remove node0", "node leave"} {
		testkit.Virtual(t, func(t *testing.T) {
			started := time.Now()
			c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true"}})
			old := newOwner(operatorAt(t, c.Nodes[0]), "shop/first")
			time.Sleep(15 * time.Second)
			joined := time.Now()
			next := old.at(c.Add())
			c.Add()
			c.WaitReady()
			begins := func(want time.Time, lacks bool) {
				t.Helper()
				got := next.run("audit", "--only", "changes", "-o", "json")
				note := regexp.MustCompile(`history .* begins at (\S+Z).*`).FindStringSubmatch(got.stderr)
				if note == nil || !strings.Contains(got.stdout, note[0]) {
					t.Fatalf("the text and the JSON must say where the history begins: %s", got.stderr)
				}
				if strings.Count(got.stderr, "begins at") != 1 || strings.Contains(got.stderr, "may lack") {
					t.Errorf("one sentence must speak for all nodes: %s", got.stderr)
				}
				at, _ := time.Parse(time.RFC3339, note[1])
				if at.Sub(want).Abs() > 5*time.Second || strings.Contains(note[0], "removed") != lacks || strings.Contains(got.stdout, "shop/first") == lacks {
					t.Errorf("want a history from %v: %+v", want, got)
				}
			}
			begins(started, false)

			old.prints(old.do(removal), exitOK, "*_audit*.json", "path.logs")
			select {
			case <-old.node.Done():
			case <-time.After(testkit.Patience):
				t.Fatal("the removed node still runs")
			}
			old.node.Stop() // this erases the node's state
			c.WaitReady()
			begins(joined, true)
			saved, err := os.ReadFile(filepath.Join(old.node.Dir, "data", "logs", "jeton_changes_audit.json"))
			if !strings.Contains(string(saved), "first") {
				t.Errorf("the removed node must keep its audit files: %v", err)
			}
		})
	}
}

func TestTheAuditHistoryBeginsLaterOnceItsFileIsDeleted(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true"}})
		w := newOwner(operatorAt(t, c.Nodes[0]))
		w.node.Do("GET", "/", "", nodetest.Bearer("wrong"))
		time.Sleep(5 * time.Second)
		if err := os.Remove(filepath.Join(w.node.Dir, "data", "logs", "jeton_refusals_audit.json")); err != nil {
			t.Fatal(err)
		}
		deleted := time.Now().UTC().Format(time.RFC3339)
		got := w.do("audit --only refusals")
		if _, begins, _ := strings.Cut(got.stderr, "begins at "); begins < deleted {
			t.Errorf("want a history from %s: %+v", deleted, got)
		}
	})
}
