package security

import (
	"context"
	"fmt"

	"jeton/fsm"
	"jeton/internal/resource"
	"jeton/security/service"
)

// A person calls a service with an access token that is confined to it. The session itself never passes, because
// the service could use it at Jeton's API. No guard caches such a token and no outage time admits it, so a
// revocation that concerns only people waits for no guard and warns about no service.

// maxTokensOfPerson limits the unexpired tokens that one person has for services. No budget counts them.
const maxTokensOfPerson = 1000

// callsAsPerson reports whether the caller has presented a person's token for a service.
func (id Identity) callsAsPerson() bool { return id.Realm == realmPeople && id.Service != "" }

// asCaller returns the identity as a service's rules see it.
func (id Identity) asCaller() service.Caller {
	return service.Caller{Account: id.Username, Roles: id.existingRoles(), Person: id.callsAsPerson()}
}

// exchangeSession creates a person's token for a service. The caller has presented the session. As for an account,
// the service need not admit the person, or even exist.
func (o *oauthServer) exchangeSession(ctx context.Context, perm Permission, session *fsm.OAuthToken, r AccessRequest) (IssuedToken, error) {
	switch {
	case session.Owner.Realm != realmPeople.Name:
		return IssuedToken{}, &GrantError{unauthorizedClient, "a local user cannot call a service: sign in through the identity provider, or use a service account"}
	case len(r.Scope)+len(r.Audiences) > 0:
		return IssuedToken{}, &GrantError{invalidRequest, "a person's token is limited only by its service: leave out scope, resource and audience"}
	}
	if err := checkServiceName(r.Service); err != nil {
		return IssuedToken{}, err
	}
	who := perm.Caller()
	who.Service, who.session, who.signIn = r.Service, session.ID, "" // the session's record has the sign-in
	owner, err := ownerOf(who)
	if err != nil {
		return IssuedToken{}, err
	}
	now := o.now().UnixMilli()
	counts := func(t *fsm.OAuthToken) bool { return t.Service != "" && t.Expires > now }
	full := fmt.Sprintf("[%s] already has %d tokens for services, the limit: reuse each one until it expires", who.Username, maxTokensOfPerson)
	if err := o.checkLimit(ctx, owner, maxTokensOfPerson, counts, full); err != nil {
		return IssuedToken{}, err
	}
	return o.issueAs(ctx, perm, clientOf(who), who, owner, false, nil, 0)
}

// isOfPerson reports whether an open request is that of a person. The admission may be nil.
func (a *admission) isOfPerson(state *fsm.State) bool {
	if a == nil || a.Access == "" {
		return false
	}
	t, exists := state.OAuthToken(a.Access)
	return exists && t.Owner.Realm == realmPeople.Name
}

// confirmedState returns a state that needs no outage time, or nil if this node cannot get one.
func (s *Service) confirmedState(ctx context.Context) (confirmed *fsm.State) {
	_ = s.replica.Decide(ctx, func(state *fsm.State) (bool, error) { // after an error, this has not been called
		confirmed = state
		return true, nil
	})
	return confirmed
}

// guardLevel returns the feature level that a guard must know to hold a lease. Rules for people and temporary
// rules do not raise it, because only nodes apply them. Neither do tls and tls_hosts, which guards never read.
func (p *policy) guardLevel() int {
	known := p.Service
	known.Allow, known.TLS, known.TLSHosts = map[string]service.Rule{}, "", nil
	for name, rule := range p.Allow {
		if rule.People == nil && !rule.IsTemporary() {
			known.Allow[name] = rule
		}
	}
	if len(known.Allow) == len(p.Allow) && p.TLS == "" && p.TLSHosts == nil {
		return p.record.Fields.Level
	}
	_, level := resource.Services.Since(0, &known)
	return level
}
