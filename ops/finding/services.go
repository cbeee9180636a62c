package finding

import (
	"cmp"
	"fmt"
	"slices"

	"jeton/model/service"
	"jeton/protect/fleet"
)

// State sums up a service in one word.
type State string

// The states.
const (
	NoGuard  State = "no-guard" // its last guard has vanished, or has stopped although it has tls: auto
	Degraded State = "degraded" // one of its guards, its url, a rule or its outage time needs attention
	Refusing State = "refusing" // it has just refused a known caller
	Observed State = "observed"
	Public   State = "public"
	Unasked  State = "no-request" // it has neither a guard nor a known call
	Enforced State = "enforced"   // a guard is connected
	unknown  State = "unknown"    // facts are missing, or its guard is lost but may still reconnect
	called   State = "called"     // its recent calls came through a gateway, or through a guard that has stopped since
	idle     State = "idle"       // no guard is connected, and no gateway has asked lately
)

// Phrase returns the state for people.
func (s State) Phrase() string {
	switch s {
	case NoGuard:
		return "no guard"
	case Observed, Public:
		return string(s) + ", not protected"
	case Unasked:
		return "no request seen"
	case called:
		return "called lately"
	default:
		return string(s)
	}
}

// Verdict is a service's state, with the severity of its most urgent finding. Notices do not count.
type Verdict struct {
	State    State    `json:"state"`
	Severity Severity `json:"severity,omitempty"`
}

// Service is what findings need of a service's settings, which can be large.
type Service struct {
	Name     string `json:"name"`
	Observed bool   `json:"observed,omitempty"`
	Public   bool   `json:"public,omitempty"`
	AutoTLS  bool   `json:"auto_tls,omitempty"`
	// Misleading is set if a rule seems to keep out callers who get in.
	Misleading bool `json:"misleading,omitempty"`

	// The console also lists these.
	Description, Outage string `json:"-"`
	Rules               int    `json:"-"`
}

// ServiceOf returns the facts in a service's settings.
func ServiceOf(name string, settings service.Service) Service {
	return Service{name, settings.Mode == service.Observe, service.OpenPath(settings) != "", settings.TLS == service.AutoTLS,
		service.HasMisleadingRule(settings), settings.Description, settings.Outage, len(settings.Allow)}
}

// activity is what the calls, the guards and the fleet say about one service.
type activity struct {
	lastCall  int64
	guarded   bool
	lostHosts []string
	broken    State // NoGuard, Degraded or empty
}

// hasLost reports whether a session belongs to a lost guard. A node keeps such a session for a few seconds.
func (s activity) hasLost(g service.Guard) bool {
	return !g.HasLease && slices.Contains(s.lostHosts, fleet.Host(g.Name))
}

func activities(facts Facts) map[string]activity {
	all := map[string]activity{}
	for _, t := range facts.Calls.Services {
		all[t.Service] = activity{lastCall: t.LastSeen}
	}
	// A node limits the fleet's findings for each namespace, so the states come from the instances.
	for _, i := range facts.Fleet.Instances {
		s := all[i.Service]
		switch {
		case i.Kind != fleet.Guard:
		case i.LastGuard && facts.Fleet.MissingNodes == nil:
			s.broken = NoGuard
		case i.Problem != "":
			s.broken = Degraded
		case i.State == fleet.Lost:
			s.lostHosts = append(s.lostHosts, i.Host)
		}
		all[i.Service] = s
	}
	for _, g := range facts.Guards.Guards {
		s := all[g.Service]
		s.guarded = true
		all[g.Service] = s
	}
	return all
}

// baseVerdict returns the verdict that holds unless a finding is more urgent.
func (a *assessment) baseVerdict(s Service) Verdict {
	switch seen := a.activity[s.Name]; {
	case s.Observed:
		return Verdict{Observed, Warning}
	case s.Public:
		return Verdict{Public, Warning}
	case a.Unread[OfServices] != "", seen.broken != "":
	case seen.guarded:
		return Verdict{State: Enforced}
	case s.AutoTLS && seen.lastCall != 0 && a.Fleet.HasAllGuards(a.Now): // no gateway can have replaced its guard
		return Verdict{NoGuard, Warning}
	case seen.lostHosts != nil, a.Fleet.Instances == nil:
	case a.isRecent(seen.lastCall):
		return Verdict{State: called}
	case a.Calls.Services == nil, a.Calls.MissingNodes != nil, a.Guards.MissingNodes != nil:
	case seen.lastCall == 0:
		return Verdict{Unasked, Warning}
	default:
		return Verdict{State: idle}
	}
	return Verdict{State: unknown}
}

// judge returns Report.Judge. The findings must be sorted.
func (a *assessment) judge() func(Service) Verdict {
	worst := map[string]Verdict{}
	for _, f := range a.found.Urgent() {
		for _, name := range f.Services {
			worst[name] = cmp.Or(worst[name], Verdict{f.state, f.Severity})
		}
	}
	return func(s Service) Verdict {
		if broken := a.activity[s.Name].broken; broken != "" {
			return Verdict{broken, Critical}
		}
		if base := a.baseVerdict(s); base.Severity.Compare(worst[s.Name].Severity) <= 0 {
			return base
		}
		return worst[s.Name]
	}
}

// checkServices reports the services that nothing protects, and the broken services that no finding of the fleet names.
func (a *assessment) checkServices() {
	names := map[State][]string{}
	var unnamed group
	var misleading []string
	for _, s := range a.Services {
		if s.Misleading {
			misleading = append(misleading, s.Name)
		}
		state := a.baseVerdict(s).State
		names[state] = append(names[state], s.Name)
		if a.activity[s.Name].broken != "" && !slices.ContainsFunc(a.Fleet.Findings, func(f fleet.Finding) bool { return f.Service == s.Name && !f.Note }) {
			unnamed.add(s.Name, s.Name)
		}
	}
	a.addGroup(unnamed, Finding{Code: "guards_failing", Severity: Critical, Title: "guards are lost or fail", Cause: "services with a guard that is lost or has a problem",
		Remedy: "find those guards in 'jeton fleet list', and start them or read their logs"})
	if all := names[NoGuard]; all != nil {
		a.add(Finding{Code: guardStopped, Severity: Warning, state: NoGuard, Services: all, Page: "services",
			Title:  subject(all, "has", "have") + " no guard",
			Cause:  "no guard is connected for these services, whose callers need a guard because of tls: auto: " + SomeOf(all),
			Remedy: "start 'jeton guard' with --tls auto, or delete a service that is no longer needed"})
	}
	if misleading != nil {
		a.add(Finding{Code: "rule_misleading", Severity: Warning, state: Degraded, Services: misleading, Page: "services",
			Title:  subject(misleading, "has", "have") + " a misleading rule",
			Cause:  "services with a rule that is named like a denial, or whose path is public: " + SomeOf(misleading),
			Remedy: "correct those rules; see", Command: a.Command("jeton service show", "", misleading[0])})
	}
	a.reportUnprotected(names)
}

func (a *assessment) reportUnprotected(names map[State][]string) {
	if all := names[Observed]; all != nil {
		operand := "SERVICE"
		if len(all) == 1 {
			operand = all[0]
		}
		a.add(Finding{Code: "service_observed", Severity: Warning, state: Observed, Services: all, Page: "services?show=observed",
			Title:  subject(all, "is", "are") + " only observed",
			Cause:  "services that are only observed, and so not protected: " + SomeOf(all),
			Remedy: "once the rules admit the callers, enforce them with", Command: a.Command("jeton service update", "--mode enforce", operand)})
	}
	if all := names[Public]; all != nil {
		a.add(Finding{Code: "service_public", Severity: Warning, state: Public, Services: all, Page: "services?show=observed",
			Title:  subject(all, "has", "have") + " only public paths",
			Cause:  "services whose paths are all public, and so not protected: " + SomeOf(all),
			Remedy: "list only the paths that need no credential, with 'jeton service update --public'"})
	}
	if all := names[Unasked]; all != nil {
		a.add(Finding{Code: "service_unasked", Severity: Warning, state: Unasked, Services: all, Page: "services?show=unasked",
			Title:  subject(all, "has", "have") + " seen no request",
			Cause:  "services with no guard and no known call, so that perhaps nothing enforces their rules: " + SomeOf(all),
			Remedy: "start 'jeton guard' in front of each service, or send a request through its gateway"})
	}
}

// subject begins a title with the only service's name, or with the number of services.
func subject(services []string, singular, plural string) string {
	if len(services) == 1 {
		return services[0] + " " + singular
	}
	return fmt.Sprint(len(services), " services ", plural)
}

func servicePage(name string) string { return "service?service=" + name }
