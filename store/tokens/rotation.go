package tokens

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"jeton/auth"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/account"
	"jeton/model/lifetime"
	"jeton/model/token"
)

// TokenOptions are the optional properties of a new service token.
type TokenOptions struct {
	Expiration time.Duration   // 0 is never, or as long as the cluster allows
	Metadata   json.RawMessage // an object; nil is none
	Roles      []string        // the token has only those of its account's roles; nil is all
	Renewable  bool            // its holder may replace its value; it must expire
	// EnrollWithin, unless it is 0, asks for an enrollment string that is valid for so long, in place of the value.
	// The token is then renewable, and lives for 30 days by default.
	EnrollWithin time.Duration
}

const maxTokenMetadata = 16 << 10 // bytes, without whitespace

const expirationRule = "the expiration must be above 0 and at most 3650d"

// check validates the options and returns the metadata to store.
func (o TokenOptions) check(principal string) (json.RawMessage, error) {
	reasons := stored.CheckRoleLimit(principal, o.Roles)
	if o.Expiration < 0 || o.Expiration > lifetime.MaxExpiration {
		reasons = append(reasons, expirationRule)
	}
	if !validEnrollWithin(o.EnrollWithin) {
		reasons = append(reasons, enrollWithinRule)
	}
	metadata, reason := stored.CompactMetadata(o.Metadata)
	if len(metadata) > maxTokenMetadata {
		reason = "metadata must have at most 16384 bytes"
	}
	if reason != "" {
		reasons = append(reasons, reason)
	}
	if reasons != nil {
		return nil, &auth.ValidationError{Reasons: reasons}
	}
	return metadata, nil
}

// Rotation has the optional properties of a rotation.
type Rotation struct {
	// Grace is how long the previous secret remains valid, but never beyond its own expiration: nil
	// means 24 h, 0 revokes it at once, and 30 d is the maximum.
	Grace *time.Duration
	// Expiration is the lifetime of the new secret, from now. With 0, the token expires when it
	// would have, unless the cluster allows less.
	Expiration time.Duration
	// Renewable, if not nil, changes whether the token is renewable. Without an Expiration, a token that
	// was renewable gets its whole lifetime again.
	Renewable *bool
	// EnrollWithin is as in TokenOptions.
	EnrollWithin time.Duration
}

// RenewServiceToken gives an index-backed token a new secret, which has the same roles. Any secret
// before the previous one is revoked at once.
func (s *Service) RenewServiceToken(ctx context.Context, who auth.Identity, namespace, service, name string, r Rotation) (CreatedToken, error) {
	for { // each repetition follows a concurrent change of the token's lifetime
		if rotated, err := s.tryRotation(ctx, who, namespace, service, name, r); !errors.Is(err, auth.ErrPreconditionFailed) {
			return rotated, err
		}
	}
}

func (s *Service) tryRotation(ctx context.Context, who auth.Identity, namespace, service, name string, r Rotation) (CreatedToken, error) {
	action := account.TokenAction(namespace, account.ActionRotateServiceToken)
	perm, err := s.core.AuthorizeClaim(ctx, who, auth.Claim{Action: action, Accounts: []string{namespace + "/" + service}, Enrolls: r.EnrollWithin != 0})
	if err != nil {
		return CreatedToken{}, err
	}
	if err := s.core.CheckTLS(featureRotateToken); err != nil {
		return CreatedToken{}, err
	}
	if err := checkTokenPath(namespace, service, name); err != nil {
		return CreatedToken{}, err
	}
	if r.Grace != nil && (*r.Grace < 0 || *r.Grace > lifetime.MaxGrace) {
		return CreatedToken{}, &auth.ArgumentError{Reason: "the previous secret of a token can stay valid for 0 to 30d"}
	}
	if r.Expiration < 0 || r.Expiration > lifetime.MaxExpiration {
		return CreatedToken{}, auth.Invalid(expirationRule)
	}
	record, err := s.tokenToRotate(ctx, namespace, service, name)
	if err != nil {
		return CreatedToken{}, err
	}
	if r, err = s.enrolling(r, record); err != nil {
		return CreatedToken{}, err
	}
	if err := s.core.CheckNotWider(ctx, who, action, record.Account, record.Roles); err != nil {
		return CreatedToken{}, err
	}
	if lifetime.HasExpired(record, s.core.Now()) {
		if r.Expiration == 0 && (record.Renewal == nil || r.Renewable != nil && !*r.Renewable) {
			return CreatedToken{}, &auth.ArgumentError{Reason: "service account token [" + record.Account + "/" + name + "] has expired, so its new value needs an expiration: " + RenewedBy(record)}
		}
		// The command that messages name must work under any service_token.max_lifetime.
		if longest := s.core.State.Current().TokenSettings().MaxLifetime; longest != 0 {
			r.Expiration = min(r.Expiration, time.Duration(longest)*time.Millisecond)
		}
	}
	return s.rotate(ctx, perm, record, token.Bearer{Namespace: namespace, Service: service, Name: name, Secret: token.NewSecret()}, r)
}

// rotate proposes the new secret.
func (s *Service) rotate(ctx context.Context, perm auth.Permission, record *fsm.ServiceToken, b token.Bearer, r Rotation) (CreatedToken, error) {
	who, now, renewable := perm.Caller(), s.core.Now(), record.Renewal != nil
	if r.Renewable != nil {
		renewable = *r.Renewable
	}
	if record.Renewal != nil && r.Expiration == 0 {
		r.Expiration = time.Duration(s.core.State.Current().NextLifetime(record)) * time.Millisecond
	}
	expires, err := lifetime.RenewedExpiry(s.core.State.Current(), record, now.UnixMilli(), r.Expiration)
	if err != nil {
		return CreatedToken{}, &auth.ArgumentError{Reason: err.Error()}
	}
	c := &fsm.RotateServiceToken{
		Account: record.Account, Name: record.Name, ID: record.ID, GivenTo: who.Recipient(),
		Hash: fsm.Sensitive(token.HashFast(b.Secret).Text()), PreviousUntil: lifetime.PreviousUntil(record, now, r.Grace),
	}
	if s.core.State.Current().Level() >= fsm.ConditionsLevel {
		c.If = fsm.Condition(record.ETag())
	}
	if r.Expiration > 0 || expires != record.Expires {
		c.Expires, c.PreviousUntil = &expires, min(c.PreviousUntil, expires)
	}
	if lifetime.HasExpired(record, now) {
		c.PreviousUntil = 0
	}
	if record.Renewal != nil {
		c.Expires = &expires // a concurrent renewal must not change it
	}
	if renewable {
		renewal, err := lifetime.RenewalOf(now.UnixMilli(), expires)
		if err != nil {
			return CreatedToken{}, codes.ExpiryRequired.Wrap(&auth.ArgumentError{Reason: err.Error()})
		}
		// The grace period ends before the first renewal, which would cut it short.
		c.Lifetime, c.PreviousUntil = renewal.Lifetime, min(c.PreviousUntil, lifetime.Due(expires, renewal.Lifetime))
	}
	var enrollment token.Enrollment
	enrollment, c.Enrollment = s.newEnrollment(who, b, r.EnrollWithin)
	code, again, err := perm.Propose(ctx, c)
	switch {
	case err != nil:
		return CreatedToken{}, err
	case code == fsm.OK:
		rotated := CreatedToken{Name: b.Name, Value: b.Encode(), Expires: expires, Renewable: renewable}
		rotated.PreviousUntil, rotated.Revoked = previousAfter(record, c.PreviousUntil, now)
		if after, ok := s.core.State.Current().ServiceToken(c.Account, c.Name); ok && after.Hash == c.Hash && after.Previous != nil && record.Enrollment().Awaited {
			rotated.PreviousUntil = tokenInfo(s.core.State.Current(), after, now).PreviousUntil // a machine may have enrolled meanwhile
		}
		if record.Enrollment() != (fsm.Enrollment{}) && c.Enrollment == nil {
			auth.Warn(ctx, "the token was for an enrolled machine, which cannot renew its secret after this rotation: write the new secret to the file token in its directory, or rotate again with --enroll")
		}
		return s.withEnrollment(rotated, enrollment, c.Enrollment), nil
	case again:
		return CreatedToken{}, auth.ErrOutcomeUnknown // an earlier attempt may have rotated it
	}
	return CreatedToken{}, &TokenUnknownError{Principal: record.Account, Name: record.Name}
}

// previousAfter says what a rotation with that grace period has done to a token: until when its previous secret is
// now valid, and which valid one it has revoked.
func previousAfter(before *fsm.ServiceToken, graceEnds int64, now time.Time) (until int64, revoked *RevokedSecret) {
	earlier, awaited := before.Previous, before.Enrollment().Awaited
	earlierWorks := earlier != nil && earlier.Until > now.UnixMilli()
	if awaited && earlierWorks && graceEnds != 0 {
		return min(earlier.Until, graceEnds), nil
	}
	if earlierWorks {
		revoked = &RevokedSecret{earlier.LastUsed}
	}
	if awaited || lifetime.HasExpired(before, now) { // an expired value is kept only so that its refusals name the token
		return 0, revoked
	}
	return graceEnds, revoked
}

// tokenToRotate finds the token in an up-to-date state.
func (s *Service) tokenToRotate(ctx context.Context, namespace, service, name string) (*fsm.ServiceToken, error) {
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return nil, err
	}
	principal := namespace + "/" + service
	_, builtIn := account.Lookup(namespace, service)
	if _, there := state.ServiceAccount(principal); !builtIn && !there {
		return nil, &auth.UnknownAccountError{Principal: principal}
	}
	record, ok := state.ServiceToken(principal, name)
	if !ok {
		return nil, &TokenUnknownError{Principal: principal, Name: name}
	}
	return record, nil
}

// MaxTokenLifetime returns the cluster setting service_token.max_lifetime; 0 if there is no limit.
func (s *Service) MaxTokenLifetime() time.Duration {
	return time.Duration(s.core.State.Current().TokenSettings().MaxLifetime) * time.Millisecond
}
