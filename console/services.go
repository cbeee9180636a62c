package console

import (
	"cmp"
	"iter"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"jeton/internal/codes"
	"jeton/model/person"
	"jeton/model/resource"
	"jeton/model/service"
	"jeton/ops/finding"
)

var serviceEditor = &editor{
	Kind: resource.Services, placed: []string{"allow"}, usual: []string{"url", "tls", "mode", "description"},
	deleting: "Every gateway refuses its requests at once.",
}

// serviceRow is a service in a list.
type serviceRow struct {
	service.Traffic
	Description string
	Rules       int
	Unprotected bool
	Outage      string
	Verdict     finding.Verdict
}

// serviceRows returns the services in the order of their names.
func serviceRows(facts finding.Facts, report finding.Report) (rows []serviceRow) {
	traffic := map[string]service.Traffic{}
	for _, t := range facts.Calls.Services {
		traffic[t.Service] = t
	}
	for _, s := range facts.Services {
		if t, exists := traffic[s.Name]; exists {
			rows = append(rows, serviceRow{t, s.Description, s.Rules, s.Observed || s.Public, s.Outage, report.Services[s.Name]})
		}
	}
	return rows
}

// serviceTable is a page of the list of services.
type serviceTable struct {
	Rows     []serviceRow
	Coverage service.Coverage
	Record   record
	Filters  []filter
	pager
}

func (c *console) services(r *request) (view, error) {
	g := c.gatherer(r)
	err := g.ReadServices(r.Context())
	facts, rows := g.Facts, serviceRows(g.Facts, c.assess(g.Facts))
	data, show := serviceTable{Coverage: facts.Calls.Coverage, Record: serviceEditor.blank(), pager: pagerOf(r, "services")}, r.FormValue("show")
	refusing := map[string]bool{}
	for _, refusal := range facts.Calls.Refusals {
		if c.Now().Sub(time.UnixMilli(refusal.LastSeen)) < codes.RefusalRecentTime {
			refusing[refusal.Service] = true
		}
	}
	rows = slices.DeleteFunc(rows, func(s serviceRow) bool {
		wouldRefuse := s.Mode == service.Observe && s.RefusesAccounts
		return !strings.Contains(s.Service, data.Text) || show == "observed" && !s.Unprotected ||
			show == "refusing" && !refusing[s.Service] && !wouldRefuse || show == "unasked" && s.Verdict.State != finding.Unasked
	})
	if r.FormValue("sort") == "" {
		data.column = "state"
	}
	data.Rows = pageOf(&data.pager, rows, orders[serviceRow]{
		"state":   func(a, b serviceRow) int { return a.Verdict.Severity.Compare(b.Verdict.Severity) },
		"allowed": by(func(s serviceRow) int64 { return s.Allowed }),
		"refused": by(func(s serviceRow) int64 { return s.Refused }),
		"used":    by(func(s serviceRow) int64 { return s.LastSeen }),
	})
	data.Filters = []filter{data.filter("", "All"), data.filter("observed", "Not protected"), data.filter("unasked", "No request seen"), data.filter("refusing", "With refused accounts")}
	return view{"services", "Services", data}, err
}

// servicePage is the data of a service's page.
type servicePage struct {
	Record   record
	Settings *service.Service
	Warnings []string
	Verdict  finding.Verdict
	Findings finding.List
	Coverage service.Coverage
	Unused   map[string]bool // rules
	Guards   service.Guards
	NodeURL  string

	ClusterCA bool // see Config

	Hour        lastHour
	Called      bool // in the time of Coverage
	Charts      []chart
	Callers     callerTable
	Refused     []service.Suggestion
	RefusedGaps []string // sentences about the calls that Refused lacks

	Explanation *service.Explanation

	now time.Time
}

// ListenFlags returns the flags with which the suggested guard accepts the service's callers.
func (p servicePage) ListenFlags() string {
	if u, err := url.Parse(p.Settings.URL); err == nil && p.Settings.TLS == service.AutoTLS {
		return "--listen 0.0.0.0:" + cmp.Or(u.Port(), "443") + " --tls auto"
	}
	return "--listen 8000"
}

// IsPerson reports whether a caller is an SSO user.
func (servicePage) IsPerson(caller string) bool { return person.IsPrincipal(caller) }

func (c *console) service(r *request) (view, error) {
	data, err := c.servicePage(r)
	return view{"service", data.Record.Name, data}, err
}

func (c *console) servicePage(r *request) (servicePage, error) {
	rec, err := serviceEditor.stored(c, r)
	if err != nil {
		return servicePage{}, err
	}
	awaitFacts := inBackground(func() (finding.Facts, error) {
		g := c.gatherer(r)
		g.Facts.Services = []finding.Service{finding.ServiceOf(rec.Name, *rec.Settings.(*service.Service))}
		err := g.ReadActivity(r.Context())
		return g.Facts, err
	})
	awaitHour := inBackground(func() (service.Hour, error) { return c.Protect.LastHour(r.Context(), r.who, rec.Name) })
	found, calls, err := c.Protect.CallersSeq(r.Context(), r.who, rec.Name)
	facts, factsErr := awaitFacts()
	hour, hourErr := awaitHour()
	if err = cmp.Or(err, factsErr, hourErr); err != nil {
		return servicePage{}, err
	}
	facts.KeepGuardsOf(rec.Name)
	facts.Calls.MissingNodes = slices.Concat(facts.Calls.MissingNodes, found.MissingNodes, hour.MissingNodes)
	report := c.assess(facts)
	data := servicePage{
		Record: rec, Settings: rec.Settings.(*service.Service), Coverage: found.Coverage, Unused: map[string]bool{}, now: c.Now(),
		ClusterCA: c.ClusterCA, NodeURL: c.URL, Guards: facts.Guards, Hour: lastHourOf(hour, rec.Created), Callers: callersPage(pagerOf(r, "service", "service"), calls),
	}
	data.Warnings = service.Warnings(*data.Settings)
	data.Verdict, data.Findings = report.Services[rec.Name], report.Findings.About(rec.Name)
	for _, rule := range found.UnusedRules {
		data.Unused[rule] = true
	}
	data.Charts, data.Called = chartsOf(calls, c.Now())
	data.markGaps(calls)
	data.suggestRules(calls)
	return data, nil
}

// markGaps makes each chart that may lack calls say so, because the list of callers may still have them.
func (p *servicePage) markGaps(calls iter.Seq[service.Calls]) {
	recent := map[string]int64{} // each row stands for at least one call
	for c := range calls {
		if p.Hour.Until-c.LastSeen < (service.HourMinutes-1)*time.Minute.Milliseconds() {
			recent[c.Outcome]++
		}
	}
	for i := range p.Charts {
		switch hour := &p.Hour.Charts[i]; {
		case p.Hour.MissingNodes != nil:
			hour.LacksNode = true
		case p.Hour.Crowded:
			hour.Gap = "the namespace has more busy services than a node follows by the minute"
		case p.Hour.Restarted:
			hour.Gap = "a node started at " + time.UnixMilli(p.Hour.Since).UTC().Format("15:04 UTC") + ", so any earlier calls there are missing"
		case hour.Total < recent[hour.Outcome]:
			hour.Gap = "the list of callers has calls that no node has counted by the minute"
		}
		p.Charts[i].LacksNode = p.Coverage.MissingNodes != nil
	}
}

// inBackground starts a request to all nodes, so that a page waits only once for a node that is down.
func inBackground[T any](ask func() (T, error)) (await func() (T, error)) {
	await = sync.OnceValues(ask)
	go func() { _, _ = await() }() // the page gets the result from its own call
	return await
}

func (c *console) explainRequest(r *request) (done, error) {
	data, err := c.servicePage(r)
	people, malformed := parseNames(r.text("people"))
	if err = cmp.Or(err, r.refuseTokens("account", "people"), inField("people", malformed)); err != nil {
		return done{}, err
	}
	question := service.Question{Account: r.text("account"), People: people, Method: strings.ToUpper(r.text("method")), Path: r.text("path")}
	e, err := c.Protect.ExplainService(r.Context(), r.who, data.Record.Name, question)
	data.Explanation = &e
	return done{view: view{"service", data.Record.Name, data}}, err
}

// Methods returns the methods that a request can be explained for.
func (p servicePage) Methods() []string {
	var inRules []string
	for _, rule := range p.Settings.Allow {
		inRules = append(inRules, rule.Methods...)
	}
	return methodsWith(inRules)
}
