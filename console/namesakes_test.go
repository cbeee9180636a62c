package console_test

import (
	"net/http"
	"testing"

	"jeton/auth/files"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestFormsCreateNoNameOfAFileAndWarnAboutExistingOnes(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		n := c.Nodes[0]
		story.Holder(t, n, "kim", "{}")
		testkit.WriteFile(t, story.ConfigOf(n, "roles.yml"), "kim:\n  cluster: [monitor]\n")
		story.Edited(t)(files.AddUser(story.ConfigOf(n, ""), "kim", story.QuickHash(t, "the-file-password"), []string{"kim"}))
		story.Answers(t, c, n, http.StatusOK, "/_cluster/health", story.As("kim", "the-file-password"))
		story.FileToken(t, c, n)
		ann := signedIn(t, n, "elastic", nodetest.Password)

		const user, role = "Warning: [kim] is in the file users on node0", "Warning: [kim] is in the file roles.yml on node0"
		ann.expect(200, user)(ann.send("enable-user", "user=kim", "enabled=false"))
		ann.expect(200, user)(ann.confirm("delete-user", "user=kim"))
		ann.expect(200, role)(ann.confirm("delete-role", "role=kim"))

		ann.expect(400, "already in the file users")(ann.send("create-user", "user=kim", "password=a-long-password"))
		ann.expect(400, "already in the file roles.yml")(ann.send("create-role", "role=kim"))
		ann.expect(400, "already in the file service_tokens")(ann.send("create-token", "account=elastic/fleet-server", "token=token1"))
	})
}
