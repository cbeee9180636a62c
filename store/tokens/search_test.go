package tokens_test

import (
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/storetest"
	"jeton/store/tokens"
)

func TestTokensAreSearched(t *testing.T) {
	const day = 24 * time.Hour
	n := storetest.OneNode(t)
	n.PutWorker(true)
	n.CreateOwn("old", tokens.TokenOptions{})
	n.CreateOwn("ends-second", tokens.TokenOptions{Expiration: 99 * day})
	n.CreateToken("ends-first")
	n.CreateOwn("gone", tokens.TokenOptions{Expiration: 89 * day})
	n.CreateOwn("later", tokens.TokenOptions{Expiration: 95 * day})
	n.World.Later(90 * day)
	n.CreateToken("new")
	for _, c := range []struct {
		search tokens.TokenSearch
		want   string
		total  int
	}{
		{tokens.TokenSearch{Limit: 9}, "ends-second gone later old ends-first new", 6},
		{tokens.TokenSearch{Limit: 2, Offset: 1}, "gone later", 6},
		{tokens.TokenSearch{Limit: 2, Offset: 99}, "", 6},
		{tokens.TokenSearch{Limit: 9, Account: storetest.Fleet}, "ends-first new", 2},
		{tokens.TokenSearch{Limit: 9, Text: "worker/o"}, "old", 1},
		{tokens.TokenSearch{Limit: 9, UnusedFor: 30 * day}, "ends-second later old ends-first", 4},
		{tokens.TokenSearch{Limit: 9, ExpiresWithin: 30 * day}, "later ends-second", 2},
		{tokens.TokenSearch{Limit: 9, ExpiresWithin: 7 * day}, "later", 1},
		{tokens.TokenSearch{Limit: 1, ExpiresWithin: 30 * day}, "later", 2},
		{tokens.TokenSearch{Limit: 1, UnusedFor: 30 * day}, "ends-second", 4},
		{tokens.TokenSearch{Limit: 1, Offset: 1, Text: "/"}, "gone", 6},
		{tokens.TokenSearch{UnusedFor: 30 * day}, "", 4},
		{tokens.TokenSearch{Limit: 2, Order: tokens.TokensByName, Descending: true}, "new ends-first", 6},
		{tokens.TokenSearch{Limit: 4, Order: tokens.TokensByExpiry}, "gone later ends-second old", 6},
		{tokens.TokenSearch{Limit: 1, Order: tokens.TokensByCreation, Descending: true}, "new", 6},
	} {
		page, err := n.SearchTokens(t.Context(), storetest.Elastic, c.search)
		var names []string
		for _, info := range page.Tokens {
			names = append(names, info.Name)
		}
		if got := strings.Join(names, " "); err != nil || got != c.want || page.Total != c.total {
			t.Errorf("%+v finds %d: %s, %v; want %d: %s", c.search, page.Total, got, err, c.total, c.want)
		}
	}
	uses, err := n.TokenUsesOf(t.Context(), storetest.Elastic, nil)
	if err != nil || uses[storetest.Fleet].Tokens != 2 || uses["apps/worker"].Tokens != 4 {
		t.Error(uses, err)
	}
	uses, err = n.TokenUsesOf(t.Context(), storetest.Elastic, []string{storetest.Fleet})
	if err != nil || uses[storetest.Fleet].Tokens != 2 || len(uses) != 1 {
		t.Error(uses, err)
	}
}
