package tokens_test

import (
	"net/http"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const fileTokenName = "elastic/fleet-server/token1" // of story.FileToken

func TestANodeCreatesNoTokenThatItsFileHas(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		n := c.Nodes[0]
		story.FileToken(t, c, n)
		admin := commandtest.OperatorAt(t, n)

		story.WantStatus(t, http.StatusConflict, n.Do(http.MethodPut, story.Credentials+"/token/token1", ""), "the API")
		for _, flags := range []string{"", " --enroll"} {
			admin.Exits(exit.Conflict, "token create "+fileTokenName+flags+detailed, n.Name, "jeton service-tokens delete elastic/fleet-server token1")
		}
		if o := admin.Exits(exit.Failed, "token rotate "+fileTokenName, "is a file token on "+n.Name, "a different name"); strings.Contains(o.Stderr, "jeton token create") {
			t.Errorf("the command advises a second token of that name: %s", o.Stderr)
		}
		admin.Exits(exit.Failed, "token rotate elastic/fleet-server/other", "jeton token create")
	})
}

func TestARotationNamesTheNodesOfAFileTokenAndSucceeds(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		admin, holder := commandtest.OperatorAt(t, c.Leader()), c.Follower()
		story.Create(t, admin.Node, "token1")
		story.FileToken(t, c, holder)

		admin.Succeeds("token rotate --grace 0 "+fileTokenName+detailed, "works on "+holder.Name)
		holder.Stop()
		admin.Succeeds("token rotate --grace 0 "+fileTokenName+detailed, holder.Name+" did not answer")
		admin.Exits(exit.Failed, "token revoke "+fileTokenName, "was revoked", holder.Name+" did not answer")
	})
}

func TestATokenOfABuiltInAccountRevokesItself(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		itself := commandtest.NewTerminal(t, "JETON_URL="+admin.Node.URL(), "JETON_TOKEN="+story.Create(t, admin.Node, "token1"))
		itself.Succeeds("token revoke "+fileTokenName, "was revoked", "cannot tell")
	})
}

func TestATokenShowsTheRolesOfItsAccount(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web")
		admin.Prints(admin.Do("token show shop/web/t"), 0, "roles (none)")
		admin.Succeeds("account update shop/web --role viewer")
		admin.Prints(admin.Do("token show shop/web/t"), 0, "roles viewer")
		story.Create(t, admin.Node, "token1")
		admin.Prints(admin.Do("token show "+fileTokenName), 0, "roles (inherited)")
	})
}
