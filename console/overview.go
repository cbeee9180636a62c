package console

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"sync"

	"jeton/admin"
	"jeton/internal/finding"
	"jeton/internal/resource"
	"jeton/security"
	"jeton/security/account"
)

// overviewData is the data of the page overview. Nodes is nil if the caller may not see them.
type overviewData struct {
	Health      admin.Health
	Nodes       []admin.Node
	Services    serviceTable // the busiest ones
	Findings    finding.List
	Limited     bool // the caller may not see all findings
	Rates       *rates
	Totals      []total
	Delegations []account.Delegation
	Budgets     budgetTable

	facts finding.Facts
}

// total is the length of a list.
type total struct {
	Title, Page string
	Count       int
}

func (c *console) overview(r *request) (view, error) {
	var data overviewData
	if r.may(account.ActionNodesInfo) && r.may(account.ActionHealth) {
		// At the same time, so that the members are asked once.
		var asking sync.WaitGroup
		var healthErr error
		asking.Go(func() { data.Health, healthErr = c.Admin.Health(r.Context(), r.who) })
		info, err := c.Admin.Nodes(r.Context(), r.who)
		asking.Wait()
		if err = errors.Join(err, healthErr); err != nil {
			return view{}, err
		}
		data.Nodes = info.Nodes
		data.facts.Cluster = clusterFacts(data.Health, info)
	} else {
		data.facts.Forbidden = []finding.Part{finding.OfNodes}
	}
	if r.may(account.ActionMetrics) {
		data.Rates = c.Rates.last(c.Now())
	}
	c.addParts(r, &data)
	report := c.assess(data.facts)
	data.Findings, data.Limited = report.Findings, data.facts.Forbidden != nil
	setVerdicts(data.Services.Rows, report)
	return view{"overview", "Overview", data}, nil
}

// addParts reads no further part after a failure, because each part might wait as long, and the nodes matter more.
func (c *console) addParts(r *request, data *overviewData) {
	var failure string
	for _, part := range []struct {
		name   finding.Part
		action string
		add    func(*request, *overviewData) error
	}{
		{finding.OfFiles, account.ActionNodesInfo, c.aboutFiles},
		{finding.OfServices, resource.Services.Actions().Get, c.aboutServices},
		{finding.OfBudgets, account.ActionGetServiceAccounts, c.aboutAccounts},
		{finding.OfBudgets, account.ActionGetServiceAccounts, c.aboutBudgets},
		{finding.OfTokens, account.ActionAllCredentials, c.aboutTokens},
		{finding.OfTrusts, account.ActionGetIssuers, c.aboutIssuers},
		{finding.OfTrusts, account.ActionGetTrusts, c.aboutTrusts},
		{finding.OfRoleMappings, account.ActionGetRoleMappings, c.aboutRoleMappings},
		{finding.OfPeople, account.ActionGetUser, c.aboutPeople},
	} {
		switch {
		case data.facts.Cluster.Leaderless() && part.name != finding.OfFiles && part.name != finding.OfServices:
		case !r.may(part.action):
			data.facts.Forbidden = append(data.facts.Forbidden, part.name)
		case failure != "":
			data.facts.Failed(part.name, failure)
		default:
			if err := part.add(r, data); err != nil {
				_, text := c.explain(r.Context(), err)
				failure = strings.TrimSuffix(text, ".")
				data.facts.Failed(part.name, failure)
			}
		}
	}
}

func clusterFacts(health admin.Health, info admin.NodesInfo) finding.Cluster {
	facts := finding.Cluster{Status: health.Status, Reason: health.Reason, Warnings: info.Warnings}
	for _, n := range info.Nodes {
		facts.Nodes = append(facts.Nodes, finding.Node{
			Name: n.Name, State: string(n.State), Answers: n.Answers, CertificateExpires: n.CertificateExpires, AuditEnabled: n.AuditEnabled, Provider: n.Provider,
		})
	}
	return facts
}

func (c *console) aboutServices(r *request, data *overviewData) (err error) {
	if data.facts.Cluster.Leaderless() {
		data.facts.Guards, err = c.Security.ListGuards(r.Context(), r.who)
		return err
	}
	rows, err := c.serviceRows(r, &data.facts)
	if err != nil {
		return err
	}
	data.Totals = append(data.Totals, total{"Services", "services", len(rows)})
	if guards := len(data.facts.Guards.Guards); guards > 0 {
		data.Totals = append(data.Totals, total{"Guards", "fleet", guards})
	}
	rows = slices.DeleteFunc(rows, func(s serviceRow) bool { return s.Allowed+s.Refused == 0 })
	slices.SortStableFunc(rows, func(a, b serviceRow) int { return cmp.Compare(b.Allowed+b.Refused, a.Allowed+a.Refused) })
	data.Services = serviceTable{Rows: rows[:min(len(rows), 5)], Coverage: data.facts.Calls.Coverage}
	return nil
}

func (c *console) aboutAccounts(r *request, data *overviewData) error {
	found, err := c.Security.SearchServiceAccounts(r.Context(), r.who, security.NameSearch{BuiltInApart: true})
	if err != nil {
		return err
	}
	data.Totals = append(data.Totals, total{"Service accounts", "accounts", found.Total})
	data.Delegations, err = c.delegations(r)
	return err
}

func (c *console) aboutTokens(r *request, data *overviewData) (err error) {
	search := func(q security.TokenSearch) (sample finding.Sample) {
		if err != nil {
			return sample
		}
		var found security.TokenPage
		found, err = c.Security.SearchTokens(r.Context(), r.who, q)
		for _, t := range found.Tokens {
			sample.First = append(sample.First, finding.Token{
				Account: t.Account, Name: t.Name, Expires: t.Expires, PreviousLastUsed: t.PreviousLastUsed, PreviousUntil: t.PreviousUntil,
				Renewable: t.Renewable, Enrolled: t.Enrollment.At != 0, AwaitsEnrollment: t.Enrollment.Awaited, SecondHolder: finding.SecondHolder(t.SecondHolder),
			})
		}
		sample.Total = found.Total
		return sample
	}
	if all := search(security.TokenSearch{}); err == nil {
		data.Totals = append(data.Totals, total{"Tokens", "tokens", all.Total})
	}
	data.facts.Tokens = finding.Tokens{
		ExpiredInUse:  search(security.TokenSearch{ExpiredInUse: true, Limit: finding.SampleSize}),
		TwoHolders:    search(security.TokenSearch{SecondHolder: true, Actionable: true, Limit: finding.SampleSize}),
		PreviousInUse: search(security.TokenSearch{OldValueInUse: true, Actionable: true, Limit: finding.SampleSize}),
		ExpiringSoon:  search(security.TokenSearch{ExpiresWithin: finding.Soon}).Total,
		Unused:        search(security.TokenSearch{UnusedFor: finding.UnusedFor}).Total,
		Imported:      search(security.TokenSearch{Imported: true, Actionable: true}).Total,
	}
	return err
}

func (c *console) aboutIssuers(r *request, data *overviewData) error {
	issuers, err := c.Security.Issuers(r.Context(), r.who, security.IssuerFilter{})
	if err != nil {
		return err
	}
	data.facts.Issuers = issuers
	trusts := 0
	for _, i := range issuers {
		trusts += i.Trusts
	}
	if r.may(account.ActionGetTrusts) {
		data.Totals = append(data.Totals, total{"Trusts", "trusts", trusts})
	}
	data.Totals = append(data.Totals, total{"Issuers", "issuers", len(issuers)})
	return nil
}

func (c *console) aboutTrusts(r *request, data *overviewData) error {
	unused, err := c.Security.Trusts(r.Context(), r.who, security.TrustFilter{UnusedFor: finding.UnusedFor})
	data.facts.UnusedTrusts = len(unused)
	return err
}

func (c *console) aboutPeople(r *request, data *overviewData) error {
	people, err := c.Security.DisabledAtEarlierProvider(r.Context(), r.who)
	for _, p := range people {
		data.facts.DisabledEarlier = append(data.facts.DisabledEarlier, p.Username)
	}
	return err
}
