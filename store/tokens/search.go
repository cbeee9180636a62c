package tokens

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/lifetime"
)

// TokenSearch selects index-backed tokens, and the part of the result to return.
type TokenSearch struct {
	Account       string        // NAMESPACE/SERVICE; "" is all accounts
	Text          string        // is in NAMESPACE/SERVICE/NAME
	UnusedFor     time.Duration // only valid tokens that were neither used nor created since; 0: all
	ExpiresWithin time.Duration // only valid tokens, the next to expire first; 0: all
	Imported      bool          // only tokens for which an imported key is still valid
	OldValueInUse bool          // only tokens for which the function of that name is true
	SecondHolder  bool          // only tokens that two holders have tried to renew
	ExpiredInUse  bool          // only tokens for which TokenInfo.ExpiredInUse would be set
	Offset, Limit int
	Order         TokenOrder
	Descending    bool
	// Actionable leaves out the tokens that the usual remedy does not fit: rotated tokens with Imported, expired
	// tokens with SecondHolder, and tokens that have two holders with OldValueInUse.
	Actionable bool
}

// TokenOrder is what tokens are sorted by, before their accounts and names.
type TokenOrder int

// The orders. A token that never expires comes last, and one that was never used first.
const (
	TokensByDefault TokenOrder = iota // by name, or by expiry with ExpiresWithin
	TokensByName
	TokensByLastUse
	TokensByExpiry
	TokensByCreation
)

// rank returns the place of the nth token that was found.
func (q TokenSearch) rank(t *fsm.ServiceToken, n int) int64 {
	rank := int64(n)
	switch {
	case q.Order == TokensByLastUse:
		rank = t.LastUsed
	case q.Order == TokensByCreation:
		rank = t.Created
	case q.Order == TokensByExpiry, q.Order == TokensByDefault && q.ExpiresWithin > 0:
		rank = cmp.Or(t.Expires, math.MaxInt64)
	}
	if q.Descending {
		return -rank
	}
	return rank
}

// TokenPage is a part of the tokens that a search found.
type TokenPage struct {
	Total  int
	Tokens []TokenInfo
	// Disabled and Deleted have the accounts of Tokens that are so. No node accepts their tokens.
	Disabled, Deleted map[string]bool
	// UsesMissingFrom is as in TokenList, for a search for imported or unused tokens.
	UsesMissingFrom []string
}

func (p *TokenPage) add(state *fsm.State, t *fsm.ServiceToken, now time.Time) {
	if p.Tokens = append(p.Tokens, tokenInfo(state, t, now)); p.Disabled == nil {
		p.Disabled, p.Deleted = map[string]bool{}, map[string]bool{}
	}
	a, exists := state.ServiceAccount(t.Account)
	p.Disabled[t.Account], p.Deleted[t.Account] = exists && a.Disabled, !exists && account.BuiltInNamed(t.Account) == nil
}

// SearchTokens searches the tokens of all accounts. It copies only the tokens that it returns,
// so that it stays fast with very many.
func (s *Service) SearchTokens(ctx context.Context, who auth.Identity, q TokenSearch) (TokenPage, error) {
	visible, err := s.checkAllCredentials(ctx, who)
	if err != nil {
		return TokenPage{}, err
	}
	var page TokenPage
	if q.Limit > 0 && (q.Imported || q.UnusedFor > 0) { // people revoke the tokens in these lists
		page.UsesMissingFrom = s.core.GatherUses(ctx)
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return TokenPage{}, err
	}
	now := s.core.Now()
	if visible.All && q == (TokenSearch{Account: q.Account, Offset: q.Offset, Limit: q.Limit}) {
		list := state.ServiceTokenList(q.Account)
		page.Total = list.Len()
		for i := max(0, q.Offset); i < list.Len() && len(page.Tokens) < q.Limit; i++ {
			page.add(state, new(list.At(i)), now)
		}
		return page, nil
	}
	type match struct {
		account, name string
		rank          int64
	}
	var found []match
	end := max(0, q.Offset) + q.Limit
	dropBeyondPage := func() {
		slices.SortStableFunc(found, func(a, b match) int { return cmp.Compare(a.rank, b.rank) })
		found = found[:min(len(found), end)]
	}
	stillSent := s.stillSent(ctx, state, now)
	for t := range visibleTokens(visible, state, q.Account) {
		if !q.selects(state, &t, now) || q.ExpiredInUse && (t.Expires == 0 || !stillSent(new(t))) {
			continue
		}
		page.Total++
		if found = append(found, match{t.Account, t.Name, q.rank(&t, page.Total)}); len(found)/2 > end {
			dropBeyondPage()
		}
	}
	dropBeyondPage()
	for _, m := range found[max(0, min(q.Offset, len(found))):] {
		t, _ := state.ServiceToken(m.account, m.name)
		page.add(state, t, now)
	}
	return page, nil
}

func (q TokenSearch) selects(state *fsm.State, t *fsm.ServiceToken, now time.Time) bool {
	twoHolders := hasSecondHolder(t)
	switch {
	case q.Actionable && (q.Imported && t.Previous != nil || q.SecondHolder && lifetime.HasExpired(t, now) || q.OldValueInUse && twoHolders):
		return false
	case q.Imported && !lifetime.HasImportedKey(t, now):
		return false
	case q.OldValueInUse && !OldValueInUse(t, now):
		return false
	case q.SecondHolder && !twoHolders, q.ExpiresWithin > 0 && state.RenewsInTime(t, now.UnixMilli()):
		return false
	case (q.UnusedFor > 0 || q.ExpiresWithin > 0) && lifetime.HasExpired(t, now):
		return false
	case q.UnusedFor > 0 && lifetime.LastTouched(t) > now.Add(-q.UnusedFor).UnixMilli():
		return false
	case q.ExpiresWithin > 0 && (t.Expires == 0 || t.Expires > now.Add(q.ExpiresWithin).UnixMilli()):
		return false
	}
	return q.Text == "" || strings.Contains(t.Account+"/"+t.Name, q.Text)
}

func hasSecondHolder(t *fsm.ServiceToken) bool {
	return t.Renewal != nil && t.Renewal.SecondHolder.At != 0
}

// TokenUse sums up the index-backed tokens of an account.
type TokenUse struct {
	Tokens   int
	LastUsed int64 // as in TokenInfo
}

// TokenUsesOf sums up the tokens of these accounts, by NAMESPACE/SERVICE; nil means all.
func (s *Service) TokenUsesOf(ctx context.Context, who auth.Identity, accounts []string) (map[string]TokenUse, error) {
	visible, err := s.checkAllCredentials(ctx, who)
	if err != nil {
		return nil, err
	}
	state, err := s.core.Fresh(ctx)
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
		visibleTokens(visible, state, "")(add)
	}
	for _, principal := range auth.Unique(accounts) {
		if principal != "" {
			visibleTokens(visible, state, principal)(add)
		}
	}
	return uses, nil
}
