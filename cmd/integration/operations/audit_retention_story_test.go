package operations_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

var smallAudit = []string{
	story.AuditOn, "xpack.security.authc.token.enabled=true",
	"xpack.security.audit.logfile.max_size=20kb", "xpack.security.audit.logfile.max_files=1",
}

type auditSearch struct {
	Complete bool
	Nodes    []struct {
		Problem       string
		CompleteSince int64 `json:"complete_since"`
	}
	Events []struct {
		Sentence string
		Claimed  string `json:"claimed_address"`
	}
}

func searchAudit(t *testing.T, n *nodetest.Node, query string) (found auditSearch) {
	t.Helper()
	a := n.Do(http.MethodGet, "/_jeton/audit?limit=5000&"+query, "")
	story.WantStatus(t, http.StatusOK, a, query)
	story.Decode(t, a.Body, &found)
	return found
}

// findOnce waits until a search has the sentence exactly once.
func findOnce(c *nodetest.Cluster, t *testing.T, query, sentence string) (found auditSearch) {
	t.Helper()
	c.Eventually(sentence, func() error {
		found = searchAudit(t, c.Nodes[0], query)
		if times := strings.Count(fmt.Sprint(found.Events), sentence); times != 1 {
			return fmt.Errorf("%d times in %.2000v", times, fmt.Sprint(found))
		}
		return nil
	})
	return found
}

// accountWithToken creates an account, and returns its credential.
func accountWithToken(t *testing.T, n *nodetest.Node, name, roles string) nodetest.Option {
	t.Helper()
	path := "/_security/service/" + name
	story.WantStatus(t, http.StatusOK, n.Do(http.MethodPut, path, `{"roles":[`+roles+`]}`), "create "+name)
	return nodetest.Bearer(story.BearerOf(t, n.Do(http.MethodPost, path+"/credential/token/t", "")))
}

func TestRoutineTrafficPushesNoEvidenceOutOfTheAuditLog(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 2, nodetest.Options{Settings: smallAudit})
		leader, n := c.Leader(), c.Follower()
		teams := map[string]nodetest.Option{}
		for _, team := range []string{"ads", "shop"} {
			role := `{"global":{"service_account":{"manage":{"names":["` + team + `/*"],"roles":[]}}}}`
			story.WantStatus(t, http.StatusOK, leader.Do(http.MethodPut, "/_security/role/"+team, role), "delegate")
			teams[team] = accountWithToken(t, n, team+"/admin", `"`+team+`"`)
		}
		nobody := accountWithToken(t, n, "apps/nobody", "")
		story.WantStatus(t, http.StatusOK, n.Do(http.MethodPut, "/_security/user/bob", `{"password":"bobs-password","roles":[]}`), "create bob")
		story.WantStatus(t, http.StatusOK, n.Do(http.MethodPut, "/_security/service/shop/api", `{"roles":[]}`, teams["shop"]), "a team's change")
		story.WantStatus(t, http.StatusForbidden, n.Do(http.MethodDelete, "/_security/role/ads", "", teams["shop"]), "a rare denial")

		issued := story.PairOf(t, n.Do(http.MethodPost, "/_security/oauth2/token", `{"grant_type":"client_credentials"}`))
		story.WantStatus(t, http.StatusOK, n.Do(http.MethodDelete, "/_security/oauth2/token", `{"token":"`+issued.Access+`"}`), "an administrator's revocation")

		form := nodetest.Header("Content-Type", "application/x-www-form-urlencoded")
		for range 100 {
			a := n.Do(http.MethodPost, "/oauth2/token", "grant_type=client_credentials", nobody, form)
			story.WantStatus(t, http.StatusOK, a, "exchange")
			story.WantStatus(t, http.StatusForbidden, n.Do(http.MethodGet, "/_jeton/nodes", "", nobody), "a routine denial")
			story.WantStatus(t, http.StatusOK, n.Do(http.MethodPut, "/_security/service/ads/same", `{"roles":[]}`, teams["ads"]), "the same change again")
			story.WantStatus(t, http.StatusOK, n.Do(http.MethodPut, "/_security/user/_password", `{"password":"bobs-password"}`, story.As("bob", "bobs-password")), "the same password")
		}
		findOnce(c, t, "only=changes", "elastic saved the role ads")
		findOnce(c, t, "only=changes", "elastic saved the user bob")
		findOnce(c, t, "only=changes", "elastic revoked an OAuth token")
		findOnce(c, t, "only=changes", "shop/admin (token t) saved the account shop/api")
		findOnce(c, t, "only=refusals", "shop/admin (token t) was refused DELETE /_security/role/ads")
		if found := searchAudit(t, n, "action=create_token&since=30d"); found.Complete || len(found.Events) == 0 {
			t.Errorf("the latest exchanges must be found, with a warning about the others: %+v", found.Nodes)
		}
	})
}

func TestASearchSaysFromWhenTheAuditLogIsComplete(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		on, exclude := true, []string(nil)
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: smallAudit, Tune: func(_ string, o *node.Options) {
			o.Settings.AuditEnabled, o.Settings.AuditExclude = new(on), exclude
		}})
		n := c.Nodes[0]
		restart := func() {
			n.Stop()
			n.Restart()
			c.WaitReady()
		}
		want := func(query, problem string) {
			t.Helper()
			c.Eventually(query+" to report: "+problem, func() error {
				found := searchAudit(t, n, query)
				if got := found.Nodes[0]; found.Complete != (problem == "") || !strings.Contains(got.Problem, problem) || got.CompleteSince == 0 {
					return fmt.Errorf("%+v", got)
				}
				return nil
			})
		}
		restart()
		want("since=30d", "")

		for range 100 {
			n.Do(http.MethodGet, story.WhoAmI, "")
		}
		want("account=apps/ci&since=30d", "node0 may lack requests before 20")
		want("only=changes&since=30d", "")
		want("since="+time.Now().UTC().Format(time.RFC3339Nano), "")

		if err := os.Remove(filepath.Join(n.Dir, "data", "logs", "jeton_changes_audit.json")); err != nil {
			t.Fatal(err)
		}
		want("only=changes", "older files were deleted")

		want("action=authentication_failed", "")
		exclude = []string{"authentication_failed"}
		restart()
		want("action=authentication_failed", "leaves them out")
		exclude = nil
		restart()
		want("action=authentication_failed", "had other settings")

		want("action=create_token", "older files were deleted")
		on = false
		restart()
		on = true
		restart()
		want("only=changes&since=30d", "the log was off")
	})
}

func TestARefusalAtAGatewayNamesTheCallerTheRequestAndTheReason(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{story.AuditOn}})
		n := c.Nodes[0]
		ci := accountWithToken(t, n, "apps/ci", "")
		pass := func() nodetest.Answer {
			return n.Do(http.MethodGet, "/_jeton/auth?account=apps/other", "", ci, nodetest.Header("X-Forwarded-For", "203.0.113.9"),
				nodetest.Header("X-Forwarded-Host", "shop.example"), nodetest.Header("X-Forwarded-Method", "GET"), nodetest.Header("X-Forwarded-Uri", "/cart"))
		}
		const refused = "apps/ci (token t) was refused GET shop.example/cart at a gateway: "
		story.WantStatus(t, http.StatusForbidden, pass(), "another account")
		findOnce(c, t, "only=refusals", refused+"it requires account=apps/other")
		n.Do(http.MethodDelete, "/_security/service/apps/ci/credential/token/t", "")
		story.WantStatus(t, http.StatusUnauthorized, pass(), "a revoked token")
		if found := findOnce(c, t, "only=refusals", refused+"the credential is wrong, or was deleted"); found.Events[0].Claimed != "203.0.113.9" {
			t.Errorf("%+v", found.Events)
		}
	})
}

func TestAnAccountNamedLikeATokenIsFoundInTheAuditLog(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{story.AuditOn}})
		name := "apps/AAEAA" + strings.Repeat("x", 30)
		c.Nodes[0].Do(http.MethodGet, "/_jeton/nodes", "", accountWithToken(t, c.Nodes[0], name, ""))
		findOnce(c, t, "account="+name, "elastic created the token t of "+name)
		findOnce(c, t, "account="+name, name+" (token t) was refused GET /_jeton/nodes")
	})
}
