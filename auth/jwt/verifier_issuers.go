package jwt

import (
	"fmt"
	"slices"
	"sync/atomic"

	"jeton/fsm"
	"jeton/model/workload"
)

// IssuerIndex finds issuers by their URL. It is cached by the version of the issuers.
type IssuerIndex struct{ latest atomic.Pointer[issuerSet] }

type issuerSet struct {
	version fsm.IssuersVersion
	byURL   map[string][]ParsedIssuer // many Kubernetes clusters have the same URL
	keys    map[string]workload.Key   // by JWK, so that the next version need not parse them
}

// ParsedIssuer is an issuer with the keys that this release can use.
type ParsedIssuer struct {
	*fsm.Issuer
	keys []workload.Key
}

// WithURLs returns the state's issuers that have one of the URLs. The result must not be modified.
func (x *IssuerIndex) WithURLs(state *fsm.State, urls []string) (issuers []ParsedIssuer) {
	if state.IssuersVersion() == (fsm.IssuersVersion{}) {
		return nil // an empty state must not displace the cached version
	}
	set := x.latest.Load()
	if set == nil || set.version != state.IssuersVersion() {
		set = parseIssuers(state, set)
		x.latest.Store(set)
	}
	if len(urls) == 1 {
		return set.byURL[urls[0]]
	}
	for _, url := range urls {
		issuers = append(issuers, set.byURL[url]...)
	}
	return issuers
}

func parseIssuers(state *fsm.State, previous *issuerSet) *issuerSet {
	if previous == nil {
		previous = &issuerSet{}
	}
	set := &issuerSet{state.IssuersVersion(), map[string][]ParsedIssuer{}, map[string]workload.Key{}}
	for record := range state.Issuers() {
		issuer := ParsedIssuer{Issuer: record}
		for _, stored := range record.Keys {
			key, ok := previous.keys[string(stored.JWK)]
			if !ok {
				var err error
				if key, err = workload.ParseKey(stored.JWK); err != nil {
					continue // stored by a newer release; it verifies nothing here
				}
			}
			set.keys[string(stored.JWK)], issuer.keys = key, append(issuer.keys, key)
		}
		set.byURL[record.URL] = append(set.byURL[record.URL], issuer)
	}
	return set
}

// HasKeyOf reports whether the issuer has the key that verified the token.
func (i ParsedIssuer) HasKeyOf(jwt *VerifiedJWT) bool {
	return slices.ContainsFunc(i.keys, func(key workload.Key) bool { return key.Thumbprint == jwt.Thumbprint && jwt.Selects(key) })
}

func (i ParsedIssuer) hasKeyID(kid string) bool {
	return kid != "" && slices.ContainsFunc(i.keys, func(key workload.Key) bool { return key.ID == kid })
}

// WhyUnverified says nothing about trusts, because anybody can have made the token.
func WhyUnverified(signed *workload.Signed, issuers []ParsedIssuer) string {
	urls := signed.IssuerURLs()
	if len(urls) == 0 {
		return "the JWT names no issuer: it needs the claim [iss], or a SPIFFE ID as its claim [sub]"
	}
	url := workload.Excerpt(urls[0])
	switch {
	case len(issuers) == 0:
		return fmt.Sprintf("the JWT's issuer [%s] (claim [iss]) is not configured: an administrator can add it with `jeton issuer create`, with exactly this URL", url)
	case signed.KeyID != "" && !slices.ContainsFunc(issuers, func(i ParsedIssuer) bool { return i.hasKeyID(signed.KeyID) }):
		return fmt.Sprintf("the JWT's key (kid [%s]) is not among the known keys of the issuer [%s]", workload.Excerpt(signed.KeyID), url)
	}
	return fmt.Sprintf("the JWT's signature is not valid for the keys of the issuer [%s]", url)
}

// Verify returns nil unless one of the issuer's keys has signed the token. It waits in no queue.
func (i ParsedIssuer) Verify(signed *workload.Signed) *VerifiedJWT {
	if n := slices.IndexFunc(i.keys, signed.Verify); n >= 0 {
		return newVerifiedJWT(signed, i.keys[n])
	}
	return nil
}
