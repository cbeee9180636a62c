package people_test

import (
	"net/http"
	"strings"
	"testing"

	"jeton/auth/files"
	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// addToFiles gives a node the file user kim and the file role ops.
func addToFiles(t *testing.T, c *nodetest.Cluster, n *nodetest.Node) {
	t.Helper()
	testkit.WriteFile(t, story.ConfigOf(n, "roles.yml"), "ops:\n  cluster: [monitor]\n")
	story.Edited(t)(files.AddUser(story.ConfigOf(n, ""), "kim", story.QuickHash(t, "the-file-password"), []string{"ops"}))
	story.Answers(t, c, n, http.StatusOK, "/_cluster/health", story.As("kim", "the-file-password"))
}

func TestANodeCreatesNoUserOrRoleThatItsFilesHave(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 2)
		holder, other := c.Nodes[0], c.Nodes[1]
		addToFiles(t, c, holder)
		admin := commandtest.OperatorAt(t, holder)

		story.WantStatus(t, http.StatusConflict, holder.Do(http.MethodPut, kimPath, newKim), "the user")
		story.WantStatus(t, http.StatusConflict, holder.Do(http.MethodPut, "/_security/role/ops", "{}"), "the role")
		testkit.WantIn(t, holder.Do(http.MethodPost, "/_security/role", `{"roles":{"ops":{},"dev":{}}}`).Body, `"created":["dev"]`, "roles.yml")
		admin.Input(kimPassword).Exits(exit.Conflict, "user create kim --detailed-exit-codes", holder.Name, "jeton users userdel kim")
		admin.Exits(exit.Conflict, "role create ops --replace --detailed-exit-codes", holder.Name, "roles.yml")
		admin.Has(admin.Apply("roles:\n  ops: {}\n", "--dry-run"), exit.Failed, "roles.yml")

		// A node knows only its own files, and what exists can be changed anywhere.
		story.Must(t, other, http.MethodPut, kimPath, newKim)
		story.Must(t, other, http.MethodPut, "/_security/role/ops", "{}")
		admin.Succeeds("user update kim --role ops")
		admin.Succeeds("role update ops --application shop:read")
	})
}

func TestTakingAccessAwayFailsWhileAFileMayHaveTheName(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		n, holder := c.Leader(), c.Follower()
		admin := commandtest.OperatorAt(t, n)
		story.Must(t, n, http.MethodPut, kimPath, newKim)
		story.Must(t, n, http.MethodPut, "/_security/user/joe", newKim)
		story.Must(t, n, http.MethodPut, "/_security/role/ops", "{}")
		addToFiles(t, c, holder)

		user, role := "[kim] is in the file users on "+holder.Name, "[ops] is in the file roles.yml on "+holder.Name
		admin.As("kim", kimPassword).Input("a-second-password").Exits(exit.Failed, "user password kim", "was updated", user)
		admin.Input("a-third-password").Exits(exit.Failed, "user password kim", "was updated", user)
		admin.Succeeds("reset-password -u kim -b --config "+story.ConfigOf(n, ""), user) // it has delivered a secret
		admin.Exits(exit.Failed, "user disable kim", "was disabled", user, "jeton users userdel kim")
		admin.Exits(exit.Uncertain, "user disable kim --detailed-exit-codes", "was disabled", user)
		testkit.WantIn(t, story.Must(t, n, http.MethodPut, kimPath, `{"roles":[],"enabled":false}`).Header.Get("X-Jeton-Warning"), user)
		admin.Succeeds("user enable kim")
		admin.Exits(exit.Failed, "user delete kim", "was deleted", user)
		admin.Exits(exit.Failed, "user delete kim --ignore-not-found", user)
		admin.Exits(exit.Failed, "user disable kim", user)
		admin.Exits(exit.Failed, "role delete ops", "was deleted", role)
		admin.Exits(exit.Failed, "role delete ops --ignore-not-found", role)
		testkit.WantIn(t, story.Must(t, n, http.MethodDelete, "/_security/role", `{"names":["dev","ops"]}`).Header.Get("X-Jeton-Warning"), role)

		if o := admin.Succeeds("user disable joe"); o.Stderr != "" {
			t.Errorf("no file has joe, but the command says: %s", o.Stderr)
		}
		holder.Stop()
		admin.Exits(exit.Failed, "user delete joe", "was deleted", holder.Name+" did not answer")
		admin.Exits(exit.Failed, "role delete dev --ignore-not-found", holder.Name+" did not answer")
		if o := admin.Succeeds("user disable kibana"); strings.Contains(o.Stderr, "file users") {
			t.Errorf("no file can have a built-in user, but the command says: %s", o.Stderr)
		}
	})
}
