package auth

import (
	"context"
	"time"

	"jeton/auth/budget"
	"jeton/auth/jwt"
	"jeton/auth/replica"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/token"
)

// These methods open the core's private parts to the tests of this package.

// DeniedRunAs returns the user that the caller wants to run as, but may not.
func (id Identity) DeniedRunAs() string { return id.deniedRunAs }

// WithPrivileges returns the identity with other role descriptors.
func (id Identity) WithPrivileges(roles account.Roles) Identity {
	id.privileges = roles
	return id
}

// WithoutSignIn returns a person's credential as an earlier release has stored it.
func (id Identity) WithoutSignIn() Credential {
	c := *id.credential.(*personCredential)
	c.signIn = ""
	return &c
}

// SecretDigest returns what an access token stores of the caller's secret.
func (id Identity) SecretDigest() string { return digestOf(*id.secret) }

// RunAs lets an authenticated caller run as a user.
func (s *Core) RunAs(ctx context.Context, who Identity, name string) (Identity, error) {
	return s.authenticator.runAs(ctx, who, name)
}

// Decoy returns the hash that is verified for unknown users.
func (s *Core) Decoy() token.Hash { return s.authenticator.unknownUser }

// SetAuditor replaces the audit log.
func (s *Core) SetAuditor(a Auditor) { s.Audit.auditor = a }

// Uses returns the uses that are not recorded yet.
func (s *Core) Uses() *useRecorder { return s.uses }

// ResetJWTs empties the cache of verified JWTs. Unless unknownKey is nil, it replaces the request for new keys.
func (s *Core) ResetJWTs(unknownKey func(issuer string) bool) {
	if unknownKey == nil {
		unknownKey = s.keys.UnknownKey
	}
	s.jwts = jwt.NewVerifier(s.Replica, &s.Directory.issuers, s.Verifier, unknownKey, s.now)
}

// ResetReplica forgets when the node last had a read-index round.
func (s *Core) ResetReplica(log Log) { s.Replica = replica.New(log, s.State, time.Second, reportRead) }

// CheckWhileOverdue returns why the node would refuse an entry of that size while a snapshot is overdue.
func (s *Core) CheckWhileOverdue(c fsm.Command, change budget.Change, size int) error {
	space := s.proposer.space
	space.overdue = func() bool { return true }
	return space.check(c, change, space.isLarge(c, change, size))
}

// TrustIndex returns the place of the index of trusts.
func (d *Directory) TrustIndex() **jwt.TrustIndex { return &d.trusts }

// UserNamed returns a user without a credential.
func (d *Directory) UserNamed(state *fsm.State, name string) (Identity, bool) {
	return d.userNamed(state, name)
}

const LargeEntry = largeEntry

const MaxCredential = maxCredential

const TopicClearCache = topicClearCache

var ErrNotAuthorized = errNotAuthorized

var ServiceTokenIn = serviceTokenIn
