package auth_test

import (
	"errors"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/account"
)

func TestAChangeNeedsEveryPrivilegeThatItsPermissionJoins(t *testing.T) {
	for _, remaining := range []string{"manage_token", "monitor"} {
		t.Run("with only "+remaining, func(t *testing.T) {
			n := storetest.OneNode(t)
			n.Role("both", "manage_token", "monitor")
			ann := n.User("ann", "both")
			first, err := n.AuthorizeChange(t.Context(), ann, account.ActionCreateToken)
			storetest.ExpectPermitted(t, err)
			other, err := n.AuthorizeChange(t.Context(), ann, account.ActionHealth)
			storetest.ExpectPermitted(t, err)
			both := first.And(other)
			storetest.ExpectPermitted(t, storetest.Second(both.Outcome(t.Context(), &fsm.DeleteRole{Name: "absent"})))

			n.Role("both", remaining)

			if _, err := both.Outcome(t.Context(), &fsm.DeleteRole{Name: "absent"}); !storetest.IsPermissionError(err) {
				t.Errorf("got %v, want a refusal", err)
			}
			storetest.ExpectPermitted(t, storetest.Second(both.Irrevocable().Outcome(t.Context(), &fsm.DeleteRole{Name: "absent"})))
		})
	}
}

func TestAChangeThatNothingHasAuthorizedIsRefusedWhoeverAsks(t *testing.T) {
	n := storetest.OneNode(t)
	granted, err := n.AuthorizeChange(t.Context(), storetest.Elastic, account.ActionDeleteUser)
	storetest.ExpectPermitted(t, err)
	refused, _ := n.AuthorizeChange(t.Context(), storetest.Nobody, account.ActionDeleteUser)
	entries, c := n.World.Entries(), &fsm.DeleteUser{Name: "ann"}
	for name, perm := range map[string]auth.Permission{
		"the result of a refusal": refused, "made irrevocable": refused.Irrevocable(),
		"joined with a grant": refused.And(granted), "a grant joined with it": granted.And(refused),
	} {
		for asker, request := range map[string]*auth.Request{"no request": nil, "a client": {ID: "r1"}, "another member": {Member: "id-1"}} {
			ctx := auth.WithRequest(t.Context(), request)
			_, _, proposed := perm.Propose(ctx, c)
			for _, err := range []error{
				proposed, storetest.Second(perm.Outcome(ctx, c)), storetest.Second(perm.RevokeAll(ctx, []fsm.Command{c}, nil)),
				perm.Confirm(ctx, auth.Revocations{All: true}), perm.ConfirmUnknown(ctx),
			} {
				if !errors.Is(err, auth.ErrNotAuthorized) {
					t.Errorf("%s, for %s: %v", name, asker, err)
				}
			}
		}
	}
	if n.World.Entries() != entries {
		t.Error("the log has a new entry")
	}
}

func TestTheNodesOwnChangeIsNotAttributedToTheCallerThatItServes(t *testing.T) {
	n := storetest.OneNode(t)
	n.User("ann")
	ctx := auth.WithRequest(t.Context(), &auth.Request{ID: "the-request"})
	storetest.ExpectPermitted(t, n.Authorize(ctx, storetest.Elastic, account.ActionHealth))
	n.Audited.Recorded()
	before := len(n.World.Logged())

	storetest.ExpectPermitted(t, storetest.Second(n.AsNode().Outcome(ctx, &fsm.DeleteUser{Name: "ann"})))

	n.Audited.Expect(" delete_user delete.user name=ann")
	if logged := n.World.Logged()[before:]; strings.Contains(logged, "the-request") {
		t.Errorf("the event names the request: %s", logged)
	}
}
