package operations_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// crash stops the node, and leaves the records about its audit log as a killed process would.
func crash(t *testing.T, n *nodetest.Node) {
	t.Helper()
	dir, saved := filepath.Join(story.DataDir(n), "audit-coverage"), t.TempDir()
	synctest.Wait() // for the files to be at rest
	if err := os.CopyFS(saved, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	n.Stop()
	if err := errors.Join(os.RemoveAll(dir), os.CopyFS(dir, os.DirFS(saved))); err != nil {
		t.Fatal(err)
	}
}

func TestOnlyAuditSearchesAroundACrashAreIncomplete(t *testing.T) {
	t.Parallel()
	testkit.OnlyVirtual(t, "its waits would really take over an hour")
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: smallAudit})
		n := c.Nodes[0]
		restart := func() {
			n.Restart()
			c.WaitReady()
		}
		want := func(complete bool, bound string, at time.Time) {
			t.Helper()
			found := searchAudit(t, n, "only=changes&"+bound+"="+at.UTC().Format(time.RFC3339Nano))
			if found.Complete != complete || strings.Contains(found.Nodes[0].Problem, "node0 may lack events between ") == complete {
				t.Errorf("%s %v: want complete to be %v: %+v", bound, at, complete, found.Nodes)
			}
		}
		started := time.Now()
		n.Stop()
		restart()
		want(true, "since", started)

		time.Sleep(10 * time.Minute)
		crashed := time.Now()
		crash(t, n)
		time.Sleep(time.Hour)
		restart()
		restarted := time.Now()
		for range 2 { // a later restart neither removes the window nor widens it
			want(true, "until", crashed.Add(-6*time.Minute-time.Second))
			want(false, "until", crashed.Add(-5*time.Minute)) // a request can take that long
			want(false, "since", crashed)
			want(true, "since", restarted)
			time.Sleep(time.Second)
			n.Stop()
			restart()
		}

		for range 100 {
			n.Do(http.MethodGet, story.WhoAmI, "")
		}
		if found := searchAudit(t, n, "since=30d"); !strings.Contains(found.Nodes[0].Problem, "older files were deleted") {
			t.Fatalf("the files have not rolled over: %+v", found.Nodes)
		}
		want(false, "since", crashed)
	})
}

func TestAShutdownThatAbortsARevocationStillLogsIt(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		var busy atomic.Bool
		now := func() time.Time { // each event reads the clock
			if busy.Load() {
				time.Sleep(time.Millisecond)
			}
			return time.Now()
		}
		c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{story.AuditOn}, Tune: func(_ string, o *node.Options) { o.Now = now }})
		leader := c.Leader()
		var names []string
		for i := range 50 {
			story.WantStatus(t, http.StatusOK, leader.Do(http.MethodPost, fmt.Sprint("/_security/service/elastic/fleet-server/credential/token/t", i), ""), "create")
			names = append(names, fmt.Sprint("elastic/fleet-server/t", i))
		}
		body, _ := json.Marshal(map[string][]string{"names": names})
		c.Follower().Drop() // a revocation now waits for that node's lease
		var revoking sync.WaitGroup
		revoking.Go(func() { _, _ = leader.Try(http.MethodPost, "/_jeton/token/_bulk_revoke", string(body)) })
		c.Eventually("the revocations to be applied", func() error {
			if a := leader.Do(http.MethodGet, "/_security/service/elastic/fleet-server/credential", ""); !strings.Contains(a.Body, `"count":0`) {
				return errors.New(a.Body)
			}
			return nil
		})
		busy.Store(true)
		leader.Drop()
		busy.Store(false)
		revoking.Wait()

		lines, err := os.ReadFile(filepath.Join(story.DataDir(leader), "logs", "jeton_changes_audit.json"))
		if got := strings.Count(string(lines), `"delete_service_token","event.outcome":"success"`); got != len(names) {
			t.Errorf("the log has %d of %d revocations: %v", got, len(names), err)
		}
	})
}
