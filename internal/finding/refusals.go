package finding

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"jeton/internal/reason"
	"jeton/internal/text/shell"
	"jeton/security/service"
)

// manyRefusals within service.RateMinutes suggest that a program fails, rather than that somebody has tried something.
const manyRefusals = 25

var refusalRemedies = map[string]string{
	reason.NoRule:            "add a rule if the calls should pass",
	reason.Expired:           "rotate the token, and give the caller the new secret",
	reason.Rotated:           "give the caller the new secret",
	reason.Revoked:           "give the caller a new token, or stop it",
	reason.UnknownCredential: "give the caller a new token, or stop it",
	reason.AccountDisabled:   "enable the account, or stop the caller",
	reason.WrongAudience:     "let the caller request a token for this service",
}

func (a *assessment) isRecent(millis int64) bool { return -a.until(millis) < service.RecentTime }

// checkRefusals adds a finding for each service and reason, so that a standing refusal cannot hide a new refusal.
func (a *assessment) checkRefusals() {
	latestFirst := func(x, y service.Refusal) int { return cmp.Compare(y.LastSeen, x.LastSeen) }
	for _, r := range slices.SortedStableFunc(slices.Values(a.Calls.Refusals), latestFirst) {
		a.add(a.aboutRefusal(r))
	}
	if a.Calls.MissingNodes != nil {
		a.add(Finding{Severity: Warning, Title: "the latest calls are not all known", Remedy: "start or reconnect those nodes",
			Cause: "services may have refused further accounts, because the latest calls are missing from " + someOf(a.Calls.MissingNodes)})
	}
	if a.Calls.Refusals != nil {
		return
	}
	for _, t := range a.Calls.Services { // the node runs an earlier release
		if t.Refused > 0 && t.Mode != service.Observe {
			a.add(Finding{Severity: Notice, Services: []string{t.Service}, Title: t.Service + " has refused calls",
				Cause:  "service " + t.Service + " has refused calls this week, and this node's release does not sum them up",
				Remedy: "see", Command: a.Command("jeton service callers", "", t.Service)})
		}
	}
}

func (a *assessment) aboutRefusal(r service.Refusal) Finding {
	severity, verb, rate := Warning, "refuses", "at an unknown rate"
	if r.Recent != nil {
		rate = fmt.Sprintf("%d for this reason in the last %d minutes", *r.Recent, service.RateMinutes)
	}
	callers := someOf(r.Accounts)
	if r.Unproven {
		callers = "somebody who claims to be " + callers
	}
	switch {
	case !a.isRecent(r.LastSeen):
		severity, verb, rate = Notice, "refused", ""
	case r.Recent != nil && *r.Recent >= manyRefusals && !r.Unproven: // anybody can claim a name
		severity = Critical
	}
	last := join(" ", "the last was", join(", ", strings.TrimSpace(r.Method+" "+r.Path), max(0, -a.until(r.LastSeen)).String()), "ago")
	f := Finding{Severity: severity, state: Refusing, Services: []string{r.Service}, Page: servicePage(r.Service) + "&show=refused#callers",
		Title:  fmt.Sprintf("%s %s calls: %s", r.Service, verb, r.Reason),
		Cause:  fmt.Sprintf("service %s %s calls of %s, because %s (%s)", r.Service, verb, callers, reason.Phrase(r.Reason), join("; ", rate, last)),
		Remedy: join("; ", refusalRemedies[r.Reason], "see"), Command: a.Command("jeton service callers", "", r.Service)}
	if r.NewRule != "" && len(r.Accounts) > 0 {
		rule := fmt.Sprintf("%s: accounts=%s methods=%s paths=%s", r.NewRule, r.Accounts[0], r.Method, r.Path)
		f.Remedy, f.Command = "if that call should pass, admit it with", a.Command("jeton service update", "--rule "+shell.Quote(rule), r.Service)
	}
	return f
}
