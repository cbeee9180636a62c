package sso

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/internal/text/shell"
	"jeton/model/account"
	"jeton/model/person"
)

// SignIn records a person's sign-in, and returns their identity for StartSession or CreateLoginCode. The caller
// must have verified that the claims come from the provider. Errors: *SignInError, and *ArgumentError for
// claims that cannot be stored.
func (s *Service) SignIn(ctx context.Context, claims person.Claims) (auth.Identity, error) {
	if err := claims.Check(); err != nil {
		s.AuditRefusedSignIn(ctx, err.Error())
		return auth.Identity{}, &auth.ArgumentError{Reason: err.Error()}
	}
	if err := s.recordSignIn(ctx, &claims); err != nil {
		return auth.Identity{}, err
	}
	state := s.core.State.Current()
	p, known := state.Person(claims.ID())
	switch who, err := s.core.Directory.BySignIn(state, &claims); {
	case err == nil:
		s.core.Audit.Authentication(ctx, who, nil)
		return who, nil
	case errors.Is(err, auth.ErrDisabled):
		return auth.Identity{}, s.refuseSignIn(ctx, &claims, codes.ReasonAccountDisabled, shell.Command("jeton user enable", p.Principal()))
	case errors.Is(err, auth.ErrNoRole) || !known || p.Deleted:
		return auth.Identity{}, s.refuseSignIn(ctx, &claims, codes.ReasonNoRole, mappingCommand(&claims))
	}
	return auth.Identity{}, s.refuseSignIn(ctx, &claims, codes.ReasonMisconfigured, shell.Command("jeton user delete --local", claims.Principal()))
}

// recordSignIn stores the claims, unless the person is disabled or is a stranger without a role. A known
// person's claims are stored even if they give no role, so that their other sessions lose theirs.
func (s *Service) recordSignIn(ctx context.Context, claims *person.Claims) error {
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return err
	}
	c := &fsm.SignInPerson{Claims: *claims, Generation: rand.Text(), KeepNames: true}
	who := auth.Identity{Username: claims.Principal(), Roles: s.core.Directory.RolesFor(state, claims), Realm: auth.RealmPeople, Type: auth.TypeToken}
	if len(who.Roles) > 0 {
		if err := s.refuseIfDisabledEarlier(ctx, state, claims); err != nil {
			return err
		}
		c.At = s.core.Now().UnixMilli()
	}
	_, code := state.Try(c)
	if code == fsm.OK {
		code, err = s.core.AuthorizeOwn(ctx, who, account.ActionAuthenticate).Outcome(ctx, c)
	}
	if code == fsm.Full {
		return &auth.ArgumentError{Reason: fmt.Sprintf("the cluster remembers %d people, the limit: an administrator can delete those who have left with `jeton user delete`", fsm.MaxPeople)}
	}
	return err
}

func (s *Service) refuseSignIn(ctx context.Context, claims *person.Claims, why, command string) error {
	refusal := &SignInError{reason: why, claims: *claims, Command: command, groupClaim: s.provider.GroupClaim}
	if why == codes.ReasonNoRole {
		refusal.doubts = s.core.Directory.WhyUndecided(s.core.State.Current(), claims)
	}
	s.core.Audit.RefusedSignIn(ctx, claims.Principal(), why, refusal.Error())
	return refusal
}

// AuditRefusedSignIn records a sign-in that has failed before the provider named a person.
func (s *Service) AuditRefusedSignIn(ctx context.Context, why string) {
	s.core.Audit.RefusedSignIn(ctx, "", codes.ReasonUnknownCredential, why)
}
