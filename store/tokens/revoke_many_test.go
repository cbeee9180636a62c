package tokens_test

import (
	"errors"
	"slices"
	"testing"

	"jeton/auth"
	"jeton/internal/testing/clustertest"
	"jeton/internal/testing/storetest"
	"jeton/store/tokens"
)

func TestABatchWithABadNameDeletesNothing(t *testing.T) {
	n := storetest.WithAccounts(t, "shop/api", "billing/api")
	n.StoreRole("shop-admin", storetest.Delegating(`"shop/*"`, `"shop-*"`))
	ann := n.User("ann", "shop-admin")
	storetest.ExpectPermitted(t, storetest.Second(n.CreateServiceToken(t.Context(), ann, "shop", "api", "t", tokens.TokenOptions{})))
	for _, bad := range [][]string{{"billing/api/t"}, {"elastic/kibana/t"}, {"shop/*/t"}, {"shop/api"}, {"shop/api/t/u"}, slices.Repeat([]string{"shop/api/u"}, tokens.MaxDeletedTokens)} {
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
	n, names := storetest.OneNode(t), []string{storetest.Fleet + "/t"}
	n.CreateToken("t")
	n.Log.AnswersGetLost = true
	if _, err := n.DeleteServiceTokens(t.Context(), storetest.Elastic, names); !errors.Is(err, auth.ErrOutcomeUnknown) {
		t.Fatalf("got %v", err)
	}
	n.Log.AnswersGetLost, n.Log.Revocations = false, 0
	if found, err := n.DeleteServiceTokens(t.Context(), storetest.Elastic, names); err != nil || found[0] || n.Log.Revocations != 1 {
		t.Errorf("found %v after %d barriers, %v", found, n.Log.Revocations, err)
	}
}

func TestAForgottenBatchIsNotReportedAsNotFound(t *testing.T) {
	n := storetest.OneNode(t)
	n.CreateToken("t")
	n.World.ForgetNext(clustertest.NotYetCommitted)
	if found, err := n.DeleteServiceTokens(t.Context(), storetest.Elastic, []string{storetest.Fleet + "/t"}); !errors.Is(err, auth.ErrOutcomeUnknown) {
		t.Errorf("found %v, %v", found, err)
	}
}

func TestRepeatingANameInABatchAddsNothingToTheLog(t *testing.T) {
	n := storetest.OneNode(t)
	n.CreateToken("t")
	n.Log.Revocations = 0
	_, err := n.DeleteServiceTokens(t.Context(), storetest.Elastic, slices.Repeat([]string{storetest.Fleet + "/t"}, tokens.MaxDeletedTokens))
	if err != nil || n.Log.Revocations != 1 {
		t.Errorf("the log got %d entries, %v", n.Log.Revocations, err)
	}
}
