package tokens

import (
	"context"
	"iter"
	"slices"
	"strings"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/lifetime"
	"jeton/store/query"
)

// TokenFilter selects the index-backed tokens that meet all of its conditions. The zero value selects all tokens.
type TokenFilter struct {
	Match         string        // a namespace, an account or NAMESPACE/SERVICE/NAME; * matches any characters
	UnusedFor     time.Duration // neither used nor created within this time, which is at least 1 h
	ExpiresWithin time.Duration // as in TokenSearch
	OrAtRisk      bool          // ExpiresWithin also selects tokens with a previous secret in use, or with a second holder
	Imported      bool          // as in TokenSearch
	CreatedBy     *string       // who was given the secret or the previous secret; the name is as in LeftBehind
}

func (f TokenFilter) selects(state *fsm.State, t *fsm.ServiceToken, now time.Time) bool {
	search := TokenSearch{Imported: f.Imported, ExpiresWithin: f.ExpiresWithin}
	if f.OrAtRisk && (OldValueInUse(t, now) || hasSecondHolder(t)) {
		search.ExpiresWithin = 0
	}
	return search.selects(state, t, now)
}

// TokenList has the tokens that a TokenFilter selects.
type TokenList struct {
	Count           int
	Tokens          iter.Seq[TokenInfo] // sorted by account and name; read from the state on the way
	UsesMissingFrom []string            // the nodes that did not report their uses of the last minute; nil without Imported
	Incomplete      []string            // a sentence for each reason why tokens may be missing; nil without CreatedBy
}

// ListTokens lists the selected tokens that the caller may see. It skips the accounts that Match rules out before its
// first star.
func (s *Service) ListTokens(ctx context.Context, who auth.Identity, f TokenFilter) (list TokenList, err error) {
	visible, err := s.checkAllCredentials(ctx, who)
	if err != nil {
		return list, err
	}
	var creator *creatorSearch
	if f.CreatedBy != nil {
		if creator, err = s.findCreator(ctx, who, visible, *f.CreatedBy); err != nil {
			return list, err
		}
		list.Incomplete = creator.incomplete
	}
	if missing := s.gatherForList(ctx, f); f.Imported {
		list.UsesMissingFrom = missing
	}
	state, unused, err := s.core.UnusedIn(ctx, f.UnusedFor)
	if err != nil {
		return list, err
	}
	now, pattern := s.core.Now(), query.NewTokenPattern(f.Match)
	listed := func(t *fsm.ServiceToken) bool {
		return unused(lifetime.LastTouched(t)) && f.selects(state, t, now) && (creator == nil || creator.received(t))
	}
	var accounts []string // that have listed tokens
	for t := range matchingTokens(visible, state, pattern) {
		if !listed(t) {
			continue
		}
		if list.Count++; len(accounts) == 0 || accounts[len(accounts)-1] != t.Account {
			accounts = append(accounts, t.Account)
		}
	}
	stillSent := s.stillSent(ctx, state, now)
	list.Tokens = func(yield func(TokenInfo) bool) {
		for t := range pattern.Tokens(state, accounts...) {
			if !listed(t) {
				continue
			}
			info := tokenInfo(state, t, now)
			if info.ExpiredInUse = stillSent(t); !yield(info) {
				return
			}
		}
	}
	return list, nil
}

// matchingTokens yields the visible tokens that the pattern selects.
func matchingTokens(v auth.Visible, state *fsm.State, pattern query.TokenPattern) iter.Seq[*fsm.ServiceToken] {
	accounts := slices.DeleteFunc(pattern.Accounts(state), func(principal string) bool { return !v.Has(principal) })
	return pattern.Tokens(state, accounts...)
}

// gatherForList records the latest uses before a list of unused or imported tokens is made, because people revoke those
// tokens. It returns the nodes that did not answer. A client must know of them before it sees an unused token, so they
// are in a header too.
func (s *Service) gatherForList(ctx context.Context, f TokenFilter) (missing []string) {
	unused := f.UnusedFor >= auth.MinUnused // otherwise there is no filter, or UnusedIn will refuse it
	if !unused && !f.Imported {
		return nil
	}
	if missing = s.core.GatherUses(ctx); missing != nil && unused {
		auth.Warn(ctx, "no answer from "+strings.Join(missing, ", ")+", so uses there in the last minute are missing")
	}
	return missing
}

// visibleTokens yields the visible tokens of an account, or of all accounts if principal is "", in the order of
// ACCOUNT/NAME. It does not read the tokens of other teams.
func visibleTokens(v auth.Visible, state *fsm.State, principal string) iter.Seq[fsm.ServiceToken] {
	var prefixes []string
	switch {
	case principal == "" && v.All:
		return state.AllServiceTokens()
	case principal == "":
		for owner := range state.Owners(fsm.UsageOfTokens, "") {
			if v.Has(owner) {
				prefixes = append(prefixes, owner+"/")
			}
		}
		slices.Sort(prefixes)
	case v.Has(principal):
		prefixes = []string{principal + "/"}
	}
	return func(yield func(fsm.ServiceToken) bool) {
		for _, prefix := range prefixes {
			for t := range state.ServiceTokens(strings.TrimSuffix(prefix, "/")) {
				if !yield(t) {
					return
				}
			}
		}
	}
}
