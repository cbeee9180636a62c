package operations_test

import (
	"fmt"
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
				if at.Sub(want).Abs() > 5*time.Second || strings.Contains(got.Stderr, "node0 was removed, so its events before ") != lacks || strings.Contains(got.Stdout, "shop/first") == lacks {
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

func TestOnlySearchesOfARemovedNodesMembershipAreIncomplete(t *testing.T) {
	t.Parallel()
	testkit.OnlyVirtual(t, "its waits would really take half an hour")
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true"}})
		first := commandtest.OperatorAt(t, c.Nodes[0]).WithAccounts("shop/web")
		first.Succeeds("token create shop/web/leaked")
		time.Sleep(10 * time.Minute)
		joined := time.Now()
		second := commandtest.OperatorAt(t, c.Add())
		c.WaitReady()
		second.Succeeds("token revoke shop/web/leaked")
		time.Sleep(10 * time.Minute)
		first.Succeeds("node remove node1")
		removed := time.Now()
		second.Node.Stop()
		time.Sleep(10 * time.Minute)

		want := func(complete bool, bound string, at time.Time) {
			t.Helper()
			found := searchAudit(t, first.Node, "token_name=leaked&"+bound+"="+at.UTC().Format(time.RFC3339Nano))
			named := strings.Contains(fmt.Sprint(found.Nodes), "node1 was removed, so its events between ")
			if found.Complete != complete || named == complete {
				t.Errorf("%s %v: want complete to be %v: %+v", bound, at, complete, found.Nodes)
			}
		}
		want(true, "until", joined.Add(-2*time.Minute))
		want(false, "until", joined.Add(time.Minute))
		want(false, "since", removed)
		want(true, "since", removed.Add(2*time.Minute))
		first.Exits(exit.Failed, "audit --token-name leaked", "node1 was removed")
		first.Succeeds("audit --token-name leaked --since 5m")
	})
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
