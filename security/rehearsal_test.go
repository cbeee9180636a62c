package security

import (
	"slices"
	"testing"
)

func (n *node) rehearse(who Identity) *Rehearsal {
	n.world.T.Helper()
	r, err := n.Rehearse(n.world.T.Context(), who)
	if err != nil {
		n.world.T.Fatal(err)
	}
	return r
}

func TestARehearsalNamesNoTokensOfAnotherTeam(t *testing.T) {
	n := oneNode(t)
	n.putRole("dev-admin", delegating(`"*-dev"`, ``))
	expectPermitted(t, n.putAs(elastic, "billing-dev/api"), n.tokenAs(elastic, "billing-dev/api", "a"))
	// The namespace matches the pattern, and is a prefix of the keys of its accounts' tokens.
	if v := n.rehearseDeletion(n.rehearse(n.user("ann", "dev-admin")), "billing-dev"); v.Tokens != nil {
		t.Errorf("%+v", v)
	}
}

func TestARehearsalNamesEachTokenOnce(t *testing.T) {
	n, ann := shop(t)
	expectPermitted(t, n.putAs(ann, "shop/api"), n.tokenAs(ann, "shop/api", "a"))
	r := n.rehearse(ann)
	if first, again := n.rehearseDeletion(r, "shop/api"), n.rehearseDeletion(r, "shop/api"); !slices.Equal(first.Tokens, []string{"a"}) || again.Tokens != nil {
		t.Errorf("%+v, then %+v", first, again)
	}
}
