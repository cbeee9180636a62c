package operations_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestAReplacedNodeTakesItsAuditHistoryAlongAndTheCommandsSaySo(t *testing.T) {
	t.Parallel()
	for _, removal := range []string{"node remove node0", "node leave"} {
		testkit.Virtual(t, func(t *testing.T) {
			started := time.Now()
			c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true"}})
			old := commandtest.OperatorAt(t, c.Nodes[0]).WithAccounts("shop/first")
			time.Sleep(15 * time.Second)
			joined := time.Now()
			next := commandtest.OperatorAt(t, c.Add())
			c.Add()
			c.WaitReady()
			begins := func(want time.Time, lacks bool) {
				t.Helper()
				got := next.Jeton("audit", "--only", "changes", "-o", "json")
				note := regexp.MustCompile(`history .* begins at (\S+Z).*`).FindStringSubmatch(got.Stderr)
				if note == nil || !strings.Contains(got.Stdout, note[0]) {
					t.Fatalf("the text and the JSON must say where the history begins: %s", got.Stderr)
				}
				if strings.Count(got.Stderr, "begins at") != 1 || strings.Contains(got.Stderr, "may lack") {
					t.Errorf("one sentence must speak for all nodes: %s", got.Stderr)
				}
				at, _ := time.Parse(time.RFC3339, note[1])
				if at.Sub(want).Abs() > 5*time.Second || strings.Contains(note[0], "removed") != lacks || strings.Contains(got.Stdout, "shop/first") == lacks {
					t.Errorf("want a history from %v: %+v", want, got)
				}
			}
			begins(started, false)

			old.Prints(old.Do(removal), exit.OK, "*_audit*.json", "path.logs")
			select {
			case <-old.Node.Done():
			case <-time.After(testkit.Patience):
				t.Fatal("the removed node still runs")
			}
			old.Node.Stop() // this erases the node's state
			c.WaitReady()
			begins(joined, true)
			saved, err := os.ReadFile(filepath.Join(old.Node.Dir, "data", "logs", "jeton_changes_audit.json"))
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
		w := commandtest.OperatorAt(t, c.Nodes[0])
		w.Node.Do("GET", "/", "", nodetest.Bearer("wrong"))
		time.Sleep(5 * time.Second)
		if err := os.Remove(filepath.Join(w.Node.Dir, "data", "logs", "jeton_refusals_audit.json")); err != nil {
			t.Fatal(err)
		}
		deleted := time.Now().UTC().Format(time.RFC3339)
		got := w.Do("audit --only refusals")
		if _, begins, _ := strings.Cut(got.Stderr, "begins at "); begins < deleted {
			t.Errorf("want a history from %s: %+v", deleted, got)
		}
	})
}
