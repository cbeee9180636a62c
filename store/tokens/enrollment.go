package tokens

import (
	"cmp"
	"context"
	"encoding/pem"
	"fmt"
	"time"

	"jeton/auth"
	"jeton/auth/audit"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/token"
	"jeton/store/oauth"
)

// A token for an enrollment gets a secret that the node discards, and the person gets an enrollment string. With
// that string, one machine replaces the secret by one that it has made, as in a renewal.

const (
	// maxEnrollWithin is also how long an expired token is kept, so a token outlasts its string.
	maxEnrollWithin = 7 * 24 * time.Hour
	// enrolledLifetime is that of an enrolled token, unless the request or the cluster says otherwise.
	enrolledLifetime = 30 * 24 * time.Hour

	// realmEnrollment is that of enrolling machines in the audit log.
	realmEnrollment = "_enrollment"
	// actionEnroll is the audit log's name for an enrollment. No privilege grants it: only a string may.
	actionEnroll = "cluster:admin/jeton/token/enroll"
)

const enrollWithinRule = "an enrollment string can be valid for 1s to 7d"

// validEnrollWithin is true for 0, which means that there is no enrollment.
func validEnrollWithin(d time.Duration) bool {
	return d == 0 || time.Second <= d && d <= maxEnrollWithin
}

func defaultEnrolledLifetime(state *fsm.State) time.Duration {
	longest := time.Duration(state.TokenSettings().MaxLifetime) * time.Millisecond
	return min(enrolledLifetime, cmp.Or(longest, enrolledLifetime))
}

// enrolling returns the rotation with what its EnrollWithin implies.
func (s *Service) enrolling(r Rotation, t *fsm.ServiceToken) (Rotation, error) {
	switch {
	case r.EnrollWithin == 0:
		return r, nil
	case !validEnrollWithin(r.EnrollWithin):
		return r, auth.Invalid(enrollWithinRule)
	case r.Renewable != nil && !*r.Renewable:
		return r, auth.Invalid("an enrolled token is always renewable")
	case t.Renewal == nil:
		r.Expiration = cmp.Or(r.Expiration, defaultEnrolledLifetime(s.core.State.Current()))
	}
	r.Renewable = new(true)
	return r, nil
}

// newEnrollment returns a string for the token that b names, and its record. That is nil if within is 0.
func (s *Service) newEnrollment(who auth.Identity, b token.Bearer, within time.Duration) (token.Enrollment, *fsm.EnrollmentString) {
	if within == 0 {
		return token.Enrollment{}, nil
	}
	b.Secret = token.NewSecret()
	record := auth.EnrollmentStringOf(who)
	record.Account, record.Name = b.Account(), b.Name
	record.Hash, record.Expires = fsm.Sensitive(token.HashFast(b.Secret).Text()), s.core.Now().Add(within).UnixMilli()
	return token.Enrollment{Bearer: b}, &record
}

// withEnrollment returns the result of a creation or rotation with the string in place of the value. Call it after
// the commit, so that the string has the next CA of a rotation that has not removed it.
func (s *Service) withEnrollment(t CreatedToken, e token.Enrollment, record *fsm.EnrollmentString) CreatedToken {
	if record == nil {
		return t
	}
	state, scheme := s.core.State.Current(), "http://"
	if s.servesTLS {
		scheme = "https://"
		for block, rest := pem.Decode([]byte(state.TrustedCAs())); block != nil; block, rest = pem.Decode(rest) {
			e.CAs = append(e.CAs, block.Bytes)
		}
	}
	for m := range state.Members() {
		e.URLs = append(e.URLs, scheme+m.HTTPAddress)
	}
	t.Value, t.EnrollBy = e.Encode(), record.Expires
	return t
}

// Enroll gives the token of an enrollment string the secret that has this hash, and returns the status of that
// value. Repeating it with the same hash is harmless. A different hash shows a second machine, which is refused and
// reported. A refusal is a *GrantError.
func (s *Service) Enroll(ctx context.Context, text token.Secret, hash string) (RenewalStatus, error) {
	if err := s.core.CheckTLS(auth.FeatureAuthentication); err != nil {
		return RenewalStatus{}, err
	}
	e, err := token.ParseEnrollment(text.Reveal())
	if err != nil {
		return RenewalStatus{}, &auth.ArgumentError{Reason: err.Error()}
	}
	// The string's own secret must not become the token's, because a person has seen it.
	if err := checkNextHash(hash, auth.BySecret(e.Secret)); err != nil {
		return RenewalStatus{}, err
	}
	for { // until the state shows this enrollment, or what has come first
		state, err := s.core.Fresh(ctx)
		if err != nil {
			return RenewalStatus{}, err
		}
		t, issued := enrollmentOf(state, e)
		if t == nil {
			return RenewalStatus{}, s.refuseEnrollment(ctx, nil, codes.ReasonUnknownCredential,
				"the cluster does not know this enrollment string, because its token was revoked or rotated, the CA was replaced, or a backup was restored: "+
					"get a new one with `jeton token rotate --enroll` or `jeton token create --enroll`")
		}
		if t.Hash == fsm.Sensitive(hash) {
			return s.currentRenewal(state, t), nil
		}
		if why, advice := s.whyNotEnroll(state, t, issued); why != "" {
			return RenewalStatus{}, s.refuseEnrollment(ctx, t, why, advice)
		}
		perm := s.core.AuthorizeOwn(ctx, enrollingAs(t), actionEnroll)
		c := &fsm.EnrollServiceToken{Account: t.Account, Name: t.Name, With: issued.Hash, Hash: fsm.Sensitive(hash), Now: s.core.Now().UnixMilli(), Address: auth.AddressOf(ctx)}
		if _, _, err := perm.Propose(ctx, c); err != nil {
			return RenewalStatus{}, err
		}
	}
}

// enrollmentOf returns nil unless the string is that of its token's creation or last rotation.
func enrollmentOf(state *fsm.State, e token.Enrollment) (*fsm.ServiceToken, *fsm.EnrollmentString) {
	issued, ok := state.EnrollmentString(e.Account(), e.Name)
	if !ok || !token.VerifyText(issued.Hash.Reveal(), e.Secret) {
		return nil, nil
	}
	t, _ := state.ServiceToken(e.Account(), e.Name)
	return t, issued
}

// enrollingAs names a machine in the audit log. It has no privileges.
func enrollingAs(t *fsm.ServiceToken) auth.Identity {
	return auth.Identity{Username: t.Account, Realm: auth.Realm{Name: realmEnrollment}, Type: auth.TypeToken, Token: &auth.TokenRef{Name: t.Name, Type: auth.TokenTypeIndex}}
}

// whyNotEnroll returns a code of package codes and a message, or nothing if the string works.
func (s *Service) whyNotEnroll(state *fsm.State, t *fsm.ServiceToken, issued *fsm.EnrollmentString) (why, advice string) {
	again := "jeton token rotate " + t.Account + "/" + t.Name + " --enroll"
	_, accountWorks := s.core.Directory.Account(state, t.Account)
	switch enrolled := t.Enrollment(); {
	case !enrolled.Awaited:
		return codes.ReasonRevoked, fmt.Sprintf("a machine at %s has already enrolled with this string, at %s: give each machine its own token; "+
			"if that machine is not yours, lock it out with `%s --grace 0`", enrolled.Address, utcTime(enrolled.At), again)
	case issued.Expires <= s.core.Now().UnixMilli():
		return codes.ReasonExpired, "the enrollment string has expired: get a new one with `" + again + "`"
	case !accountWorks:
		return codes.ReasonAccountDisabled, "the account " + t.Account + " is disabled or no longer exists: try again once it is enabled"
	case !s.core.Directory.CreatorMayEnroll(state, issued):
		return codes.ReasonRevoked, "the user who created the enrollment string has been disabled, or has lost the right to create it: get a new one with `" + again + "`"
	}
	return "", ""
}

// refuseEnrollment records a refusal. t is nil if the string is unknown. A second machine is reported only once, so
// that one that keeps trying adds nothing to the log.
func (s *Service) refuseEnrollment(ctx context.Context, t *fsm.ServiceToken, why, advice string) error {
	who := auth.Identity{}
	if t != nil {
		who = enrollingAs(t)
	}
	s.core.Audit.Record(ctx, audit.AuthenticationFailed, who, func(e *audit.Event) {
		e.Authentication.Type, e.Authentication.Failure = "TOKEN", advice
		e.Realm, e.Action, e.Reason = realmEnrollment, actionEnroll, why
	})
	if t != nil && !t.Enrollment().Awaited && t.Renewal.SecondHolder.At == 0 {
		perm := s.core.AsHolder(auth.Identity{}) // the string's secret is the authority for the report
		report := fsm.SecondHolder{At: s.core.Now().UnixMilli(), RenewedFrom: t.Enrollment().Address, RefusedFrom: auth.AddressOf(ctx)}
		if _, _, err := perm.Propose(ctx, &fsm.ReportSecondHolder{Account: t.Account, Name: t.Name, Hash: t.Hash, Report: report}); err != nil {
			return err
		}
	}
	return &oauth.GrantError{Code: oauth.InvalidGrant, Description: advice}
}

// TokenEnrollment is what listings show of a token that was created or last rotated for an enrollment.
type TokenEnrollment struct {
	fsm.Enrollment
	// EnrollBy is when the unused string expires, in Unix milliseconds. It is 0 if there is none.
	EnrollBy int64 `json:"enroll_by,omitempty"`
}

func enrollmentInfo(state *fsm.State, t *fsm.ServiceToken) TokenEnrollment {
	info := TokenEnrollment{Enrollment: t.Enrollment()}
	if !info.Awaited {
		return info
	}
	if issued, ok := state.EnrollmentString(t.Account, t.Name); ok {
		info.EnrollBy = issued.Expires
	}
	return info
}
