package tokens

import (
	"context"
	"crypto/sha256"
	"iter"
	"slices"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
)

// TokenScan reads the index-backed tokens that a caller may see, in one pass.
type TokenScan struct {
	Key    TokenScanKey
	Count  int
	Tokens iter.Seq[TokenInfo] // in the order of NAMESPACE/SERVICE/NAME
	// Leftovers yields the deleted accounts that still have tokens, with the number of those tokens. It reads no token.
	Leftovers iter.Seq2[string, int]
	// KeptDelegations yields the accounts that have a delegation, and a token or trust for it from a non-administrator.
	KeptDelegations iter.Seq[string]
}

// TokenScanKey is equal for two scans at a node only if they cover the same accounts, and nothing was revoked or
// rotated between them. Tokens may have been created, renewed or used.
type TokenScanKey struct {
	accounts              [sha256.Size]byte // the digest of their names; zero stands for all accounts
	epoch, lastRevocation uint64
}

// ScanTokens authorizes and prepares a scan. It reads no token yet, so the caller can skip a scan whose result it has.
func (s *Service) ScanTokens(ctx context.Context, who auth.Identity) (TokenScan, error) {
	visible, err := s.checkAllCredentials(ctx, who)
	if err != nil {
		return TokenScan{}, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return TokenScan{}, err
	}
	scan := TokenScan{Key: TokenScanKey{epoch: state.Epoch(), lastRevocation: state.LastRevocation()}}
	scan.Count, scan.Key.accounts = countTokens(visible, state)
	scan.Tokens = func(yield func(TokenInfo) bool) {
		now := s.core.Now()
		stillSent := s.stillSent(ctx, state, now)
		var t fsm.ServiceToken // a loop variable would be allocated for each token
		for t = range visibleTokens(visible, state, "") {
			info := tokenInfo(state, &t, now)
			if info.ExpiredInUse = stillSent(&t); !yield(info) {
				return
			}
		}
	}
	scan.Leftovers = func(yield func(string, int) bool) {
		for owner := range state.Owners(fsm.UsageOfTokens, "") { // built-in accounts are not among the owners
			if _, exists := state.ServiceAccount(owner); !exists && visible.Has(owner) && !yield(owner, state.ServiceTokenList(owner).Len()) {
				return
			}
		}
	}
	scan.KeptDelegations = func(yield func(string) bool) {
		for a := range state.ServiceAccounts() {
			if visible.Has(a.Name) && keepsDelegation(s.core.Directory, state, a) && !yield(a.Name) {
				return
			}
		}
	}
	return scan, nil
}

// keepsDelegation reports whether a token or trust of the account carries a role that manages access, although its
// issuer is no administrator now. A team can have issued it before the role got its delegation, or under release 0.9.0.
func keepsDelegation(d *auth.Directory, state *fsm.State, a *fsm.ServiceAccount) bool {
	delegating := slices.DeleteFunc(slices.Clone(a.Roles), func(name string) bool { return !d.ManagesAccess(state, name) })
	if len(delegating) == 0 {
		return false
	}
	keeps := func(issuer fsm.Creator, limit []string, action string) bool {
		carries := limit == nil || slices.ContainsFunc(limit, func(name string) bool { return slices.Contains(delegating, name) })
		return carries && issuer.Realm != auth.RealmReserved.Name && !d.CreatorMay(state, issuer, "", func(who auth.Identity) bool { return who.May(action) })
	}
	for t := range state.ServiceTokens(a.Name) {
		if issuer, _ := t.Recipient(); keeps(issuer, t.Roles, account.TokenAction("", account.ActionRotateServiceToken)) {
			return true
		}
	}
	for t := range state.Trusts(a.Name) {
		if keeps(t.Creator, t.Roles, account.ActionPutTrust) {
			return true
		}
	}
	return false
}

// countTokens returns the number of visible tokens, and TokenScanKey.accounts.
func countTokens(v auth.Visible, state *fsm.State) (count int, accounts [sha256.Size]byte) {
	if v.All {
		return state.ServiceTokenList("").Len(), accounts
	}
	var names []byte
	for owner := range state.Owners(fsm.UsageOfTokens, "") {
		if v.Has(owner) {
			count += state.ServiceTokenList(owner).Len()
			names = append(names, owner+"\n"...)
		}
	}
	return count, sha256.Sum256(names)
}
