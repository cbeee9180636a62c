package records_test

import (
	"slices"
	"testing"

	"jeton/internal/testing/storetest"
)

func TestARehearsalNamesNoTokensOfAnotherTeam(t *testing.T) {
	n := storetest.OneNode(t)
	n.StoreRole("dev-admin", storetest.Delegating(`"*-dev"`, ``))
	storetest.ExpectPermitted(t, n.PutAs(storetest.Elastic, "billing-dev/api"), n.TokenAs(storetest.Elastic, "billing-dev/api", "a"))
	// The namespace matches the pattern, and is a prefix of the keys of its accounts' tokens.
	if v := n.RehearseDeletion(n.DryRun(n.User("ann", "dev-admin")), "billing-dev"); v.Tokens != nil {
		t.Errorf("%+v", v)
	}
}

func TestARehearsalNamesEachTokenOnce(t *testing.T) {
	n, ann := storetest.Shop(t)
	storetest.ExpectPermitted(t, n.PutAs(ann, "shop/api"), n.TokenAs(ann, "shop/api", "a"))
	r := n.DryRun(ann)
	if first, again := n.RehearseDeletion(r, "shop/api"), n.RehearseDeletion(r, "shop/api"); !slices.Equal(first.Tokens, []string{"a"}) || again.Tokens != nil {
		t.Errorf("%+v, then %+v", first, again)
	}
}
