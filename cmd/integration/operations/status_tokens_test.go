package operations_test

import (
	"fmt"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func wantNoFinding(at commandtest.Terminal, code string) {
	at.Helper()
	if report := at.Must("status", "-o", "json"); strings.Contains(report, code) {
		at.Errorf("status has the finding %s:\n%s", code, report)
	}
}

func TestStatusNamesAFileTokenThatSharesItsName(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		admin := commandtest.OperatorAt(t, c.Nodes[0])
		story.FileToken(t, c, c.Nodes[1])
		story.FileToken(t, c, c.Nodes[2])
		admin.Succeeds("token create elastic/kibana/token1")
		wantNoFinding(admin.Terminal, "token_name_shared")

		admin.Succeeds("token create elastic/fleet-server/token1")
		admin.Succeeds("status", "warning: two tokens are named elastic/fleet-server/token1", "a file token on node1, node2",
			"jeton service-tokens delete elastic/fleet-server token1\n", "jeton token revoke elastic/fleet-server/token1")
		story.FileToken(t, c, c.Nodes[0]) // the files no longer differ
		admin.Succeeds("status -o json", `"token_name_shared"`, "a file token on node0, node1, node2")

		story.Must(t, admin.Node, "PUT", "/_security/role/watcher", `{"cluster":["monitor"]}`)
		story.Must(t, admin.Node, "PUT", "/_security/user/kim", `{"password":"s3krit-password","roles":["watcher"]}`)
		wantNoFinding(admin.As("kim", "s3krit-password"), "token_name_shared")

		admin.Do("token revoke elastic/fleet-server/token1")
		wantNoFinding(admin.Terminal, "token_name_shared")
	})
}

// interruptDeletion leaves what Ctrl-C leaves during jeton account delete --force.
func interruptDeletion(t *testing.T, n *nodetest.Node, account string) {
	story.AccountWithTokens(t, n, account, 2)
	story.Must(t, n, "DELETE", "/_security/service/"+account+"?force", "")
}

func TestEveryMessageNamesTheCommandThatFinishesADeletion(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t).WithAccounts("shop/web")
		interruptDeletion(t, admin.Node, "shop/old")
		const finish = "jeton account delete shop/old --force"
		admin.Succeeds("status", "warning: the deletion of shop/old is unfinished", "2 leftover tokens", finish)
		admin.Has(admin.Apply("accounts: {shop/new: {}, shop/old: {}}"), exit.Failed, finish)
		refusal := admin.Exits(exit.Failed, "account create shop/old", finish)

		admin.FollowAdvice(refusal.Stderr)
		wantNoFinding(admin.Terminal, "deletion_unfinished")
		admin.Succeeds("account create shop/old")
	})
}

func TestStatusNamesTenUnfinishedDeletionsAndCountsTheRest(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		for i := range 12 {
			interruptDeletion(t, admin.Node, fmt.Sprint("shop/old", i))
		}
		report := admin.Succeeds("status --all", "more deleted accounts that have leftover tokens: 2").Stdout
		if got := strings.Count(report, "jeton account delete"); got != 10 {
			t.Errorf("status names %d accounts:\n%s", got, report)
		}
	})
}

func TestATeamSeesOnlyItsOwnUnfinishedDeletions(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		interruptDeletion(t, admin.Node, "shop/old")
		interruptDeletion(t, admin.Node, "billing/old")
		story.Must(t, admin.Node, "PUT", "/_security/role/team", `{"cluster":["monitor"],"global":{"service_account":{"manage":{"names":["shop/*"],"roles":[]}}}}`)
		story.Must(t, admin.Node, "PUT", "/_security/user/kim", `{"password":"s3krit-password","roles":["team"]}`)
		if report := admin.As("kim", "s3krit-password").Succeeds("status", "the deletion of shop/old").Stdout; strings.Contains(report, "billing") {
			t.Errorf("status names another team's account:\n%s", report)
		}
	})
}
