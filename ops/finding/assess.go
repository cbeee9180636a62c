package finding

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"jeton/internal/codes"
	"jeton/model/remedy"
	"jeton/model/service"
	"jeton/model/trust"
	"jeton/protect/fleet"
)

// Facts is what one user can see of a cluster. A part stays zero if the user may not see it, or the view does not need it.
// Its JSON is in the response of GET /_jeton/facts.
type Facts struct {
	Now    time.Time `json:"-"`
	Status string    `json:"status"` // the cluster's health
	Nodes  []Node    `json:"-"`      // the response has the members
	// Problems are those of the nodes, their files, and the budgets.
	Problems []codes.Problem `json:"problems,omitempty"`

	Services []Service       `json:"services,omitempty"`
	Calls    service.Summary `json:"calls,omitzero"`
	Guards   service.Guards  `json:"guards,omitzero"`
	Fleet    fleet.List      `json:"fleet,omitzero"`

	Tokens        Tokens             `json:"tokens,omitzero"`
	Issuers       []trust.IssuerInfo `json:"issuers,omitempty"`
	UnusedTrusts  int                `json:"unused_trusts,omitempty"`
	ExposedTrusts []string           `json:"exposed_trusts,omitempty"`
	RoleMappings  RoleMappings       `json:"role_mappings,omitzero"`
	// SharedNames has the file tokens that have the name of a replicated token.
	SharedNames Sample[SharedName] `json:"shared_token_names,omitzero"`
	// UnenforcedBudget is the size of the budgets if they only warn.
	UnenforcedBudget int64 `json:"unenforced_budget_in_bytes,omitempty"`
	// DisabledEarlier has the people who were disabled under a different provider.
	DisabledEarlier []string `json:"disabled_at_earlier_provider,omitempty"`

	// Unread says why parts could not be read.
	Unread map[Part]string `json:"unread,omitempty"`
	// Forbidden has the parts that the user may not see.
	Forbidden []Part `json:"forbidden,omitempty"`
}

// Leaderless reports whether the cluster has no leader. A request for records then waits until it times out.
func (f *Facts) Leaderless() bool { return f.Status == "red" }

// Has reports whether nothing has kept a part of the records from being read.
func (f *Facts) Has(part Part) bool {
	return !f.Leaderless() && f.Unread[part] == "" && !slices.Contains(f.Forbidden, part)
}

// Part identifies some of the facts.
type Part string

// The parts.
const (
	OfNodes        Part = "nodes"
	OfFiles        Part = "files"
	OfServices     Part = "services"
	OfTokens       Part = "tokens"
	OfTrusts       Part = "trusts"
	OfRoleMappings Part = "role_mappings"
	OfBudgets      Part = "budgets"
	OfPeople       Part = "people"
)

// listParts names parts in a message.
func listParts(parts []Part) string {
	longer := map[Part]string{OfFiles: "nodes' files", OfServices: "services and guards", OfTrusts: "issuers and trusts", OfRoleMappings: "role mappings", OfPeople: "disabled people"}
	var names []string
	for _, part := range parts {
		names = append(names, cmp.Or(longer[part], string(part)))
	}
	return SomeOf(names)
}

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
	f.Fleet.Unreached = slices.DeleteFunc(f.Fleet.Unreached, func(u fleet.Unreached) bool { return u.Service != name })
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
	ofNode   map[string]int      // the index of the finding about a node's state; * stands for removed nodes
}

func (a *assessment) add(f Finding) { a.found = append(a.found, f) }

// Assess judges the facts.
func Assess(facts Facts, style Style) Report {
	a := assessment{Facts: facts, Style: style, found: List{}, activity: activities(facts), ofNode: map[string]int{}}
	a.checkProblems()
	a.checkNodes()
	a.checkProvider()
	a.checkFleet()
	a.checkServices()
	a.checkUnreached()
	a.checkRefusals()
	a.checkLeases()
	a.checkOutages()
	a.checkTokens()
	a.checkSharedNames()
	a.checkLeftovers()
	a.checkTrusts()
	a.checkRoleMappings()
	a.checkBudgets()
	a.checkPeople()
	a.checkUnread()
	slices.SortStableFunc(a.found, func(x, y Finding) int { return x.Severity.Compare(y.Severity) })
	report := Report{a.found, map[string]Verdict{}, a.judge()}
	for _, s := range a.Services {
		report.Services[s.Name] = report.Judge(s)
	}
	return report
}

func (a *assessment) checkUnread() {
	byCause := map[string][]Part{}
	for part, why := range a.Unread {
		byCause[why] = append(byCause[why], part)
	}
	for _, why := range slices.Sorted(maps.Keys(byCause)) {
		a.add(Finding{Code: "unread", Severity: Warning, Title: "findings may be missing", Cause: "the " + listParts(byCause[why]) + " were not checked: " + why})
	}
	if a.Forbidden != nil {
		parts := listParts(a.Forbidden)
		if a.Fleet.OwnOnly {
			parts += ", and the records of other teams"
		}
		a.add(Finding{Code: "view_limited", Severity: Notice, Title: "your view is limited", Cause: "these were not checked, because you may not see them: " + parts})
	}
}

// until returns the time that is left before a time in Unix milliseconds.
func (a *assessment) until(millis int64) time.Duration {
	return time.UnixMilli(millis).Sub(a.Now).Round(time.Second)
}
