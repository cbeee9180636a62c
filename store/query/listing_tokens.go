package query

import (
	"iter"
	"regexp"
	"slices"
	"sort"
	"strings"

	"jeton/fsm"
	"jeton/internal/text/wildcard"
)

// TokenPattern selects the tokens whose NAMESPACE/SERVICE/NAME, account or namespace it matches. Only * is special,
// so that no pattern is slow.
type TokenPattern struct{ whole, below string }

var stars = regexp.MustCompile(`\*+`)

// NewTokenPattern returns the pattern. The empty string selects all tokens.
func NewTokenPattern(pattern string) TokenPattern {
	pattern = stars.ReplaceAllString(pattern, "*")
	return TokenPattern{pattern, pattern + "/*"}
}

// Has reports whether the pattern selects a token.
func (p TokenPattern) Has(account, name string) bool {
	if p.whole == "" {
		return true
	}
	name = account + "/" + name
	if len(p.whole) > 2*len(name)+1 { // too long to match, even if every second character is a star
		return false
	}
	return wildcard.MatchStars(p.whole, name) || wildcard.MatchStars(p.below, name)
}

// Accounts returns the sorted accounts that may have selected tokens. It reads one token of each account,
// because State.Owners leaves out the built-in accounts.
func (p TokenPattern) Accounts(state *fsm.State) (accounts []string) {
	prefix, _, hasStar := strings.Cut(p.whole, "*")
	if parts := strings.Split(prefix, "/"); len(parts) > 2 {
		return []string{parts[0] + "/" + parts[1]}
	}
	if prefix != "" && !hasStar {
		prefix += "/"
	}
	all := state.ServiceTokenList("")
	i := sort.Search(all.Len(), func(i int) bool { return all.At(i).Account+"/" >= prefix })
	for i < all.Len() {
		account := all.At(i).Account
		if !strings.HasPrefix(account+"/", prefix) {
			break
		}
		accounts = append(accounts, account)
		i += state.ServiceTokenList(account).Len()
	}
	slices.Sort(accounts) // the state has apps/ci-2/NAME before apps/ci/NAME
	return accounts
}

// Tokens yields the selected tokens of the accounts. Each token is valid only until the next is yielded.
func (p TokenPattern) Tokens(state *fsm.State, accounts ...string) iter.Seq[*fsm.ServiceToken] {
	return func(yield func(*fsm.ServiceToken) bool) {
		var t fsm.ServiceToken // one allocation for the whole list
		for _, account := range accounts {
			if name, ok := strings.CutPrefix(p.whole, account+"/"); ok && !strings.Contains(name, "*") {
				if named, exists := state.ServiceToken(account, name); exists {
					yield(named)
				}
				return
			}
			for t = range state.ServiceTokens(account) {
				if p.Has(account, t.Name) && !yield(&t) {
					return
				}
			}
		}
	}
}

// Count returns the number of selected tokens of an account.
func (p TokenPattern) Count(state *fsm.State, account string) (count int) {
	if p.whole == "" {
		return state.ServiceTokenList(account).Len()
	}
	for range p.Tokens(state, account) {
		count++
	}
	return count
}
