package security

import (
	"errors"
	"slices"
	"testing"

	"jeton/internal/testing/servicetest"
)

func TestABatchWithABadNameDeletesNothing(t *testing.T) {
	n := withAccounts(t, "shop/api", "billing/api")
	n.putRole("shop-admin", delegating(`"shop/*"`, `"shop-*"`))
	ann := n.user("ann", "shop-admin")
	expectPermitted(t, second(n.CreateServiceToken(t.Context(), ann, "shop", "api", "t", TokenOptions{})))
	for _, bad := range [][]string{{"billing/api/t"}, {"elastic/kibana/t"}, {"shop/*/t"}, {"shop/api"}, {"shop/api/t/u"}, slices.Repeat([]string{"shop/api/u"}, MaxDeletedTokens)} {
		if _, err := n.DeleteServiceTokens(t.Context(), ann, append([]string{"shop/api/t"}, bad...)); err == nil {
			t.Errorf("%d times %s is accepted", len(bad), bad[0])
		}
	}
	found, err := n.DeleteServiceTokens(t.Context(), ann, []string{"shop/api/absent", "shop/api/t", "shop/api/t"})
	if err != nil || !slices.Equal(found, []bool{false, true, false}) {
		t.Errorf("found %v, %v", found, err)
	}
}

func TestARetriedBatchWaitsForTheMembersAlthoughItFindsNothing(t *testing.T) {
	n, names := oneNode(t), []string{fleet + "/t"}
	n.create("t")
	n.Log.AnswersGetLost = true
	if _, err := n.DeleteServiceTokens(t.Context(), elastic, names); !errors.Is(err, ErrOutcomeUnknown) {
		t.Fatalf("got %v", err)
	}
	n.Log.AnswersGetLost, n.Log.Revocations = false, 0
	if found, err := n.DeleteServiceTokens(t.Context(), elastic, names); err != nil || found[0] || n.Log.Revocations != 1 {
		t.Errorf("found %v after %d barriers, %v", found, n.Log.Revocations, err)
	}
}

func TestAForgottenBatchIsNotReportedAsNotFound(t *testing.T) {
	n := oneNode(t)
	n.create("t")
	n.world.ForgetNext(servicetest.NotYetCommitted)
	if found, err := n.DeleteServiceTokens(t.Context(), elastic, []string{fleet + "/t"}); !errors.Is(err, ErrOutcomeUnknown) {
		t.Errorf("found %v, %v", found, err)
	}
}

func TestRepeatingANameInABatchAddsNothingToTheLog(t *testing.T) {
	n := oneNode(t)
	n.create("t")
	n.Log.Revocations = 0
	_, err := n.DeleteServiceTokens(t.Context(), elastic, slices.Repeat([]string{fleet + "/t"}, MaxDeletedTokens))
	if err != nil || n.Log.Revocations != 1 {
		t.Errorf("the log got %d entries, %v", n.Log.Revocations, err)
	}
}
