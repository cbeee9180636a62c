package finding

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"jeton/internal/codes"
)

// manyRefusals within codes.RefusalRateMinutes suggest that a program fails, rather than that somebody has tried something.
const manyRefusals = 25

var refusalRemedies = map[string]string{
	codes.ReasonNoRule:            "if the calls should pass, add a rule, which 'jeton service suggest' can draft",
	codes.ReasonRuleExpired:       "stop the caller, or postpone the expiry with 'jeton service extend'; 'jeton service show' marks the rule",
	codes.ReasonExpired:           "rotate the token, and give the caller the new secret",
	codes.ReasonRotated:           "give the caller the new secret",
	codes.ReasonRevoked:           "give the caller a new token, or stop it",
	codes.ReasonUnknownCredential: "give the caller a new token, or stop it",
	codes.ReasonAccountDisabled:   "enable the account, or stop the caller",
	codes.ReasonWrongAudience:     "let the caller request a token for this service",
}

func (a *assessment) isRecent(millis int64) bool { return -a.until(millis) < codes.RefusalRecentTime }

// checkRefusals adds a finding for each service and reason.
func (a *assessment) checkRefusals() {
	latestFirst := func(x, y codes.Refusal) int { return cmp.Compare(y.LastSeen, x.LastSeen) }
	for _, r := range slices.SortedStableFunc(slices.Values(a.Calls.Refusals), latestFirst) {
		a.add(a.aboutRefusal(r))
	}
}

func (a *assessment) aboutRefusal(r codes.Refusal) Finding {
	severity, verb, rate := Warning, "refuses", ""
	if r.Recent > 0 {
		rate = fmt.Sprintf("%d for this reason in the last %d minutes", r.Recent, codes.RefusalRateMinutes)
		if r.Partial {
			rate = "at least " + rate
		}
	}
	callers := SomeOf(r.Accounts)
	if r.Unproven {
		callers = "somebody who claims to be " + callers
	}
	switch {
	case !a.isRecent(r.LastSeen):
		severity, verb, rate = Notice, "refused", ""
	case r.Recent >= manyRefusals && !r.Unproven: // anybody can claim a name
		severity = Critical
	}
	var calls []string
	for _, call := range r.Calls {
		if _, segment, _ := strings.Cut(call, "/"); segment != "" {
			call += "/…" // nodes record only the first segment
		} else if !strings.HasSuffix(call, "/") {
			call += " of an unrecorded path"
		}
		calls = append(calls, call)
	}
	details := join("; ", rate, "the last was "+max(0, -a.until(r.LastSeen)).String()+" ago", strings.Join(calls, ", "))
	return Finding{Code: "calls_refused", Severity: severity, state: Refusing, Services: []string{r.Service}, Page: servicePage(r.Service) + "&show=refused#callers",
		Title:  fmt.Sprintf("%s %s calls: %s", r.Service, verb, r.Reason),
		Cause:  fmt.Sprintf("service %s %s calls of %s, because %s (%s)", r.Service, verb, callers, codes.ReasonPhrase(r.Reason), details),
		Remedy: join("; ", refusalRemedies[r.Reason], "see"), Command: a.Command("jeton service callers", "", r.Service)}
}
