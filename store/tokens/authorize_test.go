package tokens_test

import (
	"context"
	"errors"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/account"
	"jeton/model/token"
)

// These operations authorize their caller twice. Each test withdraws one of the two privileges after both
// authorizations, and before the proposal.

// expectRefusedAfter runs withdraw once the operation has been granted the action, and expects that the operation
// is then refused without a log entry.
func expectRefusedAfter(n *storetest.Node, action string, withdraw func(), operation func(context.Context) error) {
	t := n.World.T
	t.Helper()
	entries := -1
	n.Audited.AfterGranting(action, func() {
		withdraw()
		entries = n.World.Entries()
	})
	err := operation(auth.WithRequest(t.Context(), &auth.Request{ID: "r1"}))
	if entries < 0 {
		t.Fatalf("the operation was never granted %s: %v", action, err)
	}
	if _, refused := errors.AsType[*auth.PermissionError](err); !refused {
		t.Errorf("got %v, want a refusal", err)
	}
	if added := n.World.Entries() - entries; added != 0 {
		t.Errorf("the operation has added %d log entries", added)
	}
}

// The first privilege, to authenticate, cannot be withdrawn.
func TestRevokingSomebodyElsesOAuthTokenNeedsThePrivilegeUntilItProposes(t *testing.T) {
	n := storetest.OneNode(t)
	n.Role("revoker", "manage_token")
	ann := n.User("ann", "revoker")
	issued, err := n.StartSession(t.Context(), n.User("bob"))
	storetest.ExpectPermitted(t, err)
	expectRefusedAfter(n, account.ActionInvalidateToken, func() { n.Propose(&fsm.DeleteRole{Name: "revoker"}) }, func(ctx context.Context) error {
		return n.RevokeToken(ctx, ann, token.SecretFrom(issued.AccessToken))
	})
}

func TestDeletingTokensOfBothKindsOfAccountsNeedsBothPrivilegesUntilItProposes(t *testing.T) {
	for _, role := range []string{"built-in-admin", "shop-admin"} {
		t.Run("without "+role, func(t *testing.T) {
			n, _ := storetest.Shop(t)
			n.Role("built-in-admin", "manage_service_account")
			bob := n.User("bob", "built-in-admin", "shop-admin")
			n.CreateToken("token1")
			n.TokenOf(t, "shop/web")
			last := account.TokenAction("shop", account.ActionDeleteServiceToken)
			expectRefusedAfter(n, last, func() { n.Propose(&fsm.DeleteRole{Name: role}) }, func(ctx context.Context) error {
				return storetest.Second(n.DeleteServiceTokens(ctx, bob, []string{storetest.Fleet + "/token1", "shop/web/t"}))
			})
		})
	}
}

func TestRevokingAValueNeedsThePrivilegesToListAndToDeleteUntilItProposes(t *testing.T) {
	for _, role := range []string{"lister", "deleter"} {
		t.Run("without "+role, func(t *testing.T) {
			n := storetest.OneNode(t)
			n.Role("lister", account.ActionAllCredentials)
			n.Role("deleter", account.ActionDeleteServiceToken)
			bob, leaked := n.User("bob", "lister", "deleter"), n.CreateToken("token1")
			expectRefusedAfter(n, account.ActionDeleteServiceToken, func() { n.Propose(&fsm.DeleteRole{Name: role}) }, func(ctx context.Context) error {
				return storetest.Second(n.RevokeValue(ctx, bob, token.SecretFrom(leaked.Encode())))
			})
		})
	}
}
