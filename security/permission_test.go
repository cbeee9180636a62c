package security

import (
	"errors"
	"strings"
	"testing"

	"jeton/fsm"
	"jeton/model/account"
)

func TestAChangeNeedsEveryPrivilegeThatItsPermissionJoins(t *testing.T) {
	for _, remaining := range []string{"manage_token", "monitor"} {
		t.Run("with only "+remaining, func(t *testing.T) {
			n := oneNode(t)
			n.role("both", "manage_token", "monitor")
			ann := n.user("ann", "both")
			first, err := n.AuthorizeChange(t.Context(), ann, account.ActionCreateToken)
			expectPermitted(t, err)
			other, err := n.AuthorizeChange(t.Context(), ann, account.ActionHealth)
			expectPermitted(t, err)
			both := first.And(other)
			expectPermitted(t, second(both.Outcome(t.Context(), &fsm.DeleteRole{Name: "absent"})))

			n.role("both", remaining)

			if _, err := both.Outcome(t.Context(), &fsm.DeleteRole{Name: "absent"}); !isPermissionError(err) {
				t.Errorf("got %v, want a refusal", err)
			}
			expectPermitted(t, second(both.Irrevocable().Outcome(t.Context(), &fsm.DeleteRole{Name: "absent"})))
		})
	}
}

func TestAChangeThatNothingHasAuthorizedIsRefusedWhoeverAsks(t *testing.T) {
	n := oneNode(t)
	granted, err := n.AuthorizeChange(t.Context(), elastic, account.ActionDeleteUser)
	expectPermitted(t, err)
	refused, _ := n.AuthorizeChange(t.Context(), nobody, account.ActionDeleteUser)
	entries, c := n.world.Entries(), &fsm.DeleteUser{Name: "ann"}
	for name, perm := range map[string]Permission{
		"the result of a refusal": refused, "made irrevocable": refused.Irrevocable(),
		"joined with a grant": refused.And(granted), "a grant joined with it": granted.And(refused),
	} {
		for asker, request := range map[string]*Request{"no request": nil, "a client": {ID: "r1"}, "another member": {Member: "id-1"}} {
			ctx := WithRequest(t.Context(), request)
			_, _, proposed := perm.Propose(ctx, c)
			for _, err := range []error{
				proposed, second(perm.Outcome(ctx, c)), second(perm.RevokeAll(ctx, []fsm.Command{c}, nil)),
				perm.Confirm(ctx, Revocations{All: true}), perm.ConfirmUnknown(ctx),
			} {
				if !errors.Is(err, errNotAuthorized) {
					t.Errorf("%s, for %s: %v", name, asker, err)
				}
			}
		}
	}
	if n.world.Entries() != entries {
		t.Error("the log has a new entry")
	}
}

func TestTheNodesOwnChangeIsNotAttributedToTheCallerThatItServes(t *testing.T) {
	n := oneNode(t)
	n.user("ann")
	ctx := WithRequest(t.Context(), &Request{ID: "the-request"})
	expectPermitted(t, n.Authorize(ctx, elastic, account.ActionHealth))
	n.Audited.Recorded()
	before := len(n.world.Logged())

	expectPermitted(t, second(n.AsNode().Outcome(ctx, &fsm.DeleteUser{Name: "ann"})))

	n.Audited.Expect(" delete_user delete.user name=ann")
	if logged := n.world.Logged()[before:]; strings.Contains(logged, "the-request") {
		t.Errorf("the event names the request: %s", logged)
	}
}
