package protect

import (
	"context"
	"errors"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/internal/text/wildcard"
	"jeton/model/account"
)

// actionGateway is the audit log's name for passing a gateway. No privilege grants it: the
// gateway's requirement decides.
const actionGateway = "cluster:monitor/jeton/gateway"

// AuthorizeGateway decides whether the caller meets a gateway's requirement. It returns the
// caller with its current roles. Like Authorize, it refuses only by an up-to-date state.
// Errors: *PermissionError with Unmet; *AuthenticationError if the credential was revoked
// meanwhile; ErrNoLeader if an up-to-date state is needed and there is no leader.
func (s *Service) AuthorizeGateway(ctx context.Context, who auth.Identity, want auth.GatewayRequirement) (auth.Identity, error) {
	now, unmet := who, refusesKind(want, who)
	var missing []string
	var refusal error
	if unmet == "" {
		look := func(state *fsm.State) (bool, error) {
			if now, refusal = who.In(state); refusal != nil {
				return false, nil
			}
			work := account.NewWork(ctx)
			if unmet = unmetBy(want, work, now, stored.Definitions(state)); unmet != "" {
				missing = s.missingRoles(state, now, want)
			}
			return unmet == "", work.Err()
		}
		// A caller that a file has authenticated may need no other node.
		if ok, err := look(s.core.Replica.Trusted(ctx)); !ok || err != nil {
			if err := s.core.Replica.Decide(ctx, look); err != nil && !errors.Is(err, auth.ErrMiss) {
				return auth.Identity{}, err
			}
		}
	}
	if refusal != nil {
		return auth.Identity{}, s.core.Audit.RefusedFor(ctx, actionGateway, auth.NoLongerValid(who))
	}
	if unmet != "" {
		err := &auth.PermissionError{Action: actionGateway, Caller: now, MissingRoles: missing, Unmet: unmet, Code: reasonFor(want, now, unmet)}
		s.core.Audit.Access(ctx, now, actionGateway, err)
		return auth.Identity{}, err
	}
	s.core.Audit.Access(ctx, now, actionGateway, nil)
	now.Roles = now.ExistingRoles()
	return now, nil
}

// missingRoles are the roles that the caller has or the gateway requires, but that do not exist.
func (s *Service) missingRoles(state *fsm.State, who auth.Identity, want auth.GatewayRequirement) []string {
	missing := slices.Clone(who.MissingRoles())
	for _, c := range want.Conditions {
		for _, name := range c.Values {
			if _, ok := s.core.Directory.RoleNamed(state, name); !ok && c.Kind == auth.RequireRole && !slices.Contains(missing, name) {
				missing = append(missing, name)
			}
		}
	}
	return missing
}

// refusesKind returns what the caller lacks whatever its roles are, or "".
func refusesKind(r auth.GatewayRequirement, who auth.Identity) string {
	switch {
	case who.Credential() == nil:
		return "a credential"
	case len(r.Conditions) == 0:
		return "a requirement"
	case who.Service != "":
		return "a token that is not confined to a service: the gateway must state service=" + who.Service
	case !who.ValidFor(r.Audience):
		return "a token that is not bound to another service: the gateway must state audience=" + strings.Join(who.Audiences, " or ")
	case who.ServiceAccount:
		return ""
	case !r.Users:
		return auth.UnmetServiceAccount
	case who.LooksLikeAccount():
		return "a username that does not look like a service account"
	}
	return ""
}

// reasonFor returns the reason for refusing a caller that lacks something.
func reasonFor(r auth.GatewayRequirement, who auth.Identity, unmet string) string {
	switch {
	case len(r.Conditions) == 0:
		return codes.ReasonMisconfigured
	case unmet != refusesKind(r, who):
		return codes.ReasonUnmetRequirement
	case who.ServiceAccount || who.Service != "" || !who.ValidFor(r.Audience):
		return codes.ReasonWrongAudience
	}
	return codes.ReasonNotAnAccount
}

// unmetBy returns the first condition that does not hold, or "".
func unmetBy(r auth.GatewayRequirement, work *account.Work, who auth.Identity, resolve account.Resolver) string {
	for _, c := range r.Conditions {
		holds := func(value string) bool {
			switch c.Kind {
			case auth.RequireAccount:
				return who.ServiceAccount && wildcard.MatchStars(value, who.Username)
			case auth.RequireRole:
				return slices.Contains(who.Roles, value) && !slices.Contains(who.MissingRoles(), value)
			case auth.RequirePrivilege:
				application, privilege, ok := strings.Cut(value, ":")
				return ok && who.Privileges().Check(work, account.PrivilegesRequest{Application: []account.ApplicationPrivileges{{
					Application: application, Privileges: []string{privilege}, Resources: []string{"*"},
				}}}, resolve).HasAll
			}
			return false
		}
		if !slices.ContainsFunc(c.Values, holds) {
			return c.String()
		}
	}
	return ""
}
