package security

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"jeton/fsm"
	"jeton/security/internal/slowhash"
	"jeton/security/workload"
)

// jwtVerifier authenticates callers that present a JWT. Anybody can send bad signatures, which cost
// much more than a wrong service token, so:
//
//   - A token that was verified once costs one hash and waits for nothing.
//   - The others are verified on at most half of the cores, and sources take turns.
//   - The refusal of a bad token is delayed in proportion to the work that such tokens have caused.
type jwtVerifier struct {
	authenticator *authenticator
	cache         jwtCache
	// queues are separate from those of passwords, whose hashes take a thousand times as long.
	queues  *slowhash.Verifier
	penalty penalty
	// unknownKey asks for an issuer's keys to be fetched. It never blocks, and reports whether a
	// retry may soon succeed.
	unknownKey func(issuer string) bool
}

// byJWT returns the identity for a JWT.
func (s *Service) byJWT(ctx context.Context, jwt string, use jwtUse) (Identity, error) {
	if err := s.CheckTLS(featureAuthentication); err != nil {
		return Identity{}, &AuthenticationError{Kind: NotTried, Cause: err}
	}
	return s.jwts.authenticate(ctx, jwt, use)
}

func (v *jwtVerifier) authenticate(ctx context.Context, jwt string, use jwtUse) (Identity, error) {
	// The buffer is on the stack, so a token of the usual size causes no garbage.
	a, hash := v.authenticator, sha256.Sum256(append(make([]byte, 0, 2048), jwt...))
	verified := v.cache.get(hash)
	if verified == nil {
		var err error
		if verified, err = v.verify(ctx, jwt); err != nil {
			return Identity{}, err
		}
		v.cache.put(hash, verified, a.now())
	}
	who, err := a.accept(ctx, &jwtCredential{verified, use})
	if err == nil {
		return who, nil
	}
	if refusal, ok := errors.AsType[*jwtRefusal](err); ok {
		err = &AuthenticationError{Kind: BadJWT, Reason: refusal.reason, Principal: use.account, Subject: verified.Subject}
	}
	return Identity{}, err
}

// verify finds the key that has signed the token. It refuses only by an up-to-date state.
func (v *jwtVerifier) verify(ctx context.Context, jwt string) (*verifiedJWT, error) {
	a := v.authenticator
	attempt := jwtAttempt{jwt: jwt, tried: map[string]bool{}}
	state := a.replica.Current().State
	for {
		if verified, err := v.tryKeys(ctx, &attempt, state); verified != nil || err != nil {
			return verified, err
		}
		var issuers []parsedIssuer
		err := a.replica.Authenticate(ctx, func(newer *fsm.State) (bool, error) {
			state, issuers = newer, a.directory.issuers.withURLs(newer, attempt.signed.IssuerURLs())
			return len(attempt.untried(issuers)) > 0, nil
		})
		if errors.Is(err, errMiss) {
			v.penalty.wait(ctx, attempt.work)
			return nil, v.refuse(attempt.signed, issuers)
		}
		if err != nil {
			return nil, err
		}
	}
}

// jwtAttempt is the search for the key of one token.
type jwtAttempt struct {
	jwt    string
	signed *workload.Signed
	tried  map[string]bool // thumbprints
	work   time.Duration
}

func (t *jwtAttempt) untried(issuers []parsedIssuer) (keys []workload.Key) {
	for _, issuer := range issuers {
		for _, key := range issuer.keys {
			if t.signed.Selects(key) && !t.tried[key.Thumbprint] {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// tryKeys waits for its turn, and tries the state's keys that the attempt has not tried. It returns
// nil if none has signed the token.
func (v *jwtVerifier) tryKeys(ctx context.Context, t *jwtAttempt, state *fsm.State) (*verifiedJWT, error) {
	leave, err := v.queues.EnterSlot(ctx)
	if err != nil {
		return nil, err
	}
	start := time.Now()
	verified, err := func() (*verifiedJWT, error) {
		defer leave()
		return t.tryKeys(v.authenticator.directory, state)
	}()
	if t.work += time.Since(start); err != nil {
		v.penalty.wait(ctx, t.work)
		return nil, &AuthenticationError{Kind: BadJWT, Reason: err.Error()}
	}
	return verified, nil
}

// tryKeys fails for a token that no state can accept.
func (t *jwtAttempt) tryKeys(d *directory, state *fsm.State) (_ *verifiedJWT, err error) {
	if t.signed == nil {
		if t.signed, err = workload.Parse(t.jwt); err != nil {
			return nil, err
		}
	}
	if err := t.signed.CheckTime(d.now()); err != nil {
		return nil, err
	}
	for _, key := range t.untried(d.issuers.withURLs(state, t.signed.IssuerURLs())) {
		if t.tried[key.Thumbprint] = true; t.signed.Verify(key) {
			return verifiedBy(t.signed, key), nil
		}
	}
	return nil, nil
}

// refuse returns the error for a token that none of the issuers has signed. They may have rotated
// their keys, even under the same kid, so the keys are fetched again.
func (v *jwtVerifier) refuse(signed *workload.Signed, issuers []parsedIssuer) error {
	e := &AuthenticationError{Kind: BadJWT, Reason: whyUnverified(signed, issuers)}
	for _, issuer := range issuers {
		if !issuer.Pasted && v.unknownKey(issuer.Name) {
			e.Temporary = true
		}
	}
	if e.Temporary {
		e.Reason += "; the issuer's keys are being fetched: retry in a few seconds"
	}
	return e
}

func (i parsedIssuer) hasKeyID(kid string) bool {
	return kid != "" && slices.ContainsFunc(i.keys, func(key workload.Key) bool { return key.ID == kid })
}

// whyUnverified says nothing about trusts, because anybody can have made the token.
func whyUnverified(signed *workload.Signed, issuers []parsedIssuer) string {
	urls := signed.IssuerURLs()
	if len(urls) == 0 {
		return "the JWT names no issuer: it needs the claim [iss], or a SPIFFE ID as its claim [sub]"
	}
	url := workload.Excerpt(urls[0])
	switch {
	case len(issuers) == 0:
		return fmt.Sprintf("the JWT's issuer [%s] (claim [iss]) is not configured: an administrator can add it with `jeton issuer create`, with exactly this URL", url)
	case signed.KeyID != "" && !slices.ContainsFunc(issuers, func(i parsedIssuer) bool { return i.hasKeyID(signed.KeyID) }):
		return fmt.Sprintf("the JWT's key (kid [%s]) is not among the known keys of the issuer [%s]", workload.Excerpt(signed.KeyID), url)
	}
	return fmt.Sprintf("the JWT's signature is not valid for the keys of the issuer [%s]", url)
}

const (
	// penaltyFactor lets clients that wait for their refusals use a twentieth of one core.
	penaltyFactor = 20
	// maxPenalty is well below the time that a gateway waits for a node.
	maxPenalty = 250 * time.Millisecond
)

// penalty paces refusals. It is only waited for once a token is known to be bad, so it delays no
// valid one.
type penalty struct {
	mu    sync.Mutex
	until time.Time // when the work so far is paid for
}

func (p *penalty) wait(ctx context.Context, work time.Duration) {
	select {
	case <-time.After(p.add(time.Now(), work)):
	case <-ctx.Done():
	}
}

// add returns how long the refusal that has caused this work must wait.
func (p *penalty) add(now time.Time, work time.Duration) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	delay := min(max(0, p.until.Sub(now))+penaltyFactor*work, maxPenalty)
	p.until = now.Add(delay)
	return delay
}
