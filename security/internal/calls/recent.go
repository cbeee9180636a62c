package calls

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"time"

	"jeton/fsm"
	"jeton/internal/reason"
	"jeton/security/service"
)

const (
	// refusalMemory keeps the failure of a nightly job visible on the next day.
	refusalMemory      = 24 * time.Hour
	maxRefusedAccounts = 10
)

// refusals sums up a service's refusals by reason. It leaves out unauthenticated clients, and the calls that a rule
// has admitted since.
func (r Report) refusals(name string, policies Policies) (all []service.Refusal) {
	var rows []*fsm.CallRow
	for row := range r.State.Callers(name) {
		if _, k := row.Key(); k.Rule == "" && row.Last() > r.Now.Add(-refusalMemory).UnixMilli() {
			rows = append(rows, row)
		}
	}
	slices.SortStableFunc(rows, func(a, b *fsm.CallRow) int { return cmp.Compare(b.Last(), a.Last()) })
	for _, row := range rows {
		_, k := row.Key()
		caller := k.Account
		// A deleted token proves nothing, so its claim counts only if the service knows that account as a caller.
		if caller == "" && k.Claimed != "" && len(r.State.CallsBy(name, path.Dir(k.Claimed))) > 0 {
			caller = path.Dir(k.Claimed)
		}
		needsRule := strings.Contains(k.Account, "/") && reason.RuleCanHelp(k.Reason) && k.Token != service.BoundToken
		if caller == "" || needsRule && !policies(name).LacksRuleFor(service.Calls{Account: caller, Method: k.Method, Path: k.Path}) {
			continue
		}
		latest := service.Refusal{
			Service: name, Reason: cmp.Or(k.Reason, reason.NoRule), Accounts: []string{caller}, Unproven: k.Account == "",
			Method: k.Method, Path: k.Path, LastSeen: row.Last(),
		}
		i := slices.IndexFunc(all, func(other service.Refusal) bool {
			return other.Reason == latest.Reason && other.Unproven == latest.Unproven
		})
		switch {
		case i < 0:
			// A rule for the path / would admit every path, and a rule for a down-scoped token would undo its limits.
			if needsRule && k.Method != "" && len(k.Path) > 1 && k.Token == "" {
				latest.NewRule = service.NewRuleName(caller, policies(name).Allow)
			}
			all = append(all, latest)
		case len(all[i].Accounts) < maxRefusedAccounts && all[i].LastSeen-row.Last() < service.RecentTime.Milliseconds() && !slices.Contains(all[i].Accounts, caller):
			all[i].Accounts = append(all[i].Accounts, caller)
		}
	}
	return all
}

// Rate returns service.Refusal.Recent for one reason.
func Rate(hour service.Hour, refusedFor string) *int64 {
	i := slices.IndexFunc(hour.Series, func(s service.Minutes) bool { return s.Reason == refusedFor })
	if i < 0 || hour.MissingNodes != nil || hour.Crowded {
		return nil
	}
	return new(sum(hour.Series[i].Calls[service.HourMinutes-service.RateMinutes:]))
}
