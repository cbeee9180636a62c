package guards_test

import (
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestALostGuardConcernsOnlyTheAccountsThatItCanHaveKnownToPass(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		const rules = `"outage":"1h","allow":{"readers":{"roles":["reader"]}`
		c, _ := withService(t, 1, `{`+rules+`,"partner":{"accounts":["pay/api"]}}}`)
		n := c.Nodes[0]
		put := func(account, body string, warned ...string) {
			t.Helper()
			wantPending(t, n, http.MethodPut, "/_security/service/"+account, body, warned...)
		}
		revoke := func(account string, warned ...string) {
			t.Helper()
			wantPending(t, n, http.MethodDelete, tokenPathOf(account, "t"), "", warned...)
		}
		put("billing/api", `{"roles":["writer"]}`)
		put("billing/report", `{"roles":["reader"]}`)
		g := startGuard(t, c, guardedName, n)
		g.awaitLease()
		g.cut.Store(allNodes)
		g.awaitOutage()
		time.Sleep(time.Minute) // until the node has given up its session

		revoke("billing/api") // it has never had the role
		put("billing/api", `{"roles":[]}`)
		put("billing/report", `{"roles":["reader"],"description":"new"}`)
		put("billing/report", `{"roles":[],"description":"new"}`, guardedName)
		put("billing/report", `{"roles":[],"description":"new"}`, guardedName) // a repetition
		revoke("billing/report", guardedName)
		story.Must(t, n, http.MethodPut, tokenPathOf("billing/api", "t"), "")
		story.Must(t, n, http.MethodPut, tokenPathOf("billing/report", "t"), "")
		for range 2 { // a retry finds nothing, and warns again
			wantPending(t, n, http.MethodPost, "/_jeton/token/_bulk_revoke", `{"names":["billing/api/t"]}`)
			wantPending(t, n, http.MethodPost, "/_jeton/token/_bulk_revoke", `{"names":["billing/api/t","billing/report/t"]}`, guardedName)
		}

		described := `{"description":"new",` + rules + `,"partner":{"accounts":["pay/api"]}}}`
		wantPending(t, n, http.MethodPut, guardedPath, described)
		wantPending(t, n, http.MethodPut, guardedPath, described) // the guard has these rules
		wantPending(t, n, http.MethodPut, guardedPath, `{`+rules+`}}`, guardedName)
		wantPending(t, n, http.MethodPut, guardedPath, `{`+rules+`}}`, guardedName)
		wantPending(t, n, http.MethodDelete, guardedPath, "", guardedName)
		revoke("pay/api", guardedName)
		revoke("billing/api")
	})
}

func TestANodeThatIsRemovedWhileItRunsCausesNoWarning(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 3, outlastsAnHour)
		time.Sleep(10 * time.Second) // for the nodes' rows
		leaving := c.Follower()
		story.Must(t, leaving, http.MethodPost, "/_jeton/nodes/_local/_leave", "")
		leaving.Stop()
		removed := c.Follower()
		story.Must(t, c.Leader(), http.MethodDelete, story.Members+"/"+removed.Name, "")
		removed.Stop()
		wantPending(t, c.Leader(), http.MethodDelete, tokenPathOf("shop/web", "t"), "")
	})
}

func TestANodeThatCannotLeaveKeepsItsOutageTime(t *testing.T) {
	t.Parallel()
	for name, nodes := range map[string]int{"it is the only one": 1, "it has no majority": 3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				c, web := withService(t, nodes, outlastsAnHour)
				n := c.Leader()
				g := startGuard(t, c, guardedName, n)
				g.learn(http.MethodGet, "/", web)
				// Without a majority, only a file user is accepted.
				hash, err := bcrypt.GenerateFromPassword([]byte(nodetest.Password), bcrypt.MinCost)
				if err != nil {
					t.Fatal(err)
				}
				testkit.WriteFile(t, filepath.Join(n.Dir, "config", "users"), "op:"+string(hash)+"\n")
				testkit.WriteFile(t, filepath.Join(n.Dir, "config", "users_roles"), "superuser:op\n")
				time.Sleep(10 * time.Second)
				for _, other := range c.Nodes {
					if other != n {
						other.Drop()
					}
				}
				if a, _ := n.Try(http.MethodPost, "/_jeton/nodes/_local/_leave", "", func(r *http.Request) { r.SetBasicAuth("op", nodetest.Password) }); a.Status < http.StatusConflict {
					t.Fatalf("the request to leave gets %d", a.Status)
				}
				time.Sleep(10 * time.Second)
				if status := atGateway(n, guardedName, web); status != http.StatusOK {
					t.Errorf("the node answers %d", status)
				}
				n.Drop()
				g.awaitOutage()
				g.wantStatus(http.StatusOK, "/", web)
			})
		})
	}
}

func TestConfirmationsAtSeveralNodesDoNotCauseFurtherOnes(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 3, admitsEveryAccount)
		// A response counts the members only if its request has written an entry. The log's index cannot show that,
		// because nodes also write entries by themselves, such as the comparison that follows a start.
		confirmAtAll := func() (writers []string) {
			for _, n := range c.Nodes {
				if story.Must(t, n, http.MethodPost, "/_jeton/revocations/_confirm", `{}`).Header.Get("X-Jeton-Confirmed") != "" {
					writers = append(writers, n.Name)
				}
			}
			return writers
		}
		if writers := confirmAtAll(); len(writers) == 0 {
			t.Error("no node has written an entry in the first round")
		}
		if writers := confirmAtAll(); len(writers) > 0 {
			t.Errorf("%v have written entries in the second round", writers)
		}
	})
}

func TestAGuardThatReturnsToADeletedServiceCausesNoMoreWarnings(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 1, outlastsAnHour)
		g := startGuard(t, c, guardedName, c.Nodes...)
		g.awaitLease()
		g.cut.Store(allNodes)
		g.awaitOutage()
		time.Sleep(15 * time.Second) // until its last message has failed, and the node has given up its session
		wantPending(t, c.Leader(), http.MethodDelete, guardedPath, "", guardedName)

		g.cut.Store(0)
		awaitNoWarning(c, guardedPath)
	})
}
