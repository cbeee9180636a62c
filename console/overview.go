package console

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"jeton/model/account"
	"jeton/ops"
	"jeton/ops/finding"
	"jeton/store/query"
)

// overviewData is the data of the page overview. Nodes is nil if the caller may not see them.
type overviewData struct {
	Health      ops.Health
	Nodes       []ops.Node
	Services    serviceTable // the busiest ones
	Findings    finding.List
	Limited     bool // the caller may not see all findings
	Rates       *rates
	Totals      []total
	Delegations []account.Delegation
	Budgets     budgetTable
}

// total is the length of a list.
type total struct {
	Title, Page string
	Count       int
}

// fileComparisonAge lets all open overviews, which refresh every few seconds, share one comparison.
const fileComparisonAge = 15 * time.Second

func (c *console) gatherer(r *request) *ops.Gatherer {
	return &ops.Gatherer{Auth: c.Auth, Store: c.Store, Protect: c.Protect, Ops: c.Ops, Who: r.who, FilesAge: fileComparisonAge, Scans: &c.scans}
}

func (c *console) overview(r *request) (view, error) {
	explain := func(err error) string {
		_, text := c.explain(r.Context(), err)
		return strings.TrimSuffix(text, ".")
	}
	g := c.gatherer(r)
	if !r.may(account.ActionNodesInfo) || !r.may(account.ActionHealth) {
		g.Facts.Forbidden = []finding.Part{finding.OfNodes}
	} else if err := g.ReadNodes(r.Context()); err != nil {
		return view{}, err
	}
	g.ReadRest(r.Context(), explain)
	data := overviewData{Health: g.Nodes.Health, Nodes: g.Nodes.Nodes, Limited: g.Facts.Forbidden != nil, Budgets: budgetTableOf(g.Budgets)}
	if r.may(account.ActionMetrics) {
		data.Rates = c.Rates.last(c.Now())
	}
	var accounts int
	if g.Facts.Has(finding.OfBudgets) { // the accounts take the same privilege
		found, err := c.Store.Records.SearchServiceAccounts(r.Context(), r.who, query.NameSearch{BuiltInApart: true})
		if accounts = found.Total; err == nil {
			data.Delegations, err = c.delegations(r)
		}
		if err != nil {
			g.Facts.Failed(finding.OfBudgets, explain(err))
		}
	}
	report := c.assess(g.Facts)
	data.Findings, data.Totals = report.Findings, totalsOf(g.Facts, accounts)
	rows := slices.DeleteFunc(serviceRows(g.Facts, report), func(s serviceRow) bool { return s.Allowed+s.Refused == 0 })
	slices.SortStableFunc(rows, func(a, b serviceRow) int { return cmp.Compare(b.Allowed+b.Refused, a.Allowed+a.Refused) })
	data.Services = serviceTable{Rows: rows[:min(len(rows), 5)], Coverage: g.Facts.Calls.Coverage}
	return view{"overview", "Overview", data}, nil
}

// totalsOf returns the lengths of the lists that were read.
func totalsOf(facts finding.Facts, accounts int) (totals []total) {
	add := func(part finding.Part, title, page string, count int) {
		if facts.Has(part) {
			totals = append(totals, total{title, page, count})
		}
	}
	trusts := 0
	for _, i := range facts.Issuers {
		trusts += i.Trusts
	}
	add(finding.OfServices, "Services", "services", len(facts.Services))
	if guards := len(facts.Guards.Guards); guards > 0 {
		add(finding.OfServices, "Guards", "fleet", guards)
	}
	add(finding.OfBudgets, "Service accounts", "accounts", accounts)
	add(finding.OfTokens, "Tokens", "tokens", facts.Tokens.Total)
	add(finding.OfTrusts, "Trusts", "trusts", trusts)
	if facts.Has(finding.OfTrusts) || len(facts.Issuers) > 0 { // a role may grant only the issuers
		totals = append(totals, total{"Issuers", "issuers", len(facts.Issuers)})
	}
	return totals
}
