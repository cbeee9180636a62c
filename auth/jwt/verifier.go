package jwt

import (
	"context"
	"crypto/sha256"
	"errors"
	"sync"
	"time"

	"jeton/auth/replica"
	"jeton/auth/slowhash"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/workload"
)

// This file, with verifier_*.go, finds the key of an issuer that has signed a JWT, and caches the result. Whether
// the JWT authenticates anybody is for package auth to decide.

// Verifier checks the signatures of JWTs. Anybody can send bad signatures, which cost
// much more than a wrong service token, so:
//
//   - A token that was verified once costs one hash and waits for nothing.
//   - The others are verified on at most half of the cores, and sources take turns.
//   - The refusal of a bad token is delayed in proportion to the work that such tokens have caused.
type Verifier struct {
	replica *replica.Replica
	issuers *IssuerIndex
	now     func() time.Time
	cache   jwtCache
	// queues are separate from those of passwords, whose hashes take a thousand times as long.
	queues  *slowhash.Verifier
	penalty penalty
	// unknownKey asks for an issuer's keys to be fetched. It never blocks, and reports whether a
	// retry may soon succeed.
	unknownKey func(issuer string) bool
}

// NewVerifier returns a Verifier. The queues must be its own.
func NewVerifier(r *replica.Replica, issuers *IssuerIndex, queues *slowhash.Verifier, unknownKey func(string) bool, now func() time.Time) *Verifier {
	return &Verifier{replica: r, issuers: issuers, now: now, queues: queues, unknownKey: unknownKey}
}

// Refusal says why a JWT is not genuine, in words for its holder.
type Refusal struct {
	Reason    string
	Temporary bool // the issuer's keys are being fetched, so a retry may succeed
}

func (r *Refusal) Error() string { return r.Reason }

// Verify returns what one of the issuers' keys has signed. The key may have been withdrawn since.
// Errors: *Refusal, and those that say why this node cannot decide.
func (v *Verifier) Verify(ctx context.Context, jwt string) (verified *VerifiedJWT, err error) {
	// The buffer is on the stack, so a token of the usual size causes no garbage.
	hash := sha256.Sum256(append(make([]byte, 0, 2048), jwt...))
	if verified = v.cache.get(hash); verified != nil {
		return verified, nil
	}
	if verified, err = v.verify(ctx, jwt); err == nil {
		verified.key = hash
		v.cache.put(hash, verified, "", v.now())
	}
	return verified, err
}

// Assign moves a JWT that an account has accepted into the cache of the account's budget, where the JWTs
// of other teams cannot evict it. Only the first call for a JWT has an effect, and calls budget.
func (v *Verifier) Assign(jwt *VerifiedJWT, budget func() string) {
	if !jwt.assigned.Load() && !jwt.assigned.Swap(true) {
		v.cache.put(jwt.key, jwt, budget(), v.now())
	}
}

// verify finds the key that has signed the token. It refuses only by an up-to-date state.
func (v *Verifier) verify(ctx context.Context, jwt string) (*VerifiedJWT, error) {
	attempt := jwtAttempt{jwt: jwt, tried: map[string]bool{}}
	state := v.replica.Current().State
	for {
		if verified, err := v.tryKeys(ctx, &attempt, state); verified != nil || err != nil {
			return verified, err
		}
		var issuers []ParsedIssuer
		err := v.replica.Authenticate(ctx, func(newer *fsm.State) (bool, error) {
			state, issuers = newer, v.issuers.WithURLs(newer, attempt.signed.IssuerURLs())
			return len(attempt.untried(issuers)) > 0, nil
		})
		if errors.Is(err, peer.ErrMiss) {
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

func (t *jwtAttempt) untried(issuers []ParsedIssuer) (keys []workload.Key) {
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
func (v *Verifier) tryKeys(ctx context.Context, t *jwtAttempt, state *fsm.State) (*VerifiedJWT, error) {
	leave, err := v.queues.EnterSlot(ctx)
	if err != nil {
		return nil, err
	}
	start := time.Now()
	verified, err := func() (*VerifiedJWT, error) {
		defer leave()
		return t.tryKeys(v.issuers, state, v.now())
	}()
	if t.work += time.Since(start); err != nil {
		v.penalty.wait(ctx, t.work)
		return nil, &Refusal{Reason: err.Error()}
	}
	return verified, nil
}

// tryKeys fails for a token that no state can accept.
func (t *jwtAttempt) tryKeys(issuers *IssuerIndex, state *fsm.State, now time.Time) (_ *VerifiedJWT, err error) {
	if t.signed == nil {
		if t.signed, err = workload.Parse(t.jwt); err != nil {
			return nil, err
		}
	}
	if err := t.signed.CheckTime(now); err != nil {
		return nil, err
	}
	for _, key := range t.untried(issuers.WithURLs(state, t.signed.IssuerURLs())) {
		if t.tried[key.Thumbprint] = true; t.signed.Verify(key) {
			return newVerifiedJWT(t.signed, key), nil
		}
	}
	return nil, nil
}

// refuse returns the error for a token that none of the issuers has signed. They may have rotated
// their keys, even under the same kid, so the keys are fetched again.
func (v *Verifier) refuse(signed *workload.Signed, issuers []ParsedIssuer) error {
	e := &Refusal{Reason: WhyUnverified(signed, issuers)}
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
