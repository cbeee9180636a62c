package security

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
	request := requestOf(ctx)
	var err error
	if !who.May(action) || (request != nil && request.HasBody) {
		err = checkAction(ctx, s.replica, who, action)
	}
	s.audit.access(ctx, who, action, err)
	return err
}

// AuthorizeChange is Authorize for an operation that changes the state.
func (s *Core) AuthorizeChange(ctx context.Context, who Identity, action string) (Permission, error) {
	if err := s.Authorize(ctx, who, action); err != nil {
		return Permission{}, err
	}
	return Permission{proposer: s.proposer, who: who, actions: []string{action}, visible: visible{all: true}}, nil
}

// AuthorizeEarly lets the server refuse a request before it reads the body; username is
// the user that the request is about, if any. The operation authorizes the caller again, and
// it alone decides what callers may do for themselves or by delegation. Errors: those of Authorize.
func (s *authService) AuthorizeEarly(ctx context.Context, who Identity, username, action string) error {
	if who.isSelf(username) && account.GrantedToSelf(action) {
		return nil
	}
	if who.May(action) || account.EffectOf(action) == account.NotDelegable {
		return s.core.Authorize(ctx, who, action)
	}
	_, _, err := checkClaims(ctx, s.core.replica, s.core.directory, who, []claim{{action: action}})
	if err != nil {
		s.core.audit.access(ctx, who, action, err)
	}
	return err
}

// authorizeOwn is asHolder with the audit event of an authorization.
func (s *Core) authorizeOwn(ctx context.Context, who Identity, action string) Permission {
	s.audit.access(ctx, who, action, nil)
	return s.asHolder(who)
}

// checkAction checks the caller's current credential and roles. They may have changed
// since the caller was authenticated: reading the body can take half a minute.
func checkAction(ctx context.Context, r *replica.Replica, who Identity, action string) error {
	now := who.reloadedIn(r.Trusted(ctx))
	if now.May(action) {
		return nil
	}
	if who.credential == nil || who.deniedRunAs != "" {
		return denied(who, action)
	}
	err := r.Decide(ctx, func(state *fsm.State) (bool, error) {
		now = who.reloadedIn(state)
		return now.May(action), nil
	})
	if errors.Is(err, errMiss) {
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
	if s.requireTLS {
		return &TLSRequiredError{feature}
	}
	return nil
}

// The features that need TLS in production mode, by Elasticsearch's names. Other packages have further ones.
const (
	featureAuthentication = "service account authentication"
	featureCredentials    = "get service account credentials"
)

// Permits reports whether the caller may take the action on the account, by this node's present
// state. roles are those that the action gives to the account. The operation decides again.
func (s *authService) Permits(who Identity, action, principal string, roles []string) bool {
	return s.core.directory.judge(s.core.state.Current(), who, claim{action: action, accounts: []string{principal}, roles: roles}) == nil
}

// featureIssuers needs TLS in production mode: a forged issuer or trust is as good as a stolen token.
const featureIssuers = "workload identity"

// authorizeSelf is authorize for actions that callers may always do for themselves.
func (s *Core) authorizeSelf(ctx context.Context, who Identity, username, action string) error {
	if who.isSelf(username) && account.GrantedToSelf(action) {
		s.audit.access(ctx, who, action, nil)
		return nil
	}
	return s.Authorize(ctx, who, action)
}
