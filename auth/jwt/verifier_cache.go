package jwt

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"jeton/model/workload"
)

// VerifiedJWT says that a key has signed certain claims. That holds in every state, so it can be
// cached. It has no signature, and so is not a secret.
type VerifiedJWT struct {
	workload.Header
	workload.Registered
	Claims     workload.Claims
	IssuerURLs []string
	Thumbprint string // of the key
	Digest     string // identifies the token, whatever its signature

	key      cacheKey
	assigned atomic.Bool // to a budget
}

// maxSubject limits the subject in access tokens, headers and the audit log, in bytes. Conditions
// see all of it.
const maxSubject = 512

func newVerifiedJWT(signed *workload.Signed, key workload.Key) *VerifiedJWT {
	digest := signed.Digest()
	jwt := &VerifiedJWT{
		Header: signed.Header, Registered: signed.Registered, Claims: signed.Claims(), IssuerURLs: signed.IssuerURLs(),
		Thumbprint: key.Thumbprint, Digest: base64.RawURLEncoding.EncodeToString(digest[:]),
	}
	if len(jwt.Subject) > maxSubject {
		// The hash keeps subjects with the same beginning apart, and the length sets them apart from whole ones.
		jwt.Subject = fmt.Sprintf("%s...%x", strings.ToValidUTF8(jwt.Subject[:maxSubject], ""), sha256.Sum256([]byte(jwt.Subject)))
	}
	return jwt
}

// size estimates the memory of a cache entry, in bytes.
func (v *VerifiedJWT) size() int {
	const perEntry, perClaim = 512, 48
	size := perEntry + len(v.KeyID)
	for _, c := range v.Claims {
		size += perClaim + len(c.Pointer) + len(c.Value)
	}
	return size
}

// The memory for verified JWTs, in bytes. That of a budget holds about 20,000 tokens of pods. The JWTs
// that no account has accepted yet belong to no budget, and share the rest.
const maxCachedForBudget, maxCachedUnassigned = 40 << 20, 8 << 20

// cacheKey is the SHA-256 of a whole token.
type cacheKey = [sha256.Size]byte

// jwtCache has verified JWTs. Those of one budget evict only each other.
type jwtCache struct {
	mu     sync.RWMutex
	jwts   map[cacheKey]cachedJWT
	shares map[string]*share // by the name of a budget, or ""
}

type cachedJWT struct {
	*VerifiedJWT
	budget string
}

// share is what one budget has in the cache.
type share struct {
	keys map[cacheKey]struct{}
	size int
}

func (c *jwtCache) get(key cacheKey) *VerifiedJWT {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.jwts[key].VerifiedJWT
}

// put adds a token. It looks at a few random entries and drops those that have expired. A full share
// drops random entries: unlike dropping the oldest, that still gives hits when more tokens than fit
// are used in rotation.
func (c *jwtCache) put(key cacheKey, jwt *VerifiedJWT, budget string, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.jwts == nil {
		c.jwts, c.shares = map[cacheKey]cachedJWT{}, map[string]*share{}
	}
	c.drop(key)
	// Dropping is bounded too, because other teams wait for the lock.
	samples, drops := 8, 256
	for k, cached := range c.jwts {
		if now.Before(cached.Expires) {
			samples--
		} else {
			c.drop(k)
			drops--
		}
		if samples == 0 || drops == 0 {
			break
		}
	}
	own, limit := cmp.Or(c.shares[budget], &share{keys: map[cacheKey]struct{}{}}), maxCachedForBudget
	if budget == "" {
		limit = maxCachedUnassigned
	}
	own.size += jwt.size()
	for k := range own.keys {
		if own.size <= limit {
			break
		}
		c.drop(k)
	}
	c.jwts[key], c.shares[budget], own.keys[key] = cachedJWT{jwt, budget}, own, struct{}{}
}

func (c *jwtCache) drop(key cacheKey) {
	cached, ok := c.jwts[key]
	if !ok {
		return
	}
	own := c.shares[cached.budget]
	delete(c.jwts, key)
	delete(own.keys, key)
	if own.size -= cached.size(); own.size == 0 {
		delete(c.shares, cached.budget)
	}
}
