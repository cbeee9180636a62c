package oauth

import (
	"context"
	"slices"
	"strings"
	"time"

	"jeton/auth"
	"jeton/auth/budget"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/resource"
	"jeton/model/service"
)

// An access token that is confined to a service passes only that service's rules, so the service cannot
// use it anywhere else.

// Services is all that the token service knows about the services that Jeton protects. Package protect implements it.
type Services interface {
	// URL returns the url of a service, which may be empty, and whether the service exists.
	URL(state *fsm.State, name string) (url string, exists bool)
	// Destination says how to reach the service to which the owner's token is confined. It is zero unless that
	// service admits the owner.
	Destination(ctx context.Context, owner auth.Identity) (Destination, error)
	// OutageTime returns for how long that service keeps admitting the owner's token in an outage, or 0.
	OutageTime(state *fsm.State, owner auth.Identity) time.Duration
}

// Destination is how a caller reaches a service.
type Destination struct {
	URL, TokenHeader string
	Root             string // the PEM certificate that verifies the service's guards, if the service has automatic TLS
}

// noServices is Services for a store that protects nothing. It still honours the urls in the records of services.
type noServices struct{}

func (noServices) URL(state *fsm.State, name string) (url string, exists bool) {
	if record, exists := state.Record(resource.Services.Name, name); exists {
		return stored.Decoded(resource.Services, new(service.Service), record.Fields).URL, true
	}
	return "", false
}

func (noServices) Destination(context.Context, auth.Identity) (Destination, error) {
	return Destination{}, nil
}

func (noServices) OutageTime(*fsm.State, auth.Identity) time.Duration { return 0 }

// checkServiceName does not say whether the service exists: the caller may not be allowed to know.
func checkServiceName(name string) error {
	if namespace, local, _ := strings.Cut(name, "/"); account.CheckServiceName(namespace, local) != nil {
		return &GrantError{invalidTarget, "service must be the name of a service, such as shop/orders"}
	}
	return nil
}

// mayIntrospect hides a confined token from all but its service and administrators. Any other resource
// server might accept it without reading its limit.
func mayIntrospect(id, owner auth.Identity) bool {
	return owner.Service == "" || id.ServiceAccount && id.Username == owner.Service || id.May(account.ActionPutServiceAccount)
}

// isForOtherServices reports whether the caller is a service, and the owner's token is bound only to the urls of
// other services. The caller might accept that token without reading aud.
func (o *Service) isForOtherServices(state *fsm.State, who, owner auth.Identity) bool {
	if len(owner.Audiences) == 0 || !who.ServiceAccount {
		return false
	}
	// The comparison with the caller's own url spares most requests the search among all services.
	url, isService := o.services.URL(state, who.Username)
	return isService && !resource.HasAudience(owner.Audiences, url) && !slices.ContainsFunc(owner.Audiences, func(audience string) bool {
		_, isURL := state.RecordWith(resource.Services.Name, resource.NormalAudience(audience))
		return !isURL
	})
}

// withDestination adds how to reach the service to which a token is confined, if the service admits the token's owner.
// A caller must never get the url without the root that goes with it, or it would trust its usual CAs.
func (o *Service) withDestination(ctx context.Context, t IssuedToken, owner auth.Identity) (IssuedToken, error) {
	to, err := o.services.Destination(ctx, owner)
	if err != nil {
		return IssuedToken{}, err
	}
	t.ServiceURL, t.TokenHeader, t.ServiceRoot = to.URL, to.TokenHeader, to.Root
	return t, nil
}

// outlasting returns how long an access token must live so that its client outlasts an outage of the service to
// which it is confined, or 0. The client renews it at half of that time, so the last token that a guard has
// admitted stays valid for the outage time after its last use. kept is the result of OwnerOf.
func (o *Service) outlasting(owner auth.Identity, kept fsm.Owner, r AccessRequest) time.Duration {
	if !r.Outlast {
		return 0
	}
	state := o.core.State.Current()
	outage := o.services.OutageTime(state, owner)
	switch {
	case outage == 0:
		return 0
	case state.ValidAccessTokens(kept, o.core.Now().UnixMilli()) >= maxTokensOfSecret/2,
		!o.hasFewerTokens(state, kept, o.limit()/2),
		!o.core.Directory.Budgets(state).HasSpareLogins(state, kept.Username, func() budget.Lapsed { return o.core.Directory.LapsedTokens(state) }):
		return 0 // a different team may choose the outage time, so it must not be able to fill a limit
	}
	return 2 * outage
}
