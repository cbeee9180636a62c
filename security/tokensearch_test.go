package security

import (
	"strings"
	"testing"
	"time"
)

func TestTokensAreSearched(t *testing.T) {
	const day = 24 * time.Hour
	n := oneNode(t)
	n.account(true)
	n.createOwn("old", TokenOptions{})
	n.createOwn("ends-second", TokenOptions{Expiration: 99 * day})
	n.create("ends-first")
	n.createOwn("gone", TokenOptions{Expiration: 89 * day})
	n.createOwn("later", TokenOptions{Expiration: 95 * day})
	n.world.Later(90 * day)
	n.create("new")
	for _, c := range []struct {
		search TokenSearch
		want   string
		total  int
	}{
		{TokenSearch{Limit: 9}, "ends-second gone later old ends-first new", 6},
		{TokenSearch{Limit: 2, Offset: 1}, "gone later", 6},
		{TokenSearch{Limit: 2, Offset: 99}, "", 6},
		{TokenSearch{Limit: 9, Account: fleet}, "ends-first new", 2},
		{TokenSearch{Limit: 9, Text: "worker/o"}, "old", 1},
		{TokenSearch{Limit: 9, UnusedFor: 30 * day}, "ends-second later old ends-first", 4},
		{TokenSearch{Limit: 9, ExpiresWithin: 30 * day}, "later ends-second", 2},
		{TokenSearch{Limit: 9, ExpiresWithin: 7 * day}, "later", 1},
		{TokenSearch{Limit: 1, ExpiresWithin: 30 * day}, "later", 2},
		{TokenSearch{Limit: 1, UnusedFor: 30 * day}, "ends-second", 4},
		{TokenSearch{Limit: 1, Offset: 1, Text: "/"}, "gone", 6},
		{TokenSearch{UnusedFor: 30 * day}, "", 4},
		{TokenSearch{Limit: 2, Order: TokensByName, Descending: true}, "new ends-first", 6},
		{TokenSearch{Limit: 4, Order: TokensByExpiry}, "gone later ends-second old", 6},
		{TokenSearch{Limit: 1, Order: TokensByCreation, Descending: true}, "new", 6},
	} {
		page, err := n.SearchTokens(t.Context(), elastic, c.search)
		var names []string
		for _, info := range page.Tokens {
			names = append(names, info.Name)
		}
		if got := strings.Join(names, " "); err != nil || got != c.want || page.Total != c.total {
			t.Errorf("%+v finds %d: %s, %v; want %d: %s", c.search, page.Total, got, err, c.total, c.want)
		}
	}
	uses, err := n.TokenUsesOf(t.Context(), elastic, nil)
	if err != nil || uses[fleet].Tokens != 2 || uses["apps/worker"].Tokens != 4 {
		t.Error(uses, err)
	}
	uses, err = n.TokenUsesOf(t.Context(), elastic, []string{fleet})
	if err != nil || uses[fleet].Tokens != 2 || len(uses) != 1 {
		t.Error(uses, err)
	}
}
