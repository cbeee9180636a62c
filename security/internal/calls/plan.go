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
	"jeton/security/service"
)

// maxCutOff limits the callers that the plan of one change names.
const maxCutOff = 50

// ServiceChange returns the warnings about a change of a service. before is nil for a new service, and
// after is nil for a deletion.
func (r Report) ServiceChange(name string, before, after *service.Policy, accounts func(name string) Account) (warnings []string) {
	next := cmp.Or(after, &service.Policy{}).Service
	if next.Mode == service.Observe {
		warnings = append(warnings, "this service is only observed, so it is not protected: every request passes")
	}
	record, exists := r.State.Record(fsm.ServiceKind, name)
	if before == nil || !exists {
		return warnings
	}
	callers := r.Callers(record, before.Service)
	if next.Mode != service.Observe {
		lost := cutOffs{}
		for _, c := range callers.Callers {
			who := accounts(c.Account)
			if !who.Gone || before.Mode == service.Observe {
				lost.judge(c, boundsOf(c, before.Service, who), next, who)
			}
		}
		warnings = append(lost.warnings(r), lostPublic(before.Service, next)...)
	}
	unused := slices.DeleteFunc(callers.UnusedRules, func(rule string) bool { _, stays := next.Allow[rule]; return !stays })
	if len(unused) > 0 {
		since := time.UnixMilli(callers.Since).UTC().Format("2006-01-02 15:04 MST")
		warnings = append(warnings, fmt.Sprintf("these rules have admitted no call since %s: [%s]", since, strings.Join(unused, ", ")))
	}
	return append(warnings, r.incomplete()...)
}

func lostPublic(before, after service.Service) (warnings []string) {
	for _, path := range before.Public {
		if coversPaths(after.Public, service.Calls{}, service.Rule{Paths: []string{path}}) != always {
			warnings = append(warnings, "the path ["+path+"] would no longer be public; calls of public paths are not counted, so it may have callers")
		}
	}
	return warnings
}

// AccountChange returns the warnings about a change or the deletion of an account.
func (r Report) AccountChange(before, after Account, policies Policies) []string {
	lost := cutOffs{}
	for _, c := range r.callsBy(before.Account) {
		if p := policies(c.Service); p != nil && c.Outcome == service.Allowed {
			enforced := p.Service
			enforced.Mode = service.Enforce // in mode observe, only the calls that have an identity can lose it
			lost.judge(c, boundsOf(c, enforced, before), p.Service, after)
		}
	}
	return append(lost.warnings(r), r.incomplete()...)
}

func (r Report) incomplete() []string {
	if r.Missing == nil {
		return nil
	}
	return []string{"the nodes [" + strings.Join(r.Missing, ", ") + "] did not report their latest calls, so this may cut off further callers"}
}

// cutOffs sums the calls that a change would refuse, by the sentence that reports them.
type cutOffs map[cutOff]usage

type cutOff struct{ caller, service, fate string }

type usage struct{ last, thisWeek, all int64 }

func (lost cutOffs) judge(c service.Calls, bounds []service.Rule, after service.Service, who Account) {
	admitted := each(bounds, func(b service.Rule) chance { return admits(after, who, c, b) })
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

// warnings names accounts before unknown callers, so that strangers cannot push them off the list.
func (lost cutOffs) warnings(r Report) (warnings []string) {
	isAccount := func(c cutOff) int { return strings.Count(c.caller, "/") }
	keys := slices.SortedFunc(maps.Keys(lost), func(a, b cutOff) int {
		return cmp.Or(isAccount(b)-isAccount(a), cmp.Compare(lost[b].all, lost[a].all), cmp.Compare(a.caller+a.service+a.fate, b.caller+b.service+b.fate))
	})
	for _, key := range keys[:min(len(keys), maxCutOff)] {
		u := lost[key]
		often := counted(u.thisWeek, "time") + " this week"
		if u.thisWeek == 0 {
			often = counted(u.all, "time") + " in 90 days"
		}
		warnings = append(warnings, fmt.Sprintf("%s called %s %s, %s, and %s", key.caller, key.service, ago(r.Now.Sub(time.UnixMilli(u.last))), often, key.fate))
	}
	if more := len(keys) - maxCutOff; more > 0 {
		warnings = append(warnings, "this list leaves out "+counted(int64(more), "more warning")+" about less frequent or unknown callers")
	}
	return warnings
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
