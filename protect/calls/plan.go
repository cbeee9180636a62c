package calls

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"jeton/fsm"
	"jeton/model/service"
)

// maxCutOff limits the callers that the plan of one change names.
const maxCutOff = 50

// minUnused is how long a service's calls must have been counted before a plan warns about unused rules.
const minUnused = time.Hour

// Impact is what a change would do to the callers of services.
type Impact struct {
	Warnings []string
	// Losses are the Warnings that say who would or may lose access.
	Losses []string
	// Recent is set if a caller of this week would or may lose access, even if Losses has no room for it.
	Recent bool
}

func (i *Impact) addLoss(warning string) {
	i.Warnings, i.Losses = append(i.Warnings, warning), append(i.Losses, warning)
}

// ServiceChange returns the impact of a change of a service. before is nil for a new service, and
// after is nil for a deletion.
func (r Report) ServiceChange(name string, before, after *service.Policy, accounts func(name string) Account) (impact Impact) {
	next := cmp.Or(after, &service.Policy{}).At(r.Now).InForce()
	record, exists := r.State.Record(fsm.ServiceKind, name)
	if before == nil || !exists {
		return impact
	}
	present := before.At(r.Now).InForce()
	callers, list := r.Callers(record, present)
	if next.Mode != service.Observe {
		lost, m := cutOffs{}, new(comparison)
		for c := range list {
			who := accounts(c.Account)
			if c.Account != service.OtherCallers && (!who.Gone || before.Mode == service.Observe) {
				lost.judge(m, c, m.boundsOf(c, present, who), next, who)
			}
		}
		impact = lost.impact(r)
		if r.HasOtherCallers(name) {
			impact.addLoss("this service has more callers than Jeton lists, so this may cut off further ones")
		}
		for _, path := range before.Public {
			if !slices.Contains(next.Public, path) && m.coversPaths(next.Public, service.Calls{}, service.Rule{Paths: []string{path}}) != always {
				impact.addLoss("the path [" + path + "] would no longer be public; calls of public paths are not counted, so it may have callers")
			}
		}
	}
	unused := slices.DeleteFunc(callers.UnusedRules, func(rule string) bool { _, stays := next.Allow[rule]; return !stays })
	if start := time.UnixMilli(callers.Since); len(unused) > 0 && r.Now.Sub(start) >= minUnused {
		since := start.UTC().Format("2006-01-02 15:04 MST")
		impact.Warnings = append(impact.Warnings, fmt.Sprintf("these rules have admitted no call since %s: [%s]", since, strings.Join(unused, ", ")))
	}
	return r.withMissingNodes(impact)
}

// AccountChange returns the impact of a change or the deletion of an account. Only a service that names the
// account can cut it off, so candidates are those of RuleIndex for the state of policies.
func (r Report) AccountChange(before, after Account, candidates []*fsm.Record, policies Policies) Impact {
	candidates = slices.DeleteFunc(slices.Clone(candidates), r.wasNeverCalled)
	lost, m := cutOffs{}, new(comparison)
	for _, record := range candidates {
		allowed := slices.DeleteFunc(r.callsTo(record.Name, before.Account), func(c service.Calls) bool { return c.Outcome != service.Allowed })
		if len(allowed) == 0 {
			continue
		}
		present := policies(record.Name).At(r.Now).InForce()
		enforced := present
		enforced.Mode = service.Enforce // in mode observe, only the calls that have an identity can lose it
		for _, c := range allowed {
			lost.judge(m, c, m.boundsOf(c, enforced, before), present, after)
		}
	}
	impact, search := lost.impact(r), searchFor(before.Caller)
	for _, candidate := range candidates {
		record, exists := r.State.Record(fsm.ServiceKind, candidate.Name)
		if exists && r.HasOtherCallers(record.Name) && search(record) && policies(record.Name).At(r.Now).Positions(before.Caller) != nil {
			impact.addLoss("the service [" + record.Name + "] has more callers than Jeton lists, so this account may be one of them")
			break
		}
	}
	return r.withMissingNodes(impact)
}

// wasNeverCalled is cheaper than a search for one account's calls.
func (r Report) wasNeverCalled(record *fsm.Record) bool {
	for range r.State.Callers(record.Name) {
		return false
	}
	return true
}

func (r Report) withMissingNodes(impact Impact) Impact {
	if r.Missing != nil {
		impact.addLoss("the nodes [" + strings.Join(r.Missing, ", ") + "] did not report their latest calls, so this may cut off further callers")
	}
	return impact
}

// cutOffs sums the calls that a change would refuse, by the sentence that reports them.
type cutOffs map[cutOff]usage

type cutOff struct{ caller, service, fate string }

type usage struct{ last, thisWeek, all int64 }

func (lost cutOffs) judge(m *comparison, c service.Calls, bounds []service.Rule, after service.Service, who Account) {
	admitted := each(bounds, func(b service.Rule) chance { return m.admits(after, who, c, b) })
	if bounds == nil || admitted == always {
		return
	}
	key := cutOff{cmp.Or(c.Account, "an unknown caller"), cmp.Or(c.Service, "this"), "would"}
	if c.Address != "" {
		key.caller += " at " + c.Address
	}
	if admitted == maybe {
		key.fate = "may"
	}
	if after.Mode == service.Observe {
		key.fate += " reach it without an identity"
	} else {
		key.fate += " be refused"
	}
	u := lost[key]
	lost[key] = usage{max(u.last, c.LastSeen), u.thisWeek + sum(c.Days[len(c.Days)-week:]), u.all + c.Count}
}

// impact names accounts before unknown callers, so that strangers cannot push them off the list.
func (lost cutOffs) impact(r Report) (impact Impact) {
	isAccount := func(c cutOff) int { return strings.Count(c.caller, "/") }
	keys := slices.SortedFunc(maps.Keys(lost), func(a, b cutOff) int {
		return cmp.Or(isAccount(b)-isAccount(a), cmp.Compare(lost[b].all, lost[a].all), cmp.Compare(a.caller+a.service+a.fate, b.caller+b.service+b.fate))
	})
	impact.Recent = slices.ContainsFunc(keys, func(key cutOff) bool { return lost[key].thisWeek > 0 })
	for _, key := range keys[:min(len(keys), maxCutOff)] {
		u := lost[key]
		often := counted(u.thisWeek, "time") + " this week"
		if u.thisWeek == 0 {
			often = counted(u.all, "time") + " in 90 days"
		}
		impact.addLoss(fmt.Sprintf("%s called %s %s, %s, and %s", key.caller, key.service, ago(r.Now.Sub(time.UnixMilli(u.last))), often, key.fate))
	}
	if more := len(keys) - maxCutOff; more > 0 {
		impact.addLoss("this list leaves out " + counted(int64(more), "more warning") + " about less frequent or unknown callers")
	}
	return impact
}

func ago(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d < time.Minute:
		return "less than a minute ago"
	case d < time.Hour:
		return counted(int64(d/time.Minute), "minute") + " ago"
	case d < 2*day:
		return counted(int64(d/time.Hour), "hour") + " ago"
	}
	return counted(int64(d/day), "day") + " ago"
}

// counted returns a phrase such as "4,120 times".
func counted(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	digits := strconv.FormatInt(n, 10)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits + " " + noun + "s"
}
