package console_test

import (
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestADeletionThatRunsOutOfTimeSaysHowToContinue(t *testing.T) {
	t.Parallel()
	testkit.OnlyVirtual(t, "a batch can take longer than the request may")
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Gates: true, Settings: []string{"request.timeout=1s"}})
		n := c.Follower()
		story.AccountWithTokens(t, c.Leader(), "apps/ci", 3001)
		ann := signedIn(t, n, "elastic", nodetest.Password)
		c.Leader().Throttle(2_500_000)
		status, page := ann.confirm("delete-account", "account=apps/ci")
		ann.expect(503, "000 or more. The time for one request ran out.")(status, page)
		if !strings.Contains(page, "send this form again") || strings.Contains(page, "leader") {
			t.Errorf("the page is %s", page)
		}
		c.Leader().Throttle(1 << 30)
		ann.expect(200, "that it had left.")(ann.send("delete-account", "account=apps/ci", "sure=yes"))
		ann.expect(200, "was created.")(ann.send("create-account", "account=apps/ci"))
	})
}
