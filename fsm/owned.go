package fsm

import (
	"crypto/sha256"
	"encoding/binary"
	"iter"
	"slices"
	"strings"
)

// ownedToken is a token under its ownerKey, which is too slow to build for each comparison.
type ownedToken struct {
	ownerKey string
	token    *OAuthToken
}

func owned(t *OAuthToken) ownedToken { return ownedToken{ownerKey(t), t} }

func (t ownedToken) key() string { return t.ownerKey }

// ownerKey sorts tokens by their owner, then by the owner's details, then by the end of the access
// token. The tokens that a limit counts are therefore one range of keys.
func ownerKey(t *OAuthToken) string {
	end := t.Expires
	if t.AccessInvalidatedBy != "" {
		end = 0
	}
	return string(append(appendOwnerUntil(make([]byte, 0, 256), t.Owner, end), t.ID...))
}

// appendOwner prefixes the names with their lengths, so that no name ends within another one.
func appendOwner(b []byte, username, realm string) []byte {
	return appendText(appendText(b, realm), username)
}

func ownerPrefix(username, realm string) string { return string(appendOwner(nil, username, realm)) }

// appendOwnerUntil appends an ownerKey up to the token's id. The time is its last timeSize bytes.
func appendOwnerUntil(b []byte, o Owner, millis int64) []byte {
	digest := sha256.Sum256(o.Details)
	b = append(appendOwner(b, o.Username, o.Realm), digest[:8]...)
	return binary.BigEndian.AppendUint64(b, uint64(max(0, millis)))
}

const timeSize = 8

// OAuthTokensOf yields the OAuth tokens of an owner, the oldest first.
func (s *State) OAuthTokensOf(username, realm string) iter.Seq[*OAuthToken] {
	return func(yield func(*OAuthToken) bool) {
		byAge := func(a, b ownedToken) int { return strings.Compare(a.token.ID, b.token.ID) }
		for _, owned := range slices.SortedFunc(walk(s.byOwner, ownerPrefix(username, realm)), byAge) {
			if !yield(owned.token) {
				return
			}
		}
	}
}

// OAuthTokenList has the OAuth tokens of an owner, in no useful order.
func (s *State) OAuthTokenList(username, realm string) List[*OAuthToken] {
	owned := listOf(s.byOwner, ownerPrefix(username, realm))
	return List[*OAuthToken]{owned.size, func(i int) *OAuthToken { return owned.at(i).token }}
}

// ValidAccessTokens counts the access tokens that have exactly this owner, including its details,
// and are neither invalidated nor expired at now, in Unix milliseconds. It takes logarithmic time.
func (s *State) ValidAccessTokens(owner Owner, now int64) int {
	untilNow := string(appendOwnerUntil(make([]byte, 0, 256), owner, now))
	return countThrough(s.byOwner, untilNow[:len(untilNow)-timeSize]) - countThrough(s.byOwner, untilNow)
}
