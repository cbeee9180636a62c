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
		s.keepReceipt(originalOf("issuer", issuer.URL))
	}
	keep := func(t *ServiceToken, hash Sensitive) {
		if !strings.HasPrefix(string(hash), importedPrefix) {
			s.keepReceipt(originalOf("token", tokenKey(t.Account, t.Name)) + string(hash))
		}
	}
	for _, account := range accounts {
		for t := range s.ServiceTokens(account) {
			keep(&t, t.Hash)
			if t.Previous != nil {
				keep(&t, t.Previous.Hash)
			}
		}
	}
}

// keepAllOriginals is keepOriginals for every account that has imported keys.
func (s *State) keepAllOriginals() {
	accounts := map[string]bool{}
	for key := range walk(s.imported, "") {
		name := key.tokenKey()
		accounts[name[:strings.LastIndexByte(name, '/')]] = true
	}
	s.keepOriginals(slices.Sorted(maps.Keys(accounts))...)
}

func (s *State) keepReceipt(digest string) {
	if _, there := s.UsedJWT(digest); !there {
		s.usedJWTs = put(s.usedJWTs, &UsedJWT{Digest: digest, Until: forever})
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
