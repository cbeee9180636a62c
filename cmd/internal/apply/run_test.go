package apply

import (
	"context"
	"testing"

	"jeton/client"
	"jeton/internal/testing/testkit"
)

// interrupted is a cluster during whose first change the user presses Ctrl-C.
type interrupted struct {
	Cluster
	interrupt func()
}

func (c interrupted) Do(ctx context.Context, _ Step) error {
	c.interrupt()
	return ctx.Err()
}

func TestAnInterruptedRunFinishesItsRequestsAndStartsNoMore(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	plan := NewPlan(mustRead(t, "roles: {r: {}}\naccounts: {shop/a: {}}"), client.Configuration{}, false)
	err := plan.Run(ctx, interrupted{interrupt: interrupt}, func(int) {})
	testkit.WantError(t, err, "stopped after 1 of 2 changes: 0 failed, 0 unknown, 1 not tried\ndone: create role r\n")
}

// changed is a cluster that has other records than when the plan was made.
type changed struct {
	Cluster
	now client.Configuration
}

func (c changed) Config(context.Context) (client.Configuration, error) { return c.now, nil }

func (changed) Do(context.Context, Step) error { return nil }

func TestNothingIsPrunedIfAnAccountHasGainedATrust(t *testing.T) {
	plan := NewPlan(mustRead(t, "accounts: {shop/a: {}}"), clusterWith(t, "accounts: {shop/a: {}, shop/b: {trusts: {old: {}}}}"), true)
	now := clusterWith(t, "accounts: {shop/a: {}, shop/b: {trusts: {old: {}, new: {}}}}")
	err := plan.Run(t.Context(), changed{now: now}, func(int) {})
	testkit.WantError(t, err, "stopped after 0 of 2 changes: 1 failed, 0 unknown, 1 not tried\nfailed: delete account shop/b: somebody else changed it")
}
