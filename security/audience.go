package security

import (
	"slices"

	"jeton/fsm"
	"jeton/internal/resource"
	"jeton/security/service"
)

// An entry of oauth.audiences confines a token to the gateways that state it. A service's URL only keeps
// the token from other services: clients have sent it since before the service had a record, and must
// keep working. The record of such a token has unnamed as its first audience.
const unnamed = ""

// audiencesOf returns the audiences of a new token's record, or nil. The cluster's own name binds
// nothing unless it is listed: some clients must send an audience, and have no other.
func audiencesOf(state *fsm.State, requested []string) (bound []string, err error) {
	settings, urls := state.TokenSettings(), map[string]string{} // as requested, by their normal forms
	for _, audience := range requested {
		if slices.Contains(settings.Audiences, audience) {
			bound = append(bound, audience)
		} else if audience != "" && audience != settings.Issuer {
			urls[service.NormalURL(audience)] = audience
		}
	}
	listed := len(bound)
	for record := range state.Records(resource.Services.Name) {
		if len(urls) == 0 {
			break
		}
		if audience, is := urls[record.Unique]; is && record.Unique != "" {
			bound = append(bound, audience)
			delete(urls, record.Unique)
		}
	}
	if len(urls) > 0 && len(settings.Audiences) > 0 {
		return nil, &GrantError{invalidTarget, "resource and audience must name services exactly as the cluster setting oauth.audiences lists them, or by their url"}
	}
	if listed == 0 && bound != nil {
		bound = append(bound, unnamed)
	}
	slices.Sort(bound)
	return slices.Compact(bound), nil
}

// boundTo returns the caller with the audiences of a token's record.
func (id Identity) boundTo(audiences []string) Identity {
	id.Audiences, id.alsoUnnamed = audiences, len(audiences) > 0 && audiences[0] == unnamed
	if id.alsoUnnamed {
		id.Audiences = audiences[1:]
	}
	return id
}

// storedAudiences is the reverse of boundTo.
func (id Identity) storedAudiences() []string {
	if id.alsoUnnamed {
		return append([]string{unnamed}, id.Audiences...)
	}
	return id.Audiences
}

// confined reports whether the caller's token is valid only at its services.
func (id Identity) confined() bool {
	return id.Service != "" || len(id.Audiences) > 0 && !id.alsoUnnamed
}

// validFor reports whether the caller's token may pass a gateway that states this audience.
func (id Identity) validFor(audience string) bool {
	return len(id.Audiences) == 0 || slices.Contains(id.Audiences, audience) || id.alsoUnnamed && (audience == unnamed || id.boundToURL(audience))
}

// boundToURL reports whether one of the token's audiences is a spelling of a service's URL.
func (id Identity) boundToURL(url string) bool {
	if slices.Contains(id.Audiences, url) {
		return true
	}
	normal := service.NormalURL(url)
	return normal != "" && slices.ContainsFunc(id.Audiences, func(audience string) bool { return service.NormalURL(audience) == normal })
}
