package console

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"jeton/internal/resource"
	"jeton/internal/servicelint"
	"jeton/security/service"
)

var serviceEditor = &editor{Kind: resource.Services, deleting: "Every gateway refuses its requests at once."}

// serviceRow is a service in a list.
type serviceRow struct {
	service.Traffic
	Description string
	Rules       int
	Open        bool // all paths are public
	Outage      string
}

// serviceRows returns the services that the caller may see, in the order of their names.
func (c *console) serviceRows(r *request) (rows []serviceRow, _ service.Coverage, _ error) {
	count, records, err := c.Security.RecordsSeq(r.Context(), r.who, resource.Services, nil)
	if err != nil || count == 0 {
		return nil, service.Coverage{}, err
	}
	summary, err := c.Security.CallSummary(r.Context(), r.who)
	traffic := map[string]service.Traffic{}
	for _, t := range summary.Services {
		traffic[t.Service] = t
	}
	for rec := range records {
		if t, exists := traffic[rec.Name]; exists {
			settings := rec.Settings.(*service.Service)
			rows = append(rows, serviceRow{t, settings.Description, len(settings.Allow), servicelint.OpenPath(*settings) != "", settings.Outage})
		}
	}
	return rows, summary.Coverage, err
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
	rows, coverage, err := c.serviceRows(r)
	data, show := serviceTable{Coverage: coverage, Record: serviceEditor.blank(), pager: pagerOf(r, "services")}, r.FormValue("show")
	rows = slices.DeleteFunc(rows, func(s serviceRow) bool {
		return !strings.Contains(s.Service, data.Text) || show == "observed" && s.Mode != service.Observe && !s.Open || show == "refusing" && !s.RefusesAccounts
	})
	data.Rows = pageOf(&data.pager, rows, orders[serviceRow]{
		"allowed": by(func(s serviceRow) int64 { return s.Allowed }),
		"refused": by(func(s serviceRow) int64 { return s.Refused }),
		"used":    by(func(s serviceRow) int64 { return s.LastSeen }),
	})
	data.Filters = []filter{data.filter("", "All"), data.filter("observed", "Not protected"), data.filter("refusing", "With refused accounts")}
	return view{"services", "Services", data}, err
}

// servicePage is the data of a service's page.
type servicePage struct {
	Record   record
	Settings *service.Service
	Warnings []string
	Open     bool // all paths are public
	Coverage service.Coverage
	Unused   map[string]bool // rules
	Charts   []chart
	Refused  []refusedAccount
	Guards   service.Guards
	Rows     []service.Calls
	pager

	Question    form
	Explanation *service.Explanation
}

// Mode lets the page share a template with the rows of the list.
func (p servicePage) Mode() string { return p.Settings.Mode }

func (c *console) service(r *request) (view, error) {
	data, err := c.servicePage(r)
	return view{"service", data.Record.Name, data}, err
}

func (c *console) servicePage(r *request) (servicePage, error) {
	rec, err := serviceEditor.stored(c, r)
	if err != nil {
		return servicePage{}, err
	}
	awaitGuards := c.askForGuards(r)
	found, err := c.Security.Callers(r.Context(), r.who, rec.Name)
	guards, guardsErr := awaitGuards()
	guards.Guards = slices.DeleteFunc(guards.Guards, func(g service.Guard) bool { return g.Service != rec.Name })
	data := servicePage{
		Record: rec, Settings: rec.Settings.(*service.Service), Coverage: found.Coverage, Unused: map[string]bool{},
		Charts: chartsOf(found.Callers, c.Now()), Guards: guards, pager: pagerOf(r, "service", "service"),
	}
	data.Warnings, data.Open = servicelint.Warnings(*data.Settings), servicelint.OpenPath(*data.Settings) != ""
	for _, a := range aboutOutages(slices.DeleteFunc(slices.Clone(guards.Outages), func(o service.Outage) bool { return o.Service != rec.Name }), c.Now()) {
		data.Warnings = append(data.Warnings, strings.TrimSuffix(a.Text, "."))
	}
	for _, rule := range found.UnusedRules {
		data.Unused[rule] = true
	}
	// Accounts come first, so that strangers cannot push them off the page.
	isStranger := func(c service.Calls) int { return 1 - min(1, len(c.Account)) }
	slices.SortStableFunc(found.Callers, func(a, b service.Calls) int {
		return cmp.Or(isStranger(a)-isStranger(b), cmp.Compare(b.Count, a.Count))
	})
	data.Refused = refusedAccounts(service.Compile(*data.Settings), found.Callers)
	data.Rows = pageOf(&data.pager, found.Callers, nil)
	return data, cmp.Or(err, guardsErr)
}

// askForGuards lists the guards in the background, so that a page waits only once for a node that is down.
func (c *console) askForGuards(r *request) (await func() (service.Guards, error)) {
	await = sync.OnceValues(func() (service.Guards, error) { return c.Security.ListGuards(r.Context(), r.who) })
	go func() { _, _ = await() }() // the page gets the result from its own call
	return await
}

func (c *console) explainRequest(r *request) (done, error) {
	data, err := c.servicePage(r)
	if err = cmp.Or(err, r.refuseTokens("account")); err != nil {
		return done{}, err
	}
	question := service.Question{Account: r.text("account"), Method: strings.ToUpper(r.text("method")), Path: r.text("path")}
	e, err := c.Security.ExplainService(r.Context(), r.who, data.Record.Name, question)
	data.Question, data.Explanation = form{Again: true, values: r.PostForm}, &e
	return done{view: view{"service", data.Record.Name, data}}, err
}
