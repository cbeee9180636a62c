package oauth

import (
	"context"
	"fmt"

	"jeton/auth"
	"jeton/fsm"
)

// A person calls a service with an access token that is confined to it. The session itself never passes, because
// the service could use it at Jeton's API. No guard caches such a token and no outage time admits it, so a
// revocation that concerns only people waits for no guard and warns about no service.

// maxTokensOfPerson limits the unexpired tokens that one person has for services. No budget counts them.
const maxTokensOfPerson = 1000

// exchangeSession creates a person's token for a service. The caller has presented the session. As for an account,
// the service need not admit the person, or even exist.
func (o *Service) exchangeSession(ctx context.Context, perm auth.Permission, session *fsm.OAuthToken, r AccessRequest) (IssuedToken, error) {
	switch {
	case session.Owner.Realm != auth.RealmPeople.Name:
		return IssuedToken{}, &GrantError{unauthorizedClient, "a local user cannot call a service: sign in through the identity provider, or use a service account"}
	case len(r.Scope)+len(r.Audiences) > 0:
		return IssuedToken{}, &GrantError{invalidRequest, "a person's token is limited only by its service: leave out scope, resource and audience"}
	}
	if err := checkServiceName(r.Service); err != nil {
		return IssuedToken{}, err
	}
	who := perm.Caller().ConfinedThrough(session, r.Service)
	owner, err := auth.OwnerOf(who)
	if err != nil {
		return IssuedToken{}, err
	}
	now := o.core.Now().UnixMilli()
	counts := func(t *fsm.OAuthToken) bool { return t.Service != "" && t.Expires > now }
	full := fmt.Sprintf("[%s] already has %d tokens for services, the limit: reuse each one until it expires", who.Username, maxTokensOfPerson)
	if err := o.checkLimit(ctx, owner, maxTokensOfPerson, counts, full); err != nil {
		return IssuedToken{}, err
	}
	return o.issueAs(ctx, perm, clientOf(who), who, owner, false, nil, 0)
}
