package security

import (
	"slices"

	"jeton/fsm"
	"jeton/internal/resource"
)

// An entry of oauth.audiences confines a token to the gateways that state it. A service's URL only keeps
// the token from other services: clients have sent it since before the service had a record, and must
// keep working. The record of such a token has unnamed as its first audience.
const unnamed = ""

// audienceIndex caches the normal forms of oauth.audiences, which can have a thousand entries.
type audienceIndex struct {
	setting []string
	entries map[string][]string // by their normal forms
}

// listedAs returns the entries of oauth.audiences that are spellings of the audience.
func (d *directory) listedAs(state *fsm.State, audience string) []string {
	setting, index := state.TokenSettings().Audiences, d.audiences.Load()
	if len(setting) == 0 {
		return nil
	}
	if index == nil || !slices.Equal(index.setting, setting) {
		index = &audienceIndex{setting, map[string][]string{}}
		for _, entry := range setting {
			normal := resource.NormalAudience(entry)
			index.entries[normal] = append(index.entries[normal], entry)
		}
		d.audiences.Store(index)
	}
	return index.entries[resource.NormalAudience(audience)]
}

// audiencesOf returns the audiences of a new token's record, or nil. The cluster's own name binds
// nothing unless it is listed: some clients must send an audience, and have no other.
func (d *directory) audiencesOf(state *fsm.State, requested []string) (bound []string, err error) {
	settings, urls := state.TokenSettings(), map[string]string{} // as requested, by their normal forms
	for _, audience := range requested {
		if audience != "" {
			urls[resource.NormalAudience(audience)] = audience
		}
	}
	for normal, audience := range urls {
		if entries := d.listedAs(state, audience); entries != nil {
			// Keep both spellings, because resource servers compare aud exactly.
			bound = append(append(bound, audience), entries...)
			delete(urls, normal)
		}
	}
	issuer := resource.NormalAudience(settings.Issuer)
	if urls[issuer] == settings.Issuer { // any other spelling gets the stricter rule, if a service has that url
		delete(urls, issuer)
	}
	listed := len(bound)
	for record := range state.Records(resource.Services.Name) {
		if len(urls) == 0 {
			break
		}
		if audience, is := urls[record.Unique]; is {
			bound = append(bound, audience)
			delete(urls, record.Unique)
		}
	}
	delete(urls, issuer)
	if len(urls) > 0 && len(settings.Audiences) > 0 {
		return nil, &GrantError{invalidTarget, "resource and audience must name services as the cluster setting oauth.audiences lists them, or by their url"}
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
	return len(id.Audiences) == 0 || id.alsoUnnamed && audience == unnamed || resource.HasAudience(id.Audiences, audience)
}
