package fsm

import (
	"crypto/sha256"
	"encoding/binary"
	"iter"
	"slices"
	"strconv"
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
	return detailsPrefix(t.Owner) + sortableTime(end) + t.ID
}

// ownerPrefix quotes the names, so that no name ends within another one.
func ownerPrefix(username, realm string) string {
	return strconv.Quote(realm) + strconv.Quote(username)
}

func detailsPrefix(o Owner) string {
	digest := sha256.Sum256(o.Details)
	return ownerPrefix(o.Username, o.Realm) + string(digest[:8])
}

func sortableTime(millis int64) string {
	return string(binary.BigEndian.AppendUint64(nil, uint64(max(0, millis))))
}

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
	prefix := detailsPrefix(owner)
	return s.byOwner.through(prefix) - s.byOwner.through(prefix+sortableTime(now))
}
