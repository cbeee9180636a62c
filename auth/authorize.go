package auth

import (
	"context"
	"errors"

	"jeton/auth/replica"
	"jeton/fsm"
	"jeton/model/account"
)

// Authorize is the first step of every operation that changes nothing. Before it refuses, it checks an up-to-date
// state, because a role must count here once any node has acknowledged it. Errors: *PermissionError, ErrNoLeader if
// an up-to-date state is needed and there is no leader.
func (s *Core) Authorize(ctx context.Context, who Identity, action string) error {
	request := RequestOf(ctx)
	var err error
	if !who.May(action) || (request != nil && request.HasBody) {
		err = checkAction(ctx, s.Replica, who, action)
	}
	s.Audit.Access(ctx, who, action, err)
	return err
}

// AuthorizeChange is Authorize for an operation that changes the state.
func (s *Core) AuthorizeChange(ctx context.Context, who Identity, action string) (Permission, error) {
	if err := s.Authorize(ctx, who, action); err != nil {
		return Permission{}, err
	}
	return Permission{proposer: s.proposer, who: who, actions: []string{action}, visible: Visible{All: true}}, nil
}

// AuthorizeEarly lets the server refuse a request before it reads the body; username is
// the user that the request is about, if any. The operation authorizes the caller again, and
// it alone decides what callers may do for themselves or by delegation. Errors: those of Authorize.
func (s *Service) AuthorizeEarly(ctx context.Context, who Identity, username, action string) error {
	if who.isSelf(username) && account.GrantedToSelf(action) {
		return nil
	}
	if who.May(action) || account.EffectOf(action) == account.NotDelegable {
		return s.core.Authorize(ctx, who, action)
	}
	_, _, err := checkClaims(ctx, s.core.Replica, s.core.Directory, who, []Claim{{Action: action}})
	if err != nil {
		s.core.Audit.Access(ctx, who, action, err)
	}
	return err
}

// AuthorizeOwn is AsHolder with the audit event of an authorization.
func (s *Core) AuthorizeOwn(ctx context.Context, who Identity, action string) Permission {
	s.Audit.Access(ctx, who, action, nil)
	return s.AsHolder(who)
}

// checkAction checks the caller's current credential and roles. They may have changed
// since the caller was authenticated: reading the body can take half a minute.
func checkAction(ctx context.Context, r *replica.Replica, who Identity, action string) error {
	now := who.ReloadedIn(r.Trusted(ctx))
	if now.May(action) {
		return nil
	}
	if who.credential == nil || who.deniedRunAs != "" {
		return denied(who, action)
	}
	err := r.Decide(ctx, func(state *fsm.State) (bool, error) {
		now = who.ReloadedIn(state)
		return now.May(action), nil
	})
	if errors.Is(err, ErrMiss) {
		return denied(now, action)
	}
	return err
}

func denied(who Identity, action string) error {
	if also := account.AlsoNeeds(action); also != "" && who.privileges.Grants(action) {
		action = also
	}
	return &PermissionError{Action: action, Caller: who, MissingRoles: who.missing, RunAs: who.deniedRunAs, GrantedBy: account.GrantedBy(action)}
}

// CheckTLS refuses a feature that would send secrets over the network in clear text.
func (s *Core) CheckTLS(feature string) error {
	if s.RequireTLS {
		return &TLSRequiredError{feature}
	}
	return nil
}

// The features that need TLS in production mode, by Elasticsearch's names. Other packages have further ones.
const (
	FeatureAuthentication = "service account authentication"
	FeatureCredentials    = "get service account credentials"
)

// Permits reports whether the caller may take the action on the account, by this node's present
// state. roles are those that the action gives to the account. The operation decides again.
func (s *Service) Permits(who Identity, action, principal string, roles []string) bool {
	return s.core.Directory.JudgeClaim(s.core.State.Current(), who, Claim{Action: action, Accounts: []string{principal}, Roles: roles}) == nil
}

// FeatureIssuers needs TLS in production mode: a forged issuer or trust is as good as a stolen token.
const FeatureIssuers = "workload identity"

// AuthorizeSelf is authorize for actions that callers may always do for themselves.
func (s *Core) AuthorizeSelf(ctx context.Context, who Identity, username, action string) error {
	if who.isSelf(username) && account.GrantedToSelf(action) {
		s.Audit.Access(ctx, who, action, nil)
		return nil
	}
	return s.Authorize(ctx, who, action)
}
