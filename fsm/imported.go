package fsm

import (
	"crypto/sha256"
	"encoding/hex"
	"log/slog"
	"slices"
	"strings"
)

// An imported key is a service token whose hash has a special form. Its callers present the key
// without the token's name, so an index finds the token by the key's SHA-256.
const importedPrefix = "{IMPORTED}"

// KeySum is the SHA-256 of an imported key.
type KeySum = [sha256.Size]byte

// ImportedHash returns the ServiceToken.Hash of an imported key. It contains the token's ID as
// a native hash contains a salt: importing a revoked key again must not revive its access tokens.
func ImportedHash(sum KeySum, tokenID string) Sensitive {
	return Sensitive(importedPrefix + hex.EncodeToString(sum[:]) + "$" + tokenID)
}

// ImportedSum is the reverse of ImportedHash. It returns false for any other hash.
func ImportedSum(hash Sensitive) (sum KeySum, ok bool) {
	const digits = 2 * sha256.Size
	text, ok := strings.CutPrefix(string(hash), importedPrefix)
	if !ok || len(text) < digits {
		return sum, false
	}
	_, err := hex.Decode(sum[:], []byte(text[:digits]))
	return sum, err == nil
}

// ImportedSum returns the SHA-256 of the imported key that is the token's secret, or else its
// previous secret. A rotation gives a native secret, so a token has at most one.
func (t *ServiceToken) ImportedSum() (sum KeySum, ok bool) {
	if sum, ok = ImportedSum(t.Hash); ok || t.Previous == nil {
		return sum, ok
	}
	return ImportedSum(t.Previous.Hash)
}

// OldKeyUsedAt reports whether the use is news about an imported key that is the token's previous secret.
func (t *ServiceToken) OldKeyUsedAt(u TokenUse) bool {
	_, imported := t.ImportedSum()
	return imported && t.ID == u.ID && t.Previous != nil && t.Previous.LastUsed < u.At
}

// ImportedToken returns the token whose secret or previous secret is the key with that SHA-256.
// The caller checks which of them it is, and whether it has expired.
func (s *State) ImportedToken(sum KeySum) (*ServiceToken, bool) {
	entry, there := get(s.imported, string(sum[:]))
	if !there {
		return nil, false
	}
	packed, there := get(s.tokens, entry.tokenKey())
	if !there {
		return nil, false
	}
	return new(packed.unpack()), true
}

// ImportedKeys is the number of tokens that ImportedToken can find.
func (s *State) ImportedKeys() int { return s.imported.Len() }

// importedKey is an entry of the index: a KeySum, then the key of its token.
type importedKey string

func importedKeyOf(sum KeySum, t *ServiceToken) importedKey {
	return importedKey(string(sum[:]) + tokenKey(t.Account, t.Name))
}

func (k importedKey) key() string      { return string(k[:sha256.Size]) }
func (k importedKey) tokenKey() string { return string(k[sha256.Size:]) }

// indexImported adds the token to the index if it has an imported key.
func (s *State) indexImported(t *ServiceToken) {
	if sum, ok := t.ImportedSum(); ok {
		s.imported = putIn(s.draft, s.imported, importedKeyOf(sum, t))
	}
}

func (s *State) unindexImported(t *ServiceToken) {
	if sum, ok := t.ImportedSum(); ok {
		s.imported = removeIn(s.draft, s.imported, string(sum[:]))
	}
}

// reindexImported builds the index from the tokens, and reports whether no two have the same key.
func (s *State) reindexImported() bool {
	var keys []importedKey
	for t := range s.AllServiceTokens() {
		if sum, ok := t.ImportedSum(); ok {
			keys = append(keys, importedKeyOf(sum, &t))
		}
	}
	slices.Sort(keys)
	s.imported = treeOf(keys)
	return len(keys) == s.imported.Len()
}

// ImportServiceTokens adds tokens with imported keys, all or none. It skips those that were
// imported before, and its outcome is Unchanged if that leaves none.
type ImportServiceTokens struct {
	Tokens []ServiceToken `json:"tokens"`
	// UserManaged are the accounts that must still exist.
	UserManaged []string `json:"user_managed,omitempty"`
	// Receipts records the keys for WasImported. Unless Revive is set, a key that was imported before
	// and is no longer there then makes the outcome Exists.
	Receipts bool `json:"receipts,omitempty"`
	Revive   bool `json:"revive,omitempty"`
	// Originals are what State.Originals has yielded for the accounts. They are recorded even if there
	// are no Tokens. If the list is nil, Apply reads all tokens of the accounts to find them.
	Originals []ServiceToken `json:"originals,omitzero"`
}

// LogValue implements slog.LogValuer.
func (c ImportServiceTokens) LogValue() slog.Value { return printed(c) }

func (c *ImportServiceTokens) apply(next *State) Code {
	for _, name := range c.UserManaged {
		if _, there := next.ServiceAccount(name); !there {
			return NotFound
		}
	}
	// A separate draft leaves next alone if a token is refused.
	after, outcome := *next, Unchanged
	after.draft = new(draft)
	for i := range c.Tokens {
		switch code := after.CheckImport(&c.Tokens[i]); code {
		case OK:
			if sum, _ := ImportedSum(c.Tokens[i].Hash); c.Receipts && !c.Revive && next.WasImported(sum) {
				return Exists
			}
			after.addServiceToken(next.tracked(c.Tokens[i]))
			outcome = OK
		case Unchanged:
		default:
			return code
		}
	}
	next.tokens, next.imported, next.tallies, next.unbudgeted = after.tokens, after.imported, after.tallies, after.unbudgeted
	for i := 0; c.Receipts && outcome == OK && i < len(c.Tokens); i++ {
		sum, _ := ImportedSum(c.Tokens[i].Hash)
		next.keepUsed(UsedJWT{Digest: receiptOf(sum), Until: forever}, c.Tokens[i].Account)
	}
	for i := range c.Originals {
		next.keepOriginal(&c.Originals[i])
	}
	if outcome == OK && c.Originals == nil {
		next.keepOriginals(c.UserManaged...)
	} else if outcome == OK {
		next.keepOriginals()
	}
	return outcome
}

// forever is the end of the year 9999, in Unix milliseconds.
const forever = 253402300799999

// receiptOf returns the digest that shows that the key was imported. It leaves out the token's name,
// so that renaming a row does not revive its key. Receipts are stored with the used JWTs, which need
// the same: no restore drops one, and backups have them.
func receiptOf(sum KeySum) string {
	digest := sha256.Sum256(append([]byte(importedPrefix), sum[:]...))
	return hex.EncodeToString(digest[:])
}

// WasImported reports whether the key with that SHA-256 was ever imported.
func (s *State) WasImported(sum KeySum) bool {
	_, there := s.UsedJWT(receiptOf(sum))
	return there
}

// ImportedInto returns the account into which the key was last imported. It returns "" if the key
// had ended before the cluster reached BudgetLevel.
func (s *State) ImportedInto(sum KeySum) (account string) {
	if receipt, there := s.UsedJWT(receiptOf(sum)); there {
		return receipt.Account
	}
	return ""
}

// CheckImport returns what importing the token would do: OK; Unchanged if the token of that name
// has the key, also as its previous secret; Exists if it has a different one; KeyTaken if a token
// with a different name has the key; Incomplete if the token has no ImportedHash.
func (s *State) CheckImport(t *ServiceToken) Code {
	sum, ok := ImportedSum(t.Hash)
	name := tokenKey(t.Account, t.Name)
	entry, keyTaken := get(s.imported, string(sum[:]))
	_, nameTaken := get(s.tokens, name)
	switch {
	case !ok || t.Previous != nil:
		return Incomplete
	case keyTaken && entry.tokenKey() == name:
		return Unchanged
	case keyTaken:
		return KeyTaken
	case nameTaken:
		return Exists
	}
	return OK
}
