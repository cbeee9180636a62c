package operations_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestAChangeIsLoggedWhileItStillWaitsForAFollower(t *testing.T) {
	t.Parallel()
	for _, change := range []struct{ action, method, path, body string }{
		{"delete_service_token", http.MethodDelete, story.Tokens + "/t", ""},
		{"delete_service_token", http.MethodPost, "/_jeton/token/_bulk_revoke", `{"names":["elastic/fleet-server/t"]}`},
		{"remove_node", http.MethodDelete, "/_jeton/nodes/LOST", ""},
	} {
		for _, forwarded := range []bool{false, true} {
			t.Run(fmt.Sprint(change.path, " forwarded=", forwarded), func(t *testing.T) {
				testkit.Virtual(t, func(t *testing.T) {
					c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{story.AuditOn}})
					leader, lost := c.Leader(), c.Follower()
					running := slices.DeleteFunc(slices.Clone(c.Nodes), func(n *nodetest.Node) bool { return n == lost })
					asked := running[slices.IndexFunc(running, func(n *nodetest.Node) bool { return (n != leader) == forwarded })]
					story.WantStatus(t, http.StatusOK, leader.Do(http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.lease":"20s"}}`), "lease")
					story.WantStatus(t, http.StatusOK, leader.Do(http.MethodPost, story.Tokens+"/t", ""), "create")
					time.Sleep(10 * time.Second) // the followers renew their leases
					lost.Drop()

					began := time.Now()
					var request sync.WaitGroup
					request.Go(func() {
						_, _ = asked.Try(change.method, strings.Replace(change.path, "LOST", lost.Name, 1), change.body)
					})
					event := `"` + change.action + `","event.outcome":"success"`
					story.InAudit(c, t, asked, event, `"user.name":"elastic"`)
					if forwarded && change.action != "remove_node" {
						story.InAudit(c, t, leader, event, `"origin.node.id"`)
					}
					logged := time.Since(began)
					request.Wait()
					if answered := time.Since(began); answered-logged < time.Second {
						t.Errorf("logged after %v, and answered after %v", logged, answered)
					}
					found := searchAudit(t, leader, "only=changes&action="+change.action)
					if len(found.Events) != 1 || strings.Count(story.ReadAudit(t, asked), `"`+change.action+`"`) != 1 {
						t.Errorf("want one event: %+v", found.Events)
					}
				})
			})
		}
	}
}
