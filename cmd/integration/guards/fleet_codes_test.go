//go:build unix

package guards_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/ops/finding"
)

// codes returns the severity, code and node of each finding, after checking that they do not depend on the node's words.
func (e *estate) codes() string {
	e.Helper()
	direct, reworded := e.codesThrough(func(_ *http.Response, body string) string { return body }), e.codesThrough(commandtest.Reword)
	if reworded != direct {
		e.Errorf("reworded messages change the findings from %s to %s", direct, reworded)
	}
	return direct
}

func (e *estate) codesThrough(edit func(*http.Response, string) string) string {
	e.Helper()
	var status struct {
		Findings []struct{ Severity, Code, Node string }
	}
	o := e.Through(e.cluster.Nodes[0].URL(), e.browser.Transport, edit).Jeton("status", "-o", "json")
	if err := json.Unmarshal([]byte(o.Stdout), &status); err != nil {
		e.Fatalf("jeton status: %+v", o)
	}
	return fmt.Sprint(status.Findings)
}

func TestDamagedKeysOnAMajorityAreCritical(t *testing.T) {
	tell(t, 3, func(s *site) {
		e := newEstate(s)
		key := func(node int) string { return filepath.Join(story.DataDir(e.cluster.Nodes[node]), "node.key") }
		testkit.WriteFile(e.T, key(1), "damaged")
		time.Sleep(absentAfter)
		testkit.WantIn(e.T, e.codes(), "[{critical file_damaged node1}]")

		testkit.WriteFile(e.T, key(2), "damaged")
		time.Sleep(absentAfter)
		testkit.WantIn(e.T, e.codes(), "[{critical majority_at_risk } {critical file_damaged node1} {critical file_damaged node2}]")
		e.wantFirst(finding.Critical, "restarts may lose the majority", finding.Enforced)

		if err := errors.Join(os.Remove(key(1)), os.Remove(key(2))); err != nil { // as the findings advise
			e.Fatal(err)
		}
		time.Sleep(absentAfter)
		testkit.WantIn(e.T, e.codes(), "[{warning node_repaired node1} {warning node_repaired node2}]")
	})
}

func TestADeadNodeIsOneFinding(t *testing.T) {
	tell(t, 3, func(s *site) {
		e := newEstate(s)
		e.enter("service update shop/orders --outage 1h")
		e.call("/", 200)
		time.Sleep(lostAfter) // a node admits by an outage time only after recording that it may
		e.cluster.Nodes[2].Drop()
		time.Sleep(absentAfter)
		testkit.WantIn(e.T, e.codes(), "[{critical node_unreachable node2}]")
		testkit.WantIn(e.T, e.finding("node2"), "file checks, guards and latest calls are missing", "may admit revoked callers")
		for _, view := range []string{e.page("service?service=" + orders), e.Printed(0, "service", "show", orders)} {
			if e.wantInOrder(view, "node2 did not report", "incomplete", "may admit revoked callers"); strings.Count(view, "node2") != 1 {
				e.Errorf("the node is not named exactly once:\n%s", view)
			}
		}
		e.enter("node remove node2 --yes")
		time.Sleep(lostAfter)
		testkit.WantIn(e.T, e.codes(), "[{critical outage_at_node } {warning voter_missing }]")
	})
}

func TestStatusDownloadsOnlyTheExpiringTokens(t *testing.T) {
	tell(t, 1, func(s *site) {
		e := newEstate(s)
		e.enter("token create shop/web/lasting")
		e.enter("token create shop/web/expiring --expires 20d")
		var received testkit.Log
		e.codesThrough(func(_ *http.Response, body string) string { fmt.Fprint(&received, body); return body })
		if all := received.String(); strings.Contains(all, `"lasting"`) || !strings.Contains(all, `"expiring"`) {
			e.Errorf("status has received %s", all)
		}
	})
}
