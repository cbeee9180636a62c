package oauth

import (
	"cmp"
	"slices"

	"jeton/fsm"
	"jeton/model/resource"
)

// audienceIndex caches the normal forms of oauth.audiences, which can have a thousand entries.
type audienceIndex struct {
	setting []string
	entries map[string][]string // by their normal forms
}

// listedAs returns the entries of oauth.audiences that are spellings of the audience.
func (o *Service) listedAs(state *fsm.State, audience string) []string {
	setting, index := state.TokenSettings().Audiences, o.audiences.Load()
	if len(setting) == 0 {
		return nil
	}
	if index == nil || !slices.Equal(index.setting, setting) {
		index = &audienceIndex{setting, map[string][]string{}}
		for _, entry := range setting {
			normal := resource.NormalAudience(entry)
			index.entries[normal] = append(index.entries[normal], entry)
		}
		o.audiences.Store(index)
	}
	return index.entries[resource.NormalAudience(audience)]
}

// audiencesOf returns the audiences of a new token's record, or nil. A service's url counts as an entry of
// oauth.audiences. The cluster's own name binds nothing unless it is such an entry: some clients must send an
// audience, and have no other.
func (o *Service) audiencesOf(state *fsm.State, requested []string) (bound []string, err error) {
	urls := map[string]string{} // as requested, by their normal forms
	for _, audience := range requested {
		if audience != "" {
			urls[resource.NormalAudience(audience)] = audience
		}
	}
	for normal, audience := range urls {
		if entries := o.listedAs(state, audience); entries != nil {
			// Keep both spellings, because resource servers compare aud exactly.
			bound = append(append(bound, audience), entries...)
			delete(urls, normal)
		}
	}
	for record := range state.Records(resource.Services.Name) {
		if len(urls) == 0 {
			break
		}
		if audience, is := urls[record.Unique]; is {
			spelling, _ := o.services.URL(state, record.Name)
			bound = append(bound, audience, cmp.Or(spelling, audience))
			delete(urls, record.Unique)
		}
	}
	delete(urls, resource.NormalAudience(state.TokenSettings().Issuer))
	if len(urls) > 0 {
		return nil, &GrantError{invalidTarget, "resource and audience must be the url of a service, or an entry of the cluster setting oauth.audiences: check the spelling, or add the entry"}
	}
	slices.Sort(bound)
	return slices.Compact(bound), nil
}
