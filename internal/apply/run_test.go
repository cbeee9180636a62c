package apply

import (
	"context"
	"testing"

	"jeton/httpapi/response"
	"jeton/internal/testkit"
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
	plan := NewPlan(mustRead(t, "roles: {r: {}}\naccounts: {shop/a: {}}"), response.Config{}, false)
	err := plan.Run(ctx, interrupted{interrupt: interrupt}, func(int) {})
	testkit.WantError(t, err, "stopped after 1 of 2 changes: 0 failed, 0 unknown, 1 not tried\ndone: create role r\n")
}
