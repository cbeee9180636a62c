package query

import (
	"cmp"
	"slices"
	"time"

	"jeton/auth/jwt"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/model/lifetime"
	"jeton/model/trust"
)

// Issuers lists the issuers that count as unused, or the one with that name unless it is "". Only the
// trusts of visible accounts count. clusterName is the audience of issuers that have none.
func Issuers(state *fsm.State, name string, visible func(principal string) bool, unused func(touched int64) bool, clusterName string, now time.Time) []trust.IssuerInfo {
	type usage struct {
		trusts            int
		lastUsed, touched int64
	}
	usages := map[string]usage{}
	for t := range state.AllTrusts() {
		if (name == "" || t.Issuer == name) && visible(t.Account) {
			u := usages[t.Issuer]
			usages[t.Issuer] = usage{u.trusts + 1, max(u.lastUsed, t.LastUsed), max(u.touched, TrustTouched(t))}
		}
	}
	list := []trust.IssuerInfo{}
	for i := range state.Issuers() {
		if u := usages[i.Name]; (name == "" || i.Name == name) && unused(max(i.Created, u.touched)) {
			list = append(list, trust.IssuerInfo{
				Name: i.Name, Issuer: stored.IssuerSettings(i), ExpectedAudience: cmp.Or(i.Audience, clusterName),
				Keys: jwt.KeysStatus(i, now), Trusts: u.trusts, Created: i.Created, Creator: trust.Creator(i.Creator), LastUsed: u.lastUsed,
			})
		}
	}
	return list
}

// Trusts lists the wanted trusts of an account ("" means all), sorted by account and name.
func Trusts(state *fsm.State, principal string, wanted func(*fsm.Trust) bool) []trust.Info {
	trusts := state.AllTrusts()
	if principal != "" {
		trusts = state.Trusts(principal)
	}
	list := []trust.Info{}
	for t := range trusts {
		if wanted(t) {
			list = append(list, trustInfo(state, t))
		}
	}
	// The state has apps/ci-2/NAME before apps/ci/NAME.
	slices.SortStableFunc(list, func(a, b trust.Info) int { return cmp.Compare(a.Account, b.Account) })
	return list
}

func trustInfo(state *fsm.State, t *fsm.Trust) trust.Info {
	info := trust.Info{Account: t.Account, Name: t.Name, Trust: stored.TrustSettings(t), Created: t.Created, Creator: trust.Creator(t.Creator), LastUsed: t.LastUsed}
	if issuer, ok := state.Issuer(t.Issuer); ok {
		faults, warnings := info.Check(t.Name, stored.IssuerSource(issuer))
		info.Warnings = append(faults, warnings...) // a later release may refuse what an earlier one stored
	}
	return info
}

// TrustTouched is when the trust may have been used last, or else when it was created.
func TrustTouched(t *fsm.Trust) int64 {
	return lifetime.LastTouched(&fsm.ServiceToken{Created: t.Created, LastUsed: t.LastUsed})
}
