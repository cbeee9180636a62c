package security

import (
	"cmp"
	"context"
	"encoding/json"
	"time"

	"jeton/fsm"
	"jeton/internal/timevalue"
	"jeton/security/account"
	"jeton/security/token"
)

// TokenOptions are the optional properties of a new service token.
type TokenOptions struct {
	Expiration time.Duration   // 0 is never, or as long as the cluster allows
	Metadata   json.RawMessage // an object; nil is none
	Roles      []string        // the token has only those of its account's roles; nil is all
}

// The limits of TokenOptions.
const (
	maxExpiration    = 10 * 365 * 24 * time.Hour
	maxTokenMetadata = 16 << 10 // bytes, without whitespace
)

const expirationRule = "the expiration must be above 0 and at most 3650d"

// How long the previous secret of a rotated token remains valid.
const (
	defaultGrace = 24 * time.Hour
	maxGrace     = 30 * 24 * time.Hour
)

// check validates the options and returns the metadata to store.
func (o TokenOptions) check(principal string) (json.RawMessage, error) {
	reasons := checkRoleLimit(principal, o.Roles)
	if o.Expiration < 0 || o.Expiration > maxExpiration {
		reasons = append(reasons, expirationRule)
	}
	metadata, reason := compactMetadata(o.Metadata)
	if len(metadata) > maxTokenMetadata {
		reason = "metadata must have at most 16384 bytes"
	}
	if reason != "" {
		reasons = append(reasons, reason)
	}
	if reasons != nil {
		return nil, &ValidationError{reasons}
	}
	return metadata, nil
}

// limitExpiry applies the setting service_token.max_lifetime to a secret that is created now and is
// to expire then, both in Unix milliseconds. One that would never expire (0) gets the longest
// lifetime, and a later time is an *ArgumentError.
func limitExpiry(state *fsm.State, now, expires int64) (int64, error) {
	longest := state.TokenSettings().MaxLifetime
	switch {
	case longest == 0:
		return expires, nil
	case expires > now+longest:
		return 0, &ArgumentError{"the cluster setting service_token.max_lifetime allows new tokens to last at most " +
			timevalue.Text(time.Duration(longest)*time.Millisecond) + ": choose an earlier expiration, or leave it out to get that one"}
	}
	return cmp.Or(expires, now+longest), nil
}

// Rotation has the optional properties of a rotation.
type Rotation struct {
	// Grace is how long the previous secret remains valid, but never beyond its own expiration: nil
	// means 24 h, 0 revokes it at once, and 30 d is the maximum.
	Grace *time.Duration
	// Expiration is the lifetime of the new secret, from now. With 0, the token expires when it
	// would have, unless the cluster allows less.
	Expiration time.Duration
}

// RotateServiceToken is RenewServiceToken without a new expiration.
func (s *Service) RotateServiceToken(ctx context.Context, who Identity, namespace, service, name string, grace *time.Duration) (CreatedToken, error) {
	return s.RenewServiceToken(ctx, who, namespace, service, name, Rotation{Grace: grace})
}

// RenewServiceToken gives an index-backed token a new secret, which has the same roles. Any secret
// before the previous one is revoked at once.
func (s *Service) RenewServiceToken(ctx context.Context, who Identity, namespace, service, name string, r Rotation) (CreatedToken, error) {
	action := account.TokenAction(namespace, account.ActionRotateServiceToken)
	ctx, err := s.authorizeAccounts(ctx, who, action, namespace+"/"+service)
	if err != nil {
		return CreatedToken{}, err
	}
	if err := s.CheckTLS(featureRotateToken); err != nil {
		return CreatedToken{}, err
	}
	if err := checkTokenPath(namespace, service, name); err != nil {
		return CreatedToken{}, err
	}
	if r.Grace != nil && (*r.Grace < 0 || *r.Grace > maxGrace) {
		return CreatedToken{}, &ArgumentError{"the previous secret of a token can stay valid for 0 to 30d"}
	}
	if r.Expiration < 0 || r.Expiration > maxExpiration {
		return CreatedToken{}, invalid(expirationRule)
	}
	record, err := s.tokenToRotate(ctx, namespace, service, name)
	if err != nil {
		return CreatedToken{}, err
	}
	if err := s.checkNotWider(ctx, who, action, record.Account, record.Roles); err != nil {
		return CreatedToken{}, err
	}
	return s.rotate(ctx, record, token.Bearer{Namespace: namespace, Service: service, Name: name, Secret: token.NewSecret()}, r)
}

// rotate proposes the new secret.
func (s *Service) rotate(ctx context.Context, record *fsm.ServiceToken, b token.Bearer, r Rotation) (CreatedToken, error) {
	now := s.now()
	expires, err := renewedExpiry(s.state.Current(), record, now.UnixMilli(), r.Expiration)
	if err != nil {
		return CreatedToken{}, err
	}
	c := &fsm.RotateServiceToken{
		Account: record.Account, Name: record.Name, ID: record.ID,
		Hash: fsm.Sensitive(token.HashFast(b.Secret).Text()), PreviousUntil: previousUntil(record, now, r.Grace),
	}
	if r.Expiration > 0 || expires != record.Expires {
		c.Expires, c.PreviousUntil = &expires, min(c.PreviousUntil, expires)
	}
	code, again, err := s.Propose(ctx, c)
	switch {
	case err != nil:
		return CreatedToken{}, err
	case code == fsm.OK:
		rotated := CreatedToken{Name: b.Name, Value: b.Encode(), Expires: expires, PreviousUntil: c.PreviousUntil}
		if before := tokenInfo(record, now); before.PreviousUntil != 0 {
			rotated.Revoked = &RevokedSecret{before.PreviousLastUsed}
		}
		return rotated, nil
	case again:
		return CreatedToken{}, ErrOutcomeUnknown // an earlier attempt may have rotated it
	}
	return CreatedToken{}, &TokenUnknownError{Principal: record.Account, Name: record.Name}
}

// renewedExpiry returns when a token expires that is rotated now. The longest lifetime also applies
// if none is requested: a token from before that setting must not yield secrets that last for ever.
func renewedExpiry(state *fsm.State, t *fsm.ServiceToken, now int64, lifetime time.Duration) (int64, error) {
	if lifetime > 0 {
		return limitExpiry(state, now, now+lifetime.Milliseconds())
	}
	if expires, err := limitExpiry(state, now, t.Expires); err == nil {
		return expires, nil
	}
	return limitExpiry(state, now, 0)
}

// tokenToRotate finds the token in an up-to-date state.
func (s *Service) tokenToRotate(ctx context.Context, namespace, service, name string) (*fsm.ServiceToken, error) {
	state, err := s.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	principal := namespace + "/" + service
	_, builtIn := account.Lookup(namespace, service)
	if _, there := state.ServiceAccount(principal); !builtIn && !there {
		return nil, &UnknownAccountError{principal}
	}
	record, ok := state.ServiceToken(principal, name)
	if !ok {
		return nil, &TokenUnknownError{Principal: principal, Name: name}
	}
	if hasExpired(record, s.now()) {
		return nil, &ArgumentError{"service account token [" + principal + "/" + name + "] has expired; create another one"}
	}
	return record, nil
}

// previousUntil returns until when the present secret remains valid, in Unix
// milliseconds; 0: it ends at once.
func previousUntil(t *fsm.ServiceToken, now time.Time, grace *time.Duration) int64 {
	g := defaultGrace
	if grace != nil {
		g = *grace
	}
	if g == 0 {
		return 0
	}
	until := now.Add(g).UnixMilli()
	if t.Expires != 0 {
		until = min(until, t.Expires)
	}
	return until
}
