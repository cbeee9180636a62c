package cluster_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"jeton/auth/files"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// accessByRunningAs returns an access token for the user. The user NAME-runner created it through
// run_as, without the user's password.
func accessByRunningAs(t *testing.T, n *nodetest.Node, name string) nodetest.Option {
	t.Helper()
	story.Holder(t, n, name, `{"cluster":["manage_token"]}`)
	runner := story.Holder(t, n, name+"-runner", `{"run_as":["`+name+`"]}`)
	return nodetest.Bearer(story.PairOf(t, story.Must(t, n, http.MethodPost, story.OAuth, story.OwnCredentials, runner, story.RunningAs(name))).Access)
}

// If an access token could create the next one, its holder would keep access forever.
func TestAnAccessTokenCannotMakeAnotherOne(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{story.TokenServiceOn, story.QuickHashing}})
		n := c.Nodes[0]
		ada := story.Holder(t, n, "ada", `{"cluster":["manage_token"],"run_as":["bob"]}`)
		story.Holder(t, n, "bob", `{"cluster":["manage_token"]}`)
		access := nodetest.Bearer(story.PairOf(t, story.Must(t, n, http.MethodPost, story.OAuth, story.OwnCredentials, ada)).Access)
		const refusal = `{"error":"unauthorized_client","error_description":"an access token cannot create another one: authenticate with the username and the password"}`
		story.Golden(t, n.Do(http.MethodPost, story.OAuth, story.OwnCredentials, access), http.StatusBadRequest, refusal)
		story.Golden(t, n.Do(http.MethodPost, story.OAuth, story.OwnCredentials, access, story.RunningAs("bob")), http.StatusBadRequest, refusal)

		const noServiceAccounts = `{"error":{"root_cause":[{"type":"security_exception","reason":"OAuth2 token creation is not supported for service accounts"}],"type":"security_exception","reason":"OAuth2 token creation is not supported for service accounts"},"status":400}`
		const kibana = "/_security/service/elastic/kibana/credential/token/t"
		builtIn := nodetest.Bearer(story.BearerOf(t, story.Must(t, n, http.MethodPost, kibana, "")))
		story.Golden(t, n.Do(http.MethodPost, story.OAuth, story.OwnCredentials, builtIn), http.StatusBadRequest, noServiceAccounts)
		story.Must(t, n, http.MethodPut, "/_security/service/apps/ci", `{"roles":["bob"]}`)
		userManaged := nodetest.Bearer(story.BearerOf(t, story.Must(t, n, http.MethodPost, "/_security/service/apps/ci/credential/token/t", "")))
		story.Golden(t, n.Do(http.MethodPost, story.OAuth, story.OwnCredentials, userManaged), http.StatusBadRequest, noServiceAccounts)
	})
}

// A thief of both tokens can refresh them only until the password changes.
func TestARefreshTokenEndsWithThePasswordItWasMadeFrom(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{story.TokenServiceOn, story.QuickHashing}})
		ada := story.Holder(t, c.Nodes[0], "ada", `{"cluster":["manage_token"]}`)
		first := story.PairOf(t, story.Must(t, c.Nodes[0], http.MethodPost, story.OAuth, story.PasswordGrant("ada", "a-long-password"), ada))
		second := story.PairOf(t, story.Must(t, c.Nodes[1], http.MethodPost, story.OAuth, story.RefreshGrant(first.Refresh), nodetest.Bearer(first.Access)))
		story.Must(t, c.Nodes[2], http.MethodPut, "/_security/user/ada/_password", `{"password":"another-password"}`)
		for _, n := range c.Nodes {
			for _, p := range []story.Pair{first, second} {
				story.WantStatus(t, http.StatusUnauthorized, n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(p.Access)), "an access token at "+n.Name)
				story.Golden(t, n.Do(http.MethodPost, story.OAuth, story.RefreshGrant(p.Refresh), story.As("ada", "another-password")), http.StatusBadRequest,
					`{"error":"invalid_grant","error_description":"could not refresh the requested token"}`)
			}
		}
	})
}

// A file user's token is valid on the nodes whose file has the user, until the line is removed.
func TestAnAccessTokenEndsWithTheFileUserItWasMadeFrom(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{story.TokenServiceOn, story.QuickHashing}})
		hash := story.QuickHash(t, "kims-password")
		config := func(n *nodetest.Node) string { return filepath.Join(n.Dir, "config") }
		for _, n := range c.Nodes[:2] {
			story.Edited(t)(files.AddUser(config(n), "kim", hash, []string{"superuser"}))
			story.Answers(t, c, n, http.StatusOK, story.WhoAmI, story.As("kim", "kims-password"))
		}
		p := story.PairOf(t, story.Must(t, c.Nodes[0], http.MethodPost, story.OAuth, story.PasswordGrant("kim", "kims-password")))
		access := nodetest.Bearer(p.Access)
		for i, want := range []int{http.StatusOK, http.StatusOK, http.StatusUnauthorized} {
			story.WantStatus(t, want, c.Nodes[i].Do(http.MethodGet, story.WhoAmI, "", access), "the token at "+c.Nodes[i].Name)
		}
		story.Edited(t)(files.DeleteUser(config(c.Nodes[0]), "kim"))
		story.Answers(t, c, c.Nodes[0], http.StatusUnauthorized, story.WhoAmI, access)
		story.WantStatus(t, http.StatusBadRequest, c.Nodes[0].Do(http.MethodPost, story.OAuth, story.RefreshGrant(p.Refresh)), "a refresh")
		story.Edited(t)(files.SetPassword(config(c.Nodes[1]), "kim", story.QuickHash(t, "another-password")))
		story.Answers(t, c, c.Nodes[1], http.StatusUnauthorized, story.WhoAmI, access)
	})
}

// A user who manages the tokens of elastic/* must not be able to lock out accounts with more
// privileges.
func TestTokensOfUserManagedAccountsNeedManageSecurity(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{story.QuickHashing}})
		n := c.Nodes[0]
		keeper := story.Holder(t, n, "keeper", `{"cluster":["manage_service_account"]}`)
		story.Must(t, n, http.MethodPut, "/_security/service/apps/root", `{"roles":["superuser"]}`)
		story.Must(t, n, http.MethodPut, "/_security/service/apps/idle", `{"roles":[]}`)
		const root, idle = "/_security/service/apps/root/credential/token/t", "/_security/service/apps/idle/credential/token/t"
		token := nodetest.Bearer(story.BearerOf(t, story.Must(t, n, http.MethodPost, root, "")))
		story.Must(t, n, http.MethodPost, idle, "")
		for _, path := range []string{root, idle} {
			for action, call := range map[string]call{
				"create": {method: http.MethodPost, path: path + "2"},
				"rotate": {method: http.MethodPost, path: path + "/_rotate", body: `{"grace_period":"0"}`},
				"delete": {method: http.MethodDelete, path: path},
			} {
				a := n.Do(call.method, call.path, call.body, keeper)
				story.WantStatus(t, http.StatusForbidden, a, action+" of "+path)
				want := "action [cluster:admin/xpack/security/user_managed_service_account/token/" + action + "] is unauthorized for user [keeper]"
				if !strings.Contains(a.Body, want) || !strings.Contains(a.Body, "[manage_security,all]") {
					t.Errorf("%s: %s", action, a.Body)
				}
			}
		}
		story.Must(t, n, http.MethodGet, story.WhoAmI, "", token)
		story.Must(t, n, http.MethodGet, "/_security/service/apps/root/credential", "", keeper) // names only
		for _, path := range []string{story.Tokens + "/t", story.Tokens + "/t/_rotate"} {
			story.Must(t, n, http.MethodPost, path, "", keeper)
		}
		story.Must(t, n, http.MethodDelete, story.Tokens+"/t", "", keeper)
		story.Must(t, n, http.MethodDelete, root, "", token) // itself

		exactly := story.Holder(t, n, "exactly", `{"cluster":["cluster:admin/xpack/security/user_managed_service_account/token/*"]}`)
		story.Must(t, n, http.MethodPost, idle+"2", "", exactly)
		story.Must(t, n, http.MethodPost, idle+"/_rotate", "", exactly)
	})
}

// A restore can set everybody's roles, because anybody can forge a backup's checksum. A join token
// or the CA's key gives access to all secrets.
func TestManageAloneDoesNotAllowBecomingASuperuser(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{story.QuickHashing}})
		n := c.Nodes[0]
		ops := story.Holder(t, n, "ops", `{"cluster":["manage"]}`)
		guard := story.Holder(t, n, "guard", `{"cluster":["manage_security"]}`)
		both := story.Holder(t, n, "both", `{"cluster":["manage","manage_security"]}`)
		backup := story.SavedBackup(t, n)
		for _, r := range []struct {
			action string
			call
		}{
			{"backup/save", call{method: http.MethodGet, path: story.BackupPath}},
			{"backup/save", call{method: http.MethodPost, path: story.BackupPath, body: `{"passphrase":"correct horse battery"}`}},
			{"backup/restore", call{method: http.MethodPost, path: story.RestorePath + "?dry_run", body: backup}},
			{"backup/restore", call{method: http.MethodPost, path: story.RestorePath, body: backup}},
			{"backup/restore", call{method: http.MethodGet, path: story.RestorePath}},
			{"join_token/create", call{method: http.MethodPost, path: "/_jeton/join_token"}},
			{"ca/rotate", call{method: http.MethodPost, path: "/_jeton/ca/_rotate", body: `{"prepare":true}`}},
		} {
			what := r.method + " " + r.path
			for missing, caller := range map[string]nodetest.Option{"xpack/security/jeton/": ops, "jeton/": guard} {
				a := n.Do(r.method, r.path, r.body, caller)
				story.WantStatus(t, http.StatusForbidden, a, what)
				if !strings.Contains(a.Body, "action [cluster:admin/"+missing+r.action+"] is unauthorized") {
					t.Errorf("%s: %s", what, a.Body)
				}
			}
			story.Must(t, n, r.method, r.path, r.body, both)
		}
		story.Must(t, n, http.MethodGet, "/_jeton/ca", "", story.Holder(t, n, "watcher", `{"cluster":["monitor"]}`))
	})
}
