package calls

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"time"

	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/service"
)

const (
	// refusalMemory keeps the failure of a nightly job visible on the next day.
	refusalMemory = 24 * time.Hour
	// maxNamed bounds the accounts and the calls in one refusal.
	maxNamed = 10
)

// claimedCaller returns the account that a refused credential names, or "". A deleted token proves nothing, so its
// claim counts only if the service knows that account as a caller.
func claimedCaller(state *fsm.State, name string, k fsm.CallKey) string {
	if k.Claimed == "" || len(state.CallsBy(name, path.Dir(k.Claimed))) == 0 {
		return ""
	}
	return path.Dir(k.Claimed)
}

// claimMarker returns the key of a row that records when a known caller's name was last claimed. The account is
// part of the reason, because the state drops an unknown caller's other fields once its table is full. The row
// counts no calls, so no release lists it.
func claimMarker(why, account string) fsm.CallKey { return fsm.CallKey{Reason: why + " " + account} }

// refusals sums up a service's refusals by reason. It leaves out unauthenticated clients, and the calls that a rule
// has admitted since. Rows count by the day, so the field Recent is only an upper bound until SetRate lowers it.
func (r Report) refusals(name string, policies Policies) (all []codes.Refusal) {
	var rows []*fsm.CallRow
	for row := range r.State.Callers(name) {
		if _, k := row.Key(); k.Rule == "" && row.Last() > r.Now.Add(-refusalMemory).UnixMilli() {
			rows = append(rows, row)
		}
	}
	slices.SortStableFunc(rows, func(a, b *fsm.CallRow) int { return cmp.Compare(b.Last(), a.Last()) })
	for _, row := range rows {
		_, k := row.Key()
		var marked string
		k.Reason, marked, _ = strings.Cut(k.Reason, " ")
		caller := cmp.Or(k.Account, marked, claimedCaller(r.State, name, k))
		needsRule := strings.Contains(k.Account, "/") && codes.RuleCanHelp(k.Reason) && k.Token != service.BoundToken
		if caller == "" || needsRule && !policies(name).LacksRuleFor(service.Calls{Account: caller, Method: k.Method, Path: k.Path}) {
			continue
		}
		if k.Reason == codes.ReasonRuleExpired && r.admitsAgain(policies(name), k) {
			continue
		}
		why, unproven := cmp.Or(k.Reason, codes.ReasonNoRule), k.Account == ""
		i := slices.IndexFunc(all, func(other codes.Refusal) bool { return other.Reason == why && other.Unproven == unproven })
		if i < 0 {
			i, all = len(all), append(all, codes.Refusal{Service: name, Reason: why, Unproven: unproven, LastSeen: row.Last()})
		}
		if refusal := &all[i]; refusal.LastSeen-row.Last() < codes.RefusalRecentTime.Milliseconds() {
			var days [2]int64
			row.AddTo(days[:], r.Now.UnixMilli())
			refusal.Recent += sum(days[:])
			refusal.Accounts = withName(refusal.Accounts, caller)
			refusal.Calls = withName(refusal.Calls, strings.TrimSpace(k.Method+" "+k.Path))
		}
	}
	return all
}

// admitsAgain reports whether a rule now admits refused calls, for example because its expiry was postponed.
func (r Report) admitsAgain(p *service.Policy, k fsm.CallKey) bool {
	_, admitted := p.At(r.Now).Admits(service.Caller{Account: k.Account}, service.Request{Method: k.Method, Target: k.Path})
	return admitted && strings.Contains(k.Account, "/")
}

func withName(names []string, name string) []string {
	if name == "" || len(names) == maxNamed || slices.Contains(names, name) {
		return names
	}
	return append(names, name)
}

// SetRate completes a refusal with the counts of its service.
func SetRate(r *codes.Refusal, hour service.Hour) {
	var counted int64
	if i := slices.IndexFunc(hour.Series, func(s service.Minutes) bool { return s.Reason == r.Reason }); i >= 0 {
		counted = sum(hour.Series[i].Calls[service.HourMinutes-codes.RefusalRateMinutes:])
	}
	restarted := hour.Until-hour.Since < codes.RefusalRateMinutes*minuteMillis
	r.Partial = hour.MissingNodes != nil || counted < r.Recent && (hour.Crowded || restarted)
	r.Recent = min(r.Recent, counted)
}
