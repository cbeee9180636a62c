package fsm

import (
	"crypto/sha256"
	"encoding/hex"
	"iter"
	"maps"
	"slices"
	"strings"
)

// An import has only a key's SHA-256, so nobody can tell whether the key is a copy of a service token or
// a JWT until it is presented. By then the original may be revoked and its record gone, and the copy must
// not take its place. So the state keeps receipts of what may have been copied, like those of imports.

// originalsLevel is the feature level from which these receipts are kept.
const originalsLevel = 4

// keepOriginals records the issuers' URLs, and the hashes of the native secrets of these accounts. Later
// secrets cannot have been copied, so rotating and deleting tokens adds nothing.
func (s *State) keepOriginals(accounts ...string) {
	if s.Level() < originalsLevel || s.ImportedKeys() == 0 {
		return
	}
	for issuer := range s.Issuers() {
		s.keepReceipt(originalOf("issuer", issuer.URL), "")
	}
	for _, account := range accounts {
		for t := range s.Originals(account) {
			s.keepOriginal(&t)
		}
	}
}

// Originals yields the native secrets of the account that have no receipt yet, each as a token with only
// an Account, a Name and a Hash. It skips the tokens that have only an imported key.
func (s *State) Originals(account string) iter.Seq[ServiceToken] {
	return func(yield func(ServiceToken) bool) {
		visit := func(t *ServiceToken, hash Sensitive) bool {
			if strings.HasPrefix(string(hash), importedPrefix) {
				return true
			}
			original := ServiceToken{Account: t.Account, Name: t.Name, Hash: hash}
			_, kept := s.UsedJWT(original.originalReceipt())
			return kept || yield(original)
		}
		eachWithAmount(s.tokens, account+"/", func(packed PackedToken) bool {
			t := packed.unpack()
			return visit(&t, t.Hash) && (t.Previous == nil || visit(&t, t.Previous.Hash))
		})
	}
}

// mayHaveNativeSecret is false for a token whose only secret is an imported key.
func (p PackedToken) mayHaveNativeSecret() bool {
	f := fields(p.Fields)
	_, _, hash := f.text(), f.text(), f.text() // the order of pack; most tokens need no more
	return !strings.HasPrefix(hash, importedPrefix) || p.unpack().Previous != nil
}

func (t *ServiceToken) originalReceipt() string {
	return originalOf("token", tokenKey(t.Account, t.Name)) + string(t.Hash)
}

// isOfToken reports whether the digest is an originalReceipt.
func (u *UsedJWT) isOfToken() bool { return strings.HasPrefix(u.Digest, "token:") }

func (s *State) keepOriginal(t *ServiceToken) { s.keepReceipt(t.originalReceipt(), t.Account) }

// keepAllOriginals is keepOriginals for every account that has imported keys. It also gives the receipts
// of those keys an account if they are from before BudgetLevel.
func (s *State) keepAllOriginals() {
	accounts := map[string]bool{}
	// One pass over the receipts is much cheaper than a look-up for each key.
	allCharged := each(s.usedJWTs, func(u *UsedJWT) bool { return u.Account != "" || strings.HasPrefix(u.Digest, "issuer:") })
	for key := range walk(s.imported, "") {
		name := key.tokenKey()
		account := name[:strings.LastIndexByte(name, '/')]
		accounts[account] = true
		if allCharged {
			continue
		}
		if receipt, there := s.UsedJWT(receiptOf(KeySum([]byte(key.key())))); there && receipt.Account == "" {
			s.keepUsed(*receipt, strings.Clone(account))
		}
	}
	s.keepOriginals(slices.Sorted(maps.Keys(accounts))...)
}

func (s *State) keepReceipt(digest, account string) {
	if _, there := s.UsedJWT(digest); !there {
		s.keepUsed(UsedJWT{Digest: digest, Until: forever}, account)
	}
}

func originalOf(kind, name string) string {
	digest := sha256.Sum256([]byte(name))
	return kind + ":" + hex.EncodeToString(digest[:])
}

// SecretsAtImports yields the hashes that the native token had while keys were imported into its account.
func (s *State) SecretsAtImports(account, name string) iter.Seq[Sensitive] {
	return func(yield func(Sensitive) bool) {
		prefix := originalOf("token", tokenKey(account, name))
		for receipt := range walk(s.usedJWTs, prefix) {
			if !yield(Sensitive(receipt.Digest[len(prefix):])) {
				return
			}
		}
	}
}

// HadIssuer reports whether an issuer with that URL has existed together with imported keys.
func (s *State) HadIssuer(url string) bool {
	_, there := s.UsedJWT(originalOf("issuer", url))
	return there
}
