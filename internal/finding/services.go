package finding

import (
	"fmt"

	"jeton/internal/fleet"
	"jeton/internal/servicelint"
	"jeton/security/service"
)

// State sums up a service in one word.
type State string

// The states.
const (
	NoGuard  State = "no-guard" // its last guard has vanished
	Degraded State = "degraded" // one of its guards, or its outage time, needs attention
	Refusing State = "refusing" // it has just refused a known caller
	Observed State = "observed"
	Public   State = "public"
	Unasked  State = "no-request" // it has neither a guard nor a known call
	Unknown  State = "unknown"    // facts are missing, or its guard is lost but may still reconnect
	Idle     State = "idle"       // no guard is connected, and no gateway has asked lately
	Enforced State = "enforced"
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
	Name             string
	observed, public bool
}

// ServiceOf returns the facts in a service's settings.
func ServiceOf(name string, settings service.Service) Service {
	return Service{name, settings.Mode == service.Observe, servicelint.OpenPath(settings) != ""}
}

// checkServices reports the services that nothing protects. It returns the verdicts that hold unless a finding is
// more urgent.
func (a *assessment) checkServices() map[string]Verdict {
	lastCall, guarded, lost, broken := map[string]int64{}, map[string]bool{}, map[string]bool{}, map[string]State{}
	for _, t := range a.Calls.Services {
		lastCall[t.Service] = t.LastSeen
	}
	for _, g := range a.Guards.Guards {
		guarded[g.Service] = true
	}
	// A node limits the fleet's findings for each namespace, so the states come from the instances.
	for _, i := range a.Fleet.Instances {
		switch {
		case i.Kind != fleet.Guard:
		case i.LastGuard && a.Fleet.MissingNodes == nil:
			broken[i.Service] = NoGuard
		case i.Problem != "":
			broken[i.Service] = Degraded
		case i.State == fleet.Lost:
			lost[i.Service] = true
		}
	}
	unread := a.Unread[OfServices] != "" || a.Unread[OfGuards] != ""
	partial := a.Calls.Services == nil || a.Calls.MissingNodes != nil || a.Guards.MissingNodes != nil
	verdicts, names := map[string]Verdict{}, map[State][]string{}
	for _, s := range a.Services {
		state := Idle
		switch {
		case s.observed:
			state = Observed
		case s.public:
			state = Public
		case unread, broken[s.Name] != "", lost[s.Name] && !guarded[s.Name]:
			state = Unknown
		case guarded[s.Name], a.isRecent(lastCall[s.Name]):
			state = Enforced
		case partial:
			state = Unknown
		case lastCall[s.Name] == 0:
			state = Unasked
		}
		verdicts[s.Name], names[state] = Verdict{State: state}, append(names[state], s.Name)
		if broken[s.Name] != "" {
			verdicts[s.Name] = Verdict{broken[s.Name], Critical}
		}
	}
	a.reportUnprotected(names)
	return verdicts
}

func (a *assessment) reportUnprotected(names map[State][]string) {
	if all := names[Observed]; all != nil {
		operand := "SERVICE"
		if len(all) == 1 {
			operand = all[0]
		}
		a.add(Finding{Severity: Warning, state: Observed, Services: all, Page: "services?show=observed",
			Title:  subject(all, "is", "are") + " only observed",
			Cause:  "services that are only observed, and so not protected: " + someOf(all),
			Remedy: "once the rules admit the callers, enforce them with", Command: a.Command("jeton service update", "--mode enforce", operand)})
	}
	if all := names[Public]; all != nil {
		a.add(Finding{Severity: Warning, state: Public, Services: all, Page: "services?show=observed",
			Title:  subject(all, "has", "have") + " only public paths",
			Cause:  "services whose paths are all public, and so not protected: " + someOf(all),
			Remedy: "list only the paths that need no credential, with 'jeton service update --public'"})
	}
	if all := names[Unasked]; all != nil {
		a.add(Finding{Severity: Warning, state: Unasked, Services: all, Page: "services?show=unasked",
			Title:  subject(all, "has", "have") + " seen no request",
			Cause:  "services with no guard and no known call, so that perhaps nothing enforces their rules: " + someOf(all),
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
