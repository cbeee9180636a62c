package security

import (
	"context"
	"errors"
	"testing"

	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/token"
)

// These operations authorize their caller twice. Each test withdraws one of the two privileges after both
// authorizations, and before the proposal.

// expectRefusedAfter runs withdraw once the operation has been granted the action, and expects that the operation
// is then refused without a log entry.
func (n *node) expectRefusedAfter(action string, withdraw func(), operation func(context.Context) error) {
	t := n.world.T
	t.Helper()
	entries := -1
	n.Audited.AfterGranting(action, func() {
		withdraw()
		entries = n.world.Entries()
	})
	err := operation(WithRequest(t.Context(), &Request{ID: "r1"}))
	if entries < 0 {
		t.Fatalf("the operation was never granted %s: %v", action, err)
	}
	if _, refused := errors.AsType[*PermissionError](err); !refused {
		t.Errorf("got %v, want a refusal", err)
	}
	if added := n.world.Entries() - entries; added != 0 {
		t.Errorf("the operation has added %d log entries", added)
	}
}

// The first privilege, to authenticate, cannot be withdrawn.
func TestRevokingSomebodyElsesOAuthTokenNeedsThePrivilegeUntilItProposes(t *testing.T) {
	n := oneNode(t)
	n.role("revoker", "manage_token")
	ann := n.user("ann", "revoker")
	issued, err := n.StartSession(t.Context(), n.user("bob"))
	expectPermitted(t, err)
	n.expectRefusedAfter(account.ActionInvalidateToken, func() { n.propose(&fsm.DeleteRole{Name: "revoker"}) }, func(ctx context.Context) error {
		return n.RevokeToken(ctx, ann, token.SecretFrom(issued.AccessToken))
	})
}

func TestDeletingTokensOfBothKindsOfAccountsNeedsBothPrivilegesUntilItProposes(t *testing.T) {
	for _, role := range []string{"built-in-admin", "shop-admin"} {
		t.Run("without "+role, func(t *testing.T) {
			n, _ := shop(t)
			n.role("built-in-admin", "manage_service_account")
			bob := n.user("bob", "built-in-admin", "shop-admin")
			n.create("token1")
			n.tokenOf(t, "shop/web")
			last := account.TokenAction("shop", account.ActionDeleteServiceToken)
			n.expectRefusedAfter(last, func() { n.propose(&fsm.DeleteRole{Name: role}) }, func(ctx context.Context) error {
				return second(n.DeleteServiceTokens(ctx, bob, []string{fleet + "/token1", "shop/web/t"}))
			})
		})
	}
}

func TestRevokingAValueNeedsThePrivilegesToListAndToDeleteUntilItProposes(t *testing.T) {
	for _, role := range []string{"lister", "deleter"} {
		t.Run("without "+role, func(t *testing.T) {
			n := oneNode(t)
			n.role("lister", account.ActionAllCredentials)
			n.role("deleter", account.ActionDeleteServiceToken)
			bob, leaked := n.user("bob", "lister", "deleter"), n.create("token1")
			n.expectRefusedAfter(account.ActionDeleteServiceToken, func() { n.propose(&fsm.DeleteRole{Name: role}) }, func(ctx context.Context) error {
				return second(n.RevokeValue(ctx, bob, token.SecretFrom(leaked.Encode())))
			})
		})
	}
}
