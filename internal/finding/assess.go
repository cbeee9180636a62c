package finding

import (
	"maps"
	"slices"
	"time"

	"jeton/internal/fleet"
	"jeton/internal/remedy"
	"jeton/internal/rolemapping"
	"jeton/security/service"
	"jeton/security/trust"
)

// Facts is what one user can see of a cluster. A part stays zero if the user may not see it, or the view does not need it.
type Facts struct {
	Now     time.Time
	Cluster Cluster
	// FileWarnings and FileNotes come from the comparison of the nodes' files.
	FileWarnings, FileNotes []string

	Services []Service
	Calls    service.Summary
	Guards   service.Guards
	Fleet    fleet.List

	Tokens       Tokens
	Issuers      []trust.IssuerInfo
	UnusedTrusts int
	RoleMappings map[string]*rolemapping.Mapping
	Budgets      Budgets
	// DisabledEarlier has the people who were disabled under a different provider.
	DisabledEarlier []string

	// Unread says why parts could not be read.
	Unread map[Part]string
	// Forbidden has the parts that the user may not see.
	Forbidden []Part
}

// Part names some of the facts in a message.
type Part = string

// The parts.
const (
	OfNodes        Part = "nodes"
	OfFiles        Part = "nodes' files"
	OfServices     Part = "services and guards"
	OfTokens       Part = "tokens"
	OfTrusts       Part = "issuers and trusts"
	OfRoleMappings Part = "role mappings"
	OfBudgets      Part = "budgets"
	OfPeople       Part = "disabled people"
)

// Failed records that a part could not be read, so that the report does not pass it as healthy.
func (f *Facts) Failed(part Part, why string) {
	if f.Unread == nil {
		f.Unread = map[Part]string{}
	}
	f.Unread[part] = why
}

// KeepGuardsOf drops the guards and outages of other services, so that a finding about one service names no others.
func (f *Facts) KeepGuardsOf(name string) {
	f.Guards.Guards = slices.DeleteFunc(f.Guards.Guards, func(g service.Guard) bool { return g.Service != name })
	f.Guards.Outages = slices.DeleteFunc(f.Guards.Outages, func(o service.Outage) bool { return o.Service != name })
}

// Style has the functions with which a view formats commands and times. The times are Unix milliseconds.
type Style struct {
	Command      func(command, flags string, operands ...string) string
	Minute, Hour func(int64) string
}

func (s Style) spell(c remedy.Command) string { return s.Command(c.Command, c.Flags, c.Operands...) }

// Report is the verdict that every view shows.
type Report struct {
	Findings List
	Services map[string]Verdict
	// Judge also works for a service that the facts lack, so that a list can be printed while it arrives.
	Judge func(Service) Verdict `json:"-"`
}

// assessment collects the findings of one report.
type assessment struct {
	Facts
	Style
	found    List
	activity map[string]activity // by service
}

func (a *assessment) add(f Finding) { a.found = append(a.found, f) }

// Assess judges the facts.
func Assess(facts Facts, style Style) Report {
	a := assessment{Facts: facts, Style: style, found: List{}, activity: activities(facts)}
	a.checkNodes()
	a.checkProvider()
	a.checkFiles()
	a.checkFleet()
	a.checkServices()
	a.checkRefusals()
	a.checkLeases()
	a.checkOutages()
	a.checkTokens()
	a.checkTrusts()
	a.checkRoleMappings()
	a.checkBudgets()
	a.checkPeople()
	a.checkUnread()
	slices.SortStableFunc(a.found, func(x, y Finding) int { return x.Severity.Compare(y.Severity) })
	report := Report{a.found, map[string]Verdict{}, a.judge()}
	for _, s := range a.Services {
		report.Services[s.name] = report.Judge(s)
	}
	return report
}

func (a *assessment) checkUnread() {
	byCause := map[string][]Part{}
	for part, why := range a.Unread {
		byCause[why] = append(byCause[why], part)
	}
	for _, why := range slices.Sorted(maps.Keys(byCause)) {
		a.add(Finding{Severity: Warning, Title: "findings may be missing", Cause: "the " + SomeOf(byCause[why]) + " were not checked: " + why})
	}
	if a.Forbidden != nil {
		parts := SomeOf(a.Forbidden)
		if a.Fleet.OwnOnly {
			parts += ", and the records of other teams"
		}
		a.add(Finding{Severity: Notice, Title: "your view is limited", Cause: "these were not checked, because you may not see them: " + parts})
	}
}

// until returns the time that is left before a time in Unix milliseconds.
func (a *assessment) until(millis int64) time.Duration {
	return time.UnixMilli(millis).Sub(a.Now).Round(time.Second)
}
