package security

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"jeton/fsm"
)

// TokenSearch selects index-backed tokens, and the part of the result to return.
type TokenSearch struct {
	Account       string        // NAMESPACE/SERVICE; "" is all accounts
	Text          string        // is in NAMESPACE/SERVICE/NAME
	UnusedFor     time.Duration // only valid tokens that were neither used nor created since; 0: all
	ExpiresWithin time.Duration // only valid tokens, the next to expire first; 0: all
	Offset, Limit int
}

// TokenPage is a part of the tokens that a search found.
type TokenPage struct {
	Total  int
	Tokens []TokenInfo
}

// SearchTokens searches the tokens of all accounts. It copies only the tokens that it returns,
// so that it stays fast with very many.
func (s *Service) SearchTokens(ctx context.Context, who Identity, q TokenSearch) (TokenPage, error) {
	visible, err := s.checkAllCredentials(ctx, who)
	if err != nil {
		return TokenPage{}, err
	}
	state, err := s.Fresh(ctx)
	if err != nil {
		return TokenPage{}, err
	}
	now := s.now()
	if visible.all && q.Text == "" && q.UnusedFor == 0 && q.ExpiresWithin == 0 {
		list := state.ServiceTokenList(q.Account)
		page := TokenPage{Total: list.Len()}
		for i := max(0, q.Offset); i < list.Len() && len(page.Tokens) < q.Limit; i++ {
			page.Tokens = append(page.Tokens, tokenInfo(new(list.At(i)), now))
		}
		return page, nil
	}
	all := state.AllServiceTokens()
	if q.Account != "" {
		all = state.ServiceTokens(q.Account)
	}
	type match struct {
		account, name string
		expires       int64
	}
	var page TokenPage
	var found []match
	end := max(0, q.Offset) + q.Limit
	dropBeyondPage := func() {
		if q.ExpiresWithin > 0 {
			slices.SortStableFunc(found, func(a, b match) int { return cmp.Compare(a.expires, b.expires) })
		}
		found = found[:min(len(found), end)]
	}
	for t := range visible.tokens(all) {
		if !q.selects(&t, now) {
			continue
		}
		page.Total++
		if found = append(found, match{t.Account, t.Name, t.Expires}); len(found)/2 > end {
			dropBeyondPage()
		}
	}
	dropBeyondPage()
	for _, m := range found[max(0, min(q.Offset, len(found))):] {
		t, _ := state.ServiceToken(m.account, m.name)
		page.Tokens = append(page.Tokens, tokenInfo(t, now))
	}
	return page, nil
}

func (q TokenSearch) selects(t *fsm.ServiceToken, now time.Time) bool {
	switch {
	case (q.UnusedFor > 0 || q.ExpiresWithin > 0) && hasExpired(t, now):
		return false
	case q.UnusedFor > 0 && lastTouched(t) > now.Add(-q.UnusedFor).UnixMilli():
		return false
	case q.ExpiresWithin > 0 && (t.Expires == 0 || t.Expires > now.Add(q.ExpiresWithin).UnixMilli()):
		return false
	}
	return q.Text == "" || strings.Contains(t.Account+"/"+t.Name, q.Text)
}

// TokenUse sums up the index-backed tokens of an account.
type TokenUse struct {
	Tokens   int
	LastUsed int64 // as in TokenInfo
}

// TokenUses sums up the tokens of every account that has any, by NAMESPACE/SERVICE.
func (s *Service) TokenUses(ctx context.Context, who Identity) (map[string]TokenUse, error) {
	return s.TokenUsesOf(ctx, who, nil)
}

// TokenUsesOf is like TokenUses, but reads only the tokens of these accounts; nil means all.
func (s *Service) TokenUsesOf(ctx context.Context, who Identity, accounts []string) (map[string]TokenUse, error) {
	visible, err := s.checkAllCredentials(ctx, who)
	if err != nil {
		return nil, err
	}
	state, err := s.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	uses := map[string]TokenUse{}
	add := func(t fsm.ServiceToken) bool {
		u := uses[t.Account]
		uses[t.Account] = TokenUse{u.Tokens + 1, max(u.LastUsed, t.LastUsed)}
		return true
	}
	if accounts == nil {
		visible.tokens(state.AllServiceTokens())(add)
	}
	for _, principal := range unique(accounts) {
		visible.tokens(state.ServiceTokens(principal))(add)
	}
	return uses, nil
}
