package jwt

import (
	"cmp"
	"slices"
	"strings"

	"jeton/fsm"
	"jeton/model/trust"
	"jeton/model/workload"
)

// Mismatch names the claims on which the token fails the trusts that it comes closest to.
func (x *TrustIndex) Mismatch(state *fsm.State, issuers []string, account string, jwt workload.Claims) string {
	var closest [][]string
	for _, issuer := range issuers {
		for _, conditions := range x.all.similar(state, issuer, account, jwt) {
			switch failed := conditions.Failed(jwt); {
			case len(failed) == 0:
			case closest == nil || len(failed) < len(closest[0]):
				closest = [][]string{failed}
			case len(failed) == len(closest[0]):
				closest = append(closest, failed)
			}
		}
	}
	reason := "the JWT matches no trust"
	if account != "" {
		reason += " of the service account [" + workload.Excerpt(account) + "]"
	}
	if closest == nil {
		return reason + ": there is none for its issuer; an administrator can add one with `jeton trust create`"
	}
	var claims []string
	for _, failed := range closest {
		claims = append(claims, "["+workload.Excerpt(strings.Join(failed, ", "))+"]")
	}
	slices.Sort(claims)
	claims = slices.Compact(claims)
	const maxNamed = 3
	reason += ": it fails on the claim " + strings.Join(claims[:min(len(claims), maxNamed)], " or ")
	if workload.ForkEvent.Holds(jwt) {
		reason += "; the event pull_request_target passes only a trust that names it"
	}
	return reason
}

// maxExplained limits the trusts in an explanation.
const maxExplained = 100

// ClosestTrusts compares the claims with the selected trusts. It returns those with the fewest
// failed conditions, and the number of all.
func ClosestTrusts(trusts fsm.List[*fsm.Trust], claims workload.Claims, selected func(*fsm.Trust) bool) ([]trust.Comparison, int) {
	type ranked struct {
		*fsm.Trust
		failed int
	}
	var all []ranked
	for i := range trusts.Len() {
		if t := trusts.At(i); selected(t) {
			all = append(all, ranked{t, len(ConditionsOf(t).Failed(claims))})
		}
	}
	slices.SortStableFunc(all, func(a, b ranked) int {
		return cmp.Or(cmp.Compare(a.failed, b.failed), cmp.Compare(len(b.Claims), len(a.Claims)))
	})
	closest := []trust.Comparison{}
	for _, t := range all[:min(len(all), maxExplained)] {
		closest = append(closest, compareWith(t.Trust, claims))
	}
	return closest, len(all)
}

func compareWith(t *fsm.Trust, claims workload.Claims) trust.Comparison {
	conditions := ConditionsOf(t)
	result := trust.Comparison{Account: t.Account, Name: t.Name, Issuer: t.Issuer, SingleUse: t.SingleUse, Matches: conditions.Match(claims)}
	for _, c := range conditions {
		check := trust.ClaimCheck{Name: c.Claim, Expected: c.Pattern, Actual: []string{}, Matches: c.Holds(claims)}
		for _, actual := range c.Values(claims) {
			check.Actual = append(check.Actual, actual.Value)
		}
		result.Claims = append(result.Claims, check)
	}
	if fork := workload.ForkEvent; conditions.RefusesFork(claims) {
		result.Claims = append(result.Claims, trust.ClaimCheck{Name: fork.Claim, Expected: "another event, unless the trust names this one", Actual: []string{fork.Pattern}})
	}
	return result
}
