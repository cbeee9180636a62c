package security

import (
	"context"
	"slices"
	"strings"

	"jeton/fsm"
	"jeton/internal/resource"
	"jeton/security/account"
	"jeton/security/service"
)

// An access token that is confined to a service passes only that service's rules, so the service cannot
// use it anywhere else.

// checkServiceName does not say whether the service exists: the caller may not be allowed to know.
func checkServiceName(name string) error {
	if namespace, local, _ := strings.Cut(name, "/"); account.CheckServiceName(namespace, local) != nil {
		return &GrantError{invalidTarget, "service must be the name of a service, such as shop/orders"}
	}
	return nil
}

// limitedBy returns the caller as bound and as confined as an access token's record.
func (id Identity) limitedBy(t *fsm.OAuthToken) Identity {
	id.Audiences, id.Service = t.Audiences, t.Service
	if len(id.Audiences) > 0 && id.Audiences[0] == "" { // earlier releases store this marker before a service's url
		id.Audiences = id.Audiences[1:]
	}
	return id
}

// validAt reports whether the caller's token is neither confined nor bound to a different service.
func (id Identity) validAt(p *policy) bool {
	return (id.Service == "" || id.Service == p.record.Name) && (len(id.Audiences) == 0 || resource.HasAudience(id.Audiences, p.URL))
}

// mayIntrospect hides a confined token from all but its service and administrators. Any other resource
// server might accept it without reading its limit.
func (id Identity) mayIntrospect(owner Identity) bool {
	return owner.Service == "" || id.ServiceAccount && id.Username == owner.Service || id.May(account.ActionPutServiceAccount)
}

// isForOtherServices reports whether the caller is a service, and the owner's token is bound only to the urls of
// other services. The caller might accept that token without reading aud.
func (d *directory) isForOtherServices(state *fsm.State, who, owner Identity) bool {
	if len(owner.Audiences) == 0 || !who.ServiceAccount {
		return false
	}
	// The comparison with the caller's own url spares most requests the search among all services.
	p := d.policies.named(state, who.Username)
	return p != nil && !resource.HasAudience(owner.Audiences, p.URL) && !slices.ContainsFunc(owner.Audiences, func(audience string) bool {
		_, isURL := state.RecordWith(resource.Services.Name, resource.NormalAudience(audience))
		return !isURL
	})
}

// withDestination adds how to reach the service to which a token is confined, if the service admits the token's owner.
// A caller must never get the url without the root that goes with it, or it would trust its usual CAs.
func (o *oauthServer) withDestination(ctx context.Context, t IssuedToken, owner Identity) (IssuedToken, error) {
	state := o.state.Current()
	p := o.directory.admitting(state, owner)
	if p == nil {
		return t, nil
	}
	if p.TLS == service.AutoTLS {
		ca, err := o.proposer.serviceCA(ctx, state, p)
		if err != nil {
			return IssuedToken{}, err
		}
		t.ServiceRoot = ca.Root()
	}
	t.ServiceURL, t.TokenHeader = p.URL, p.TokenHeader
	return t, nil
}

// admitting returns the service to which a token is confined, or nil unless that admits its owner.
func (d *directory) admitting(state *fsm.State, owner Identity) *policy {
	p := d.policies.named(state, owner.Service)
	if !p.mayAdmit(owner, d.now()) {
		return nil
	}
	return p
}
