package oauth

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/auth/stored"
	"jeton/fsm"
)

// AccessRequest is how a client wants an access token to be limited. The zero value asks for all
// that the client's credential has.
type AccessRequest struct {
	Scope     []string // roles
	Audiences []string // services: the values of resource (RFC 8707) and audience (RFC 8693)
	Service   string   // NAMESPACE/NAME: the only service at which it is valid
	// Outlast asks for a lifetime of twice that service's outage time, if that is longer than usual.
	Outlast bool
}

// narrow returns the owner as an access token for the request will authenticate it; issue stores
// that. It refuses only by an up-to-date state. Errors: *GrantError, and those of decide.
func (o *Service) narrow(ctx context.Context, owner auth.Identity, r AccessRequest) (auth.Identity, error) {
	if r.Service != "" {
		if err := checkServiceName(r.Service); err != nil {
			return auth.Identity{}, err
		}
	}
	if len(r.Scope) == 0 && len(r.Audiences) == 0 && r.Service == "" {
		return owner, nil
	}
	var granted auth.Identity
	var refusal error
	err := o.core.Replica.Decide(ctx, func(state *fsm.State) (bool, error) {
		granted, refusal = o.granted(state, latestIn(owner, state), r)
		return refusal == nil, nil
	})
	if errors.Is(err, auth.ErrMiss) {
		err = refusal
	}
	return granted, err
}

// latestIn returns the caller with its roles in that state. A caller whose credential has become
// invalid is returned unchanged, for issue to refuse.
func latestIn(id auth.Identity, state *fsm.State) auth.Identity {
	if now, err := id.In(state); err == nil {
		return now
	}
	return id
}

// granted is narrow for one state.
func (o *Service) granted(state *fsm.State, owner auth.Identity, r AccessRequest) (auth.Identity, error) {
	scope := stored.RoleLimit(r.Scope)
	if err := checkScope(owner, scope); err != nil {
		return auth.Identity{}, err
	}
	audiences, err := o.audiencesOf(state, r.Audiences)
	if err != nil {
		return auth.Identity{}, err
	}
	if len(scope) > 0 {
		owner = o.core.Directory.Narrowed(state, owner, scope)
	}
	if audiences != nil {
		owner.Audiences = audiences
	}
	owner.Service = r.Service
	return owner, nil
}

// checkScope refuses a scope unless the owner has all of its roles.
func checkScope(owner auth.Identity, scope []string) error {
	kind, has := "user", auth.Intersection(scope, owner.ExistingRoles())
	if owner.ServiceAccount {
		kind = "service account"
	}
	for i, role := range scope {
		switch {
		case i < len(has) && has[i] == role:
		case slices.Contains(owner.MissingRoles(), role):
			return &GrantError{invalidScope, fmt.Sprintf("%s [%s] has the role [%s], but that role does not exist: create it", kind, owner.Username, role)}
		case owner.RoleLimit() != nil && !slices.Contains(owner.RoleLimit(), role):
			return &GrantError{invalidScope, fmt.Sprintf("the credential is limited to the roles [%s], so the scope cannot have [%s]", strings.Join(owner.RoleLimit(), ","), role)}
		default:
			return &GrantError{invalidScope, fmt.Sprintf("%s [%s] does not have the role [%s]", kind, owner.Username, role)}
		}
	}
	return nil
}

// narrowByText is narrow for the scope of Elasticsearch's grants. Elasticsearch ignores it, so its
// clients send any text. Only a scope that names a role is taken for a list of roles.
func (o *Service) narrowByText(ctx context.Context, owner auth.Identity, scope *string) (auth.Identity, error) {
	if scope == nil || *scope == "" || strings.EqualFold(*scope, fullScope) {
		return owner, nil
	}
	state, err := o.core.Replica.Fresh(ctx)
	if err != nil {
		return auth.Identity{}, err
	}
	owner, words := latestIn(owner, state), strings.Fields(*scope)
	exists := func(name string) bool {
		_, ok := o.core.Directory.RoleNamed(state, name)
		return ok
	}
	if !slices.ContainsFunc(words, exists) && len(auth.Intersection(words, owner.Roles)) == 0 {
		return owner, nil
	}
	return o.granted(state, owner, AccessRequest{Scope: words})
}

// OAuthIssuer returns the cluster setting oauth.issuer as this node knows it, or "". It is public.
func (o *Service) OAuthIssuer() string { return o.core.State.Current().TokenSettings().Issuer }
