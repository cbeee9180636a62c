package jwtverify

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"sync"
	"time"

	"jeton/security/workload"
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
}

// maxSubject limits the subject in access tokens, headers and the audit log, in bytes. Conditions
// see all of it.
const maxSubject = 512

func newVerifiedJWT(signed *workload.Signed, key workload.Key) *VerifiedJWT {
	digest := signed.Digest()
	jwt := &VerifiedJWT{
		signed.Header, signed.Registered, signed.Claims(), signed.IssuerURLs(),
		key.Thumbprint, base64.RawURLEncoding.EncodeToString(digest[:]),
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

// maxJWTCache is the memory for verified JWTs, in bytes: about 35,000 tokens of pods.
const maxJWTCache = 64 << 20

// jwtCache has verified JWTs by the SHA-256 of the whole token.
type jwtCache struct {
	limit int // in bytes

	mu   sync.RWMutex
	jwts map[[sha256.Size]byte]*VerifiedJWT
	size int
}

func (c *jwtCache) get(key [sha256.Size]byte) *VerifiedJWT {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.jwts[key]
}

// put adds a token. It looks at a few random entries and drops those that have expired. A full cache
// drops random entries: unlike dropping the oldest, that still gives hits when more tokens than fit
// are used in rotation.
func (c *jwtCache) put(key [sha256.Size]byte, jwt *VerifiedJWT, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.jwts == nil {
		c.jwts = map[[sha256.Size]byte]*VerifiedJWT{}
	}
	if previous, ok := c.jwts[key]; ok {
		c.size -= previous.size()
		delete(c.jwts, key)
	}
	c.size += jwt.size()
	samples := 8
	for k, cached := range c.jwts {
		if c.size > c.limit || !now.Before(cached.Expires) {
			c.size -= cached.size()
			delete(c.jwts, k)
		} else if samples--; samples == 0 {
			break
		}
	}
	c.jwts[key] = jwt
}
