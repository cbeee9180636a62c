package processes_test

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

var auditOn = []string{"-E", "xpack.security.audit.enabled=true"}

// searchChanges returns whether a search of the audit log is complete, and the problems of all nodes.
func searchChanges(t *testing.T, url, query string) (complete bool, problems string) {
	t.Helper()
	status, body, err := programtest.Send(http.MethodGet, url+"/_jeton/audit?only=changes&"+query, "")
	var found struct {
		Complete bool
		Nodes    []struct{ Problem string }
	}
	if err != nil || status != http.StatusOK || json.Unmarshal([]byte(body), &found) != nil {
		return false, body
	}
	for _, n := range found.Nodes {
		problems += n.Problem
	}
	return found.Complete, problems
}

func TestARevocationIsLoggedAlthoughTheLeaderIsKilledWhileItWaits(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	nodes := programtest.StartThree(t, auditOn...)
	leader := programtest.LeaderOf(t, nodes, nodes[0].Ready())
	followers := slices.DeleteFunc(slices.Clone(nodes), func(p *programtest.Process) bool { return p == leader })
	frozen, url, leaderURL := followers[0], followers[1].Ready(), leader.Ready()
	programtest.MustClient(t, url, "settings", "set", "auth.lease=20s")
	bearer := programtest.MustClient(t, url, "token", "create", fleetServer+"/leaked")

	frozen.Freeze()
	var revoking sync.WaitGroup
	revoking.Go(func() {
		if status, _, err := programtest.Send(http.MethodDelete, leaderURL+tokensPath+"leaked", ""); err == nil {
			t.Errorf("the revocation ended with %d instead of waiting for the frozen follower", status)
		}
	})
	testkit.Eventually(t, "the token to be refused", func() bool {
		status, _, _ := programtest.Send(http.MethodGet, url+authenticate, bearer)
		return status == http.StatusUnauthorized
	})
	testkit.Eventually(t, "the leader to write the event", func() bool {
		lines, _ := os.ReadFile(filepath.Join(leader.Dir, "data", "logs", "jeton_changes_audit.json"))
		return strings.Contains(string(lines), "delete_service_token")
	})
	leader.Kill()
	revoking.Wait()
	frozen.Thaw()
	testkit.Eventually(t, "a search that names the dead node", func() bool {
		complete, problems := searchChanges(t, url, "")
		return !complete && strings.Contains(problems, leader.Name+" did not answer")
	})

	leader.Start(auditOn...)
	programtest.WaitGreen(t, leader.Ready(), 3)
	var complete bool
	var problems string
	testkit.Eventually(t, "a search that reaches all nodes", func() bool {
		complete, problems = searchChanges(t, url, "")
		return complete || (strings.Contains(problems, "may lack") && !strings.Contains(problems, "did not answer"))
	})
	warning := leader.Name + " may lack events between "
	if complete || !strings.HasPrefix(problems, warning) {
		t.Fatalf("after the restart: complete is %v, with the problems %q", complete, problems)
	}
	if got := programtest.Client(t, url, "audit", "--only", "changes"); !strings.Contains(got.Stderr, warning) || strings.Count(got.Stdout, "elastic revoked the token leaked of "+fleetServer+"\n") != 1 {
		t.Errorf("the command must show the revocation once, and warn too: %s", got.Text())
	}
	testkit.Eventually(t, "a complete search after the crash", func() bool {
		complete, _ := searchChanges(t, url, "since="+time.Now().UTC().Format(time.RFC3339Nano))
		return complete
	})
}
