package jwt

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"jeton/fsm"
	"jeton/model/workload"
)

// claimIndex finds trusts by the claims of a token. Each search first brings it to the version of
// the caller's state, at a cost that follows the number of changes.
type claimIndex struct {
	// only limits the index to the trusts that may meet these conditions; see trustViews.
	only []Condition
	size atomic.Int64 // the sum of the trusts' weights

	mu       sync.RWMutex
	version  trustIndexVersion
	byIssuer map[string]*workload.Index[*fsm.Trust] // the records' LastUsed may be out of date
	// stale are the trusts in byIssuer that the version does not have. Deleting an account can leave
	// thousands, so they are removed a few at a time, and searches skip them until then.
	stale map[*fsm.Trust]bool
}

type trustIndexVersion struct {
	trusts   fsm.TrustsVersion
	accounts fsm.AccountsVersion // zero unless the index is limited to roles
}

// matching returns the issuers' trusts that the claims match, and the work of finding them.
func (x *claimIndex) matching(state *fsm.State, issuers []string, claims workload.Claims) (found []*fsm.Trust, work int) {
	for _, issuer := range issuers {
		x.search(state, issuer, func(index *workload.Index[*fsm.Trust]) {
			var more int
			found, more = index.Search(found, claims)
			work += more
			if len(x.stale) > 0 {
				found = slices.DeleteFunc(found, func(t *fsm.Trust) bool { return x.stale[t] })
			}
		})
	}
	return found, work
}

// maxCompared limits the trusts with which a refused token is compared to explain the refusal.
const maxCompared = 64

// similar returns trusts of the issuer that were probably meant for these claims. account may be "".
func (x *claimIndex) similar(state *fsm.State, issuer, account string, claims workload.Claims) map[*fsm.Trust]workload.Conditions {
	similar := map[*fsm.Trust]workload.Conditions{}
	x.search(state, issuer, func(index *workload.Index[*fsm.Trust]) {
		similar = index.Similar(claims, maxCompared)
		maps.DeleteFunc(similar, func(t *fsm.Trust, _ workload.Conditions) bool { return x.stale[t] })
	})
	if account == "" {
		return similar
	}
	maps.DeleteFunc(similar, func(t *fsm.Trust, _ workload.Conditions) bool { return t.Account != account })
	if len(similar) == 0 {
		trusts := state.TrustList(account)
		for i := range min(trusts.Len(), maxCompared) {
			if t := trusts.At(i); t.Issuer == issuer {
				similar[t] = ConditionsOf(t)
			}
		}
	}
	return similar
}

// search calls look with the issuer's trusts in that state, if it has any.
func (x *claimIndex) search(state *fsm.State, issuer string, look func(*workload.Index[*fsm.Trust])) {
	version := trustIndexVersion{trusts: state.TrustsVersion()}
	if slices.ContainsFunc(x.only, func(c Condition) bool { return c.Kind == kindRole }) {
		version.accounts = state.AccountsVersion()
	}
	x.mu.RLock()
	if x.version == version && len(x.stale) == 0 {
		defer x.mu.RUnlock()
	} else {
		x.mu.RUnlock()
		x.mu.Lock()
		defer x.mu.Unlock()
		x.moveTo(state, version)
	}
	if index, ok := x.byIssuer[issuer]; ok {
		look(index)
	}
}

func (x *claimIndex) moveTo(state *fsm.State, version trustIndexVersion) {
	if x.byIssuer == nil || slices.ContainsFunc(slices.Concat(version.accounts.ChangesSince(x.version.accounts)), x.dependsOn) {
		x.version, x.byIssuer = trustIndexVersion{}, map[string]*workload.Index[*fsm.Trust]{}
		x.stale = map[*fsm.Trust]bool{}
		x.size.Store(0)
	}
	removed, added := version.trusts.ChangesSince(x.version.trusts)
	outside := func(t *fsm.Trust) bool { return !MayMeet(state, t, x.only) }
	for _, t := range slices.DeleteFunc(removed, outside) {
		x.stale[t] = true
	}
	x.removeStale(maxRemovedAtOnce + len(added))
	for _, t := range slices.DeleteFunc(added, outside) {
		if x.stale[t] {
			delete(x.stale, t) // an older state still has it
			continue
		}
		if x.byIssuer[t.Issuer] == nil {
			x.byIssuer[t.Issuer] = new(workload.Index[*fsm.Trust])
		}
		x.byIssuer[t.Issuer].Add(t, ConditionsOf(t))
		x.size.Add(weightOf(t))
	}
	x.version = version
}

// maxRemovedAtOnce bounds what a search removes while other searches wait, beyond what it adds.
const maxRemovedAtOnce = 64

func (x *claimIndex) removeStale(most int) {
	for t := range x.stale {
		if most--; most < 0 {
			return
		}
		index := x.byIssuer[t.Issuer]
		if index.Remove(t, ConditionsOf(t)); index.Empty() {
			delete(x.byIssuer, t.Issuer)
		}
		x.size.Add(-weightOf(t))
		delete(x.stale, t)
	}
}

// dependsOn reports whether the account has a role to which the index is limited.
func (x *claimIndex) dependsOn(a *fsm.ServiceAccount) bool {
	return slices.ContainsFunc(x.only, func(c Condition) bool {
		return c.Kind == kindRole && slices.ContainsFunc(c.Values, func(role string) bool { return slices.Contains(a.Roles, role) })
	})
}

// weightOf estimates the memory of a trust in an index, in bytes.
func weightOf(t *fsm.Trust) int64 {
	const perTrust, perClaim = 1024, 256
	weight := perTrust
	for name := range t.Claims {
		weight += perClaim + len(name) // the index shares the patterns with the record
	}
	return int64(weight)
}

// ConditionsOf returns nil, which no token matches, for claims that this release cannot read.
func ConditionsOf(t *fsm.Trust) workload.Conditions {
	conditions, _ := workload.Compile(t.Claims)
	return conditions
}
