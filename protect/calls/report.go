package calls

import (
	"bytes"
	"iter"
	"maps"
	"slices"
	"time"

	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/service"
)

const week = 7 // days, including today

// oldest returns the time before which no call is reported, in Unix milliseconds.
func oldest(now time.Time) int64 { return daysBack(now, fsm.CallDays) }

// daysBack returns the beginning of a period of whole days that ends with today.
func daysBack(now time.Time, days int64) int64 {
	return (now.UnixMilli()/fsm.DayMillis - days + 1) * fsm.DayMillis
}

// Report reads the counts of one state.
type Report struct {
	State *fsm.State
	Now   time.Time
	// Missing names the nodes whose pending calls the state lacks.
	Missing []string
	// Scope says whose pending calls were flushed; see Counter.Flush.
	Scope string
}

func (r Report) coverage(since int64) service.Coverage {
	return service.Coverage{Since: max(since, oldest(r.Now)), Complete: len(r.Missing) == 0, MissingNodes: r.Missing}
}

// firstCounted returns when the cluster began to count the calls of any of the services.
func (r Report) firstCounted(services iter.Seq[*fsm.Record]) int64 {
	since := r.Now.UnixMilli()
	for record := range services {
		since = min(since, r.State.CountedSince(record))
	}
	return since
}

func sum(days []int64) (total int64) {
	for _, n := range days {
		total += n
	}
	return total
}

// calls returns false for a row that is too old, but not pruned yet.
func (r Report) calls(row *fsm.CallRow) (service.Calls, bool) {
	var days [fsm.CallDays]int64
	row.AddTo(days[:], r.Now.UnixMilli())
	_, k := row.Key()
	c := service.Calls{
		Account: k.Account, Address: k.Address, Rule: k.Rule, Outcome: service.Allowed, Method: k.Method, Path: k.Path, Token: k.Token,
		Reason: k.Reason, TokenName: k.TokenName, Fingerprint: k.Fingerprint, Claimed: k.Claimed,
		Count: sum(days[:]), LastSeen: row.Last(), Days: slices.Clone(days[:service.ChartDays]),
	}
	if slices.Reverse(c.Days); k.Rule == "" {
		c.Outcome = service.Refused
	}
	return c, c.Count > 0
}

// Callers says who has called the service with this record and these settings. It yields the list instead
// of returning it in the field Callers, because it takes several times the memory of its rows.
func (r Report) Callers(record *fsm.Record, settings service.Service) (service.Callers, iter.Seq[service.Calls]) {
	list := func(yield func(service.Calls) bool) {
		for row := range r.State.Callers(record.Name) {
			if c, recent := r.calls(row); recent && !yield(c) {
				return
			}
		}
	}
	all := service.Callers{Coverage: r.coverage(r.State.CountedSince(record)), Mode: settings.Mode}
	unused := maps.Clone(settings.Allow)
	for c := range list {
		delete(unused, c.Rule)
		all.Complete = all.Complete && c.Account != service.OtherCallers
		if c.Rule == service.OtherCallers {
			clear(unused) // any rule may have admitted these calls
		}
	}
	all.UnusedRules = slices.AppendSeq([]string{}, maps.Keys(unused))
	slices.Sort(all.UnusedRules)
	return all, list
}

// HasOtherCallers reports whether a service has counted calls without their callers.
func (r Report) HasOtherCallers(name string) bool {
	return slices.ContainsFunc(r.State.CallsBy(name, service.OtherCallers), func(row *fsm.CallRow) bool { return row.Last() >= oldest(r.Now) })
}

// Policies returns the policy of a service, or nil if it does not exist.
type Policies func(name string) *service.Policy

func (r Report) callsBy(account string) []service.Calls {
	all := []service.Calls{}
	for name := range r.State.Owners(fsm.UsageOfCallers, "") {
		all = append(all, r.callsTo(name, account)...)
	}
	return all
}

// callsTo returns an account's recent calls of one service.
func (r Report) callsTo(name, account string) (all []service.Calls) {
	for _, row := range r.State.CallsBy(name, account) {
		if c, recent := r.calls(row); recent {
			c.Service = name
			all = append(all, c)
		}
	}
	return all
}

// Summary counts the last week's calls of the visible services.
func (r Report) Summary(visible func(name string) bool, policies Policies) service.Summary {
	return r.summary(r.State.Records(fsm.ServiceKind), visible, policies)
}

// SummaryOf is Summary for one service.
func (r Report) SummaryOf(name string, policies Policies) service.Summary {
	var services []*fsm.Record
	if record, exists := r.State.Record(fsm.ServiceKind, name); exists {
		services = append(services, record)
	}
	return r.summary(slices.Values(services), func(string) bool { return true }, policies)
}

func (r Report) summary(services iter.Seq[*fsm.Record], visible func(name string) bool, policies Policies) service.Summary {
	all := service.Summary{Coverage: r.coverage(max(r.firstCounted(services), daysBack(r.Now, week))), Services: []service.Traffic{}, Refusals: []codes.Refusal{}}
	for record := range services {
		if !visible(record.Name) {
			continue
		}
		var allowed, refused, challenged [week]int64
		var last int64
		refusesAccounts, basic := false, sendsBasicChallenge(record, policies)
		for row := range r.State.Callers(record.Name) {
			days := refused[:]
			if _, k := row.Key(); k.Rule != "" {
				days = allowed[:]
			} else if k.Reason == codes.ReasonNoCredential && basic {
				days = challenged[:]
			} else if !refusesAccounts && k.Account != "" && row.Last() >= daysBack(r.Now, week) {
				refusesAccounts = policies(record.Name).LacksRuleFor(service.Calls{Account: k.Account, Method: k.Method, Path: k.Path, Token: k.Token, Reason: k.Reason})
			}
			row.AddTo(days, r.Now.UnixMilli())
			last = max(last, row.Last())
		}
		// Admitted calls have no address, so any call with a credential counts as the response to one challenge.
		for day := range week {
			refused[day] += max(0, challenged[day]-allowed[day]-refused[day])
		}
		all.Services = append(all.Services, service.Traffic{
			Service: record.Name, Mode: modeOf(record, policies), Allowed: sum(allowed[:]), Refused: sum(refused[:]), LastSeen: last,
			RefusesAccounts: refusesAccounts,
		})
		if sum(refused[:]) > 0 && modeOf(record, policies) != service.Observe {
			all.Refusals = append(all.Refusals, r.refusals(record.Name, policies)...)
		}
	}
	return all
}

// sendsBasicChallenge reports whether a service expects callers such as git, which send their credential only after
// a 401. It searches the record first, because compiling every policy is slow.
func sendsBasicChallenge(record *fsm.Record, policies Policies) bool {
	return bytes.Contains(record.Fields.JSON, []byte(`"challenge"`)) && policies(record.Name).Challenge != "" && modeOf(record, policies) != service.Observe
}
