package console

import (
	"cmp"
	"errors"
	"slices"
	"sync"
	"time"

	"jeton/admin"
	"jeton/internal/resource"
	"jeton/internal/text/shell"
	"jeton/security"
	"jeton/security/account"
	"jeton/security/service"
	"jeton/security/trust"
)

// overviewData is the data of the page overview. Nodes is nil if the caller may not see them.
type overviewData struct {
	Health      admin.Health
	Nodes       []admin.Node
	Services    serviceTable // the busiest ones
	Attention   []attention
	FileNotes   []string
	Rates       *rates
	Totals      []total
	Delegations []account.Delegation
	Budgets     budgetTable

	explained []string // see fleet.List.Warned
}

// total is the length of a list.
type total struct {
	Title, Page string
	Count       int
}

// attention is something to look at, with the command or the page that helps.
type attention struct {
	Severity severity
	Text     string
	Command  string
	Link     string // below /_console/
	Button   string
}

// severity orders what needs attention. Its zero value is a warning.
type severity int

const (
	severityCritical severity = iota - 1 // something fails or is exposed now, or a countdown to that is running
	severityWarning                      // it needs a decision soon
	severityNotice                       // housekeeping
)

func (s severity) String() string {
	return map[severity]string{severityCritical: "critical", severityWarning: "warning", severityNotice: "notice"}[s]
}

func bySeverity(list []attention) []attention {
	slices.SortStableFunc(list, by(func(a attention) severity { return a.Severity }))
	return list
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
		data.Attention = aboutNodes(data.Health, info, c.Now())
	}
	if r.may(account.ActionMetrics) {
		data.Rates = c.Rates.last(c.Now())
	}
	for _, part := range []struct {
		what, action string
		add          func(*request, *overviewData) error
	}{
		{"files", account.ActionNodesInfo, c.aboutFiles},
		{"guards and proxies", resource.Services.Actions().Get, c.aboutFleet},
		{"services", resource.Services.Actions().Get, c.aboutServices},
		{"accounts", account.ActionGetServiceAccounts, c.aboutAccounts},
		{"budgets", account.ActionGetServiceAccounts, c.aboutBudgets},
		{"tokens", account.ActionAllCredentials, c.aboutTokens},
		{"issuers", account.ActionGetIssuers, c.aboutIssuers},
		{"trusts", account.ActionGetTrusts, c.aboutTrusts},
		{"role mappings", account.ActionGetRoleMappings, c.aboutRoleMappings},
	} {
		if !r.may(part.action) {
			continue
		}
		if err := part.add(r, &data); err != nil { // the nodes matter more
			_, text := c.explain(r.Context(), err)
			data.Attention = append(data.Attention, attention{Text: "The " + part.what + " were not checked. " + text})
			break
		}
	}
	data.Attention = bySeverity(data.Attention)
	return view{"overview", "Overview", data}, nil
}

func aboutNodes(health admin.Health, info admin.NodesInfo, now time.Time) (list []attention) {
	nodes := info.Nodes
	for _, n := range nodes {
		a := attention{Text: n.Problem}
		switch n.State {
		case admin.StateSilent:
			a = attention{Text: n.Unreachable + ". If it will not come back, remove it:", Command: shell.Command("jeton node remove", n.Name)}
		case admin.StateUncallable:
			a.Text = n.Name + " runs, but other nodes cannot connect to it at " + n.TransportAddress + ". Check its settings transport.publish_host and transport.port."
		case admin.StateUnwell:
			a.Text = n.Name + " answers, but the leader reports that it is unhealthy. Look at its log."
		}
		if slices.Contains([]admin.NodeState{admin.StateSilent, admin.StateUncallable, admin.StateUnwell}, n.State) {
			a.Severity = severityCritical
		}
		if a.Text != "" {
			list = append(list, a)
		}
		if expires := time.UnixMilli(n.CertificateExpires); n.CertificateExpires != 0 && expires.Sub(now) < soon {
			list = append(list, attention{Severity: severityCritical, Text: "The certificate of " + n.Name + " expires " + distance(now, expires) + ". Nodes renew their certificates themselves: its log says why it could not."})
		}
	}
	switch {
	case health.Status == "red" && len(list) == 0:
		list = append(list, attention{Severity: severityCritical, Text: sentence(errors.New(health.Reason))})
	case health.Status != "green" && len(list) == 0:
		list = append(list, attention{Text: sentence(errors.New(health.Reason))})
	case len(nodes) == 1:
		list = append(list, attention{Text: "The cluster has one node only, and stops with it. Two more make it survive the loss of one. This makes a token with which a node can join:", Command: "jeton node join-token"})
	}
	for _, warning := range info.Warnings {
		if !slices.ContainsFunc(nodes, func(n admin.Node) bool { return n.Unreachable == warning }) { // listed above
			list = append(list, attention{Text: warning})
		}
	}
	return list
}

func (c *console) aboutServices(r *request, data *overviewData) error {
	rows, coverage, guards, err := c.serviceRows(r)
	if err != nil {
		return err
	}
	observed, open, unasked, refusing := 0, 0, 0, 0
	for _, s := range rows {
		if s.Mode == service.Observe {
			observed++
		} else if s.Open {
			open++
		} else if s.Unasked {
			unasked++
		}
		if s.RefusesAccounts {
			refusing++
		}
	}
	data.review(severityWarning, observed, "service", "is only observed, so it is not protected", "are only observed, so they are not protected", "services?show=observed")
	data.review(severityWarning, open, "service", "has only public paths, so it is not protected", "have only public paths, so they are not protected", "services?show=observed")
	const unseen = " no guard and no known call, so perhaps nothing enforces "
	data.review(severityWarning, unasked, "service", "has"+unseen+"its rules", "have"+unseen+"their rules", "services?show=unasked")
	const refused = "called this week by an account without a rule for the call"
	data.review(severityWarning, refusing, "service", "was "+refused, "were "+refused, "services?show=refusing")
	data.Attention = append(data.Attention, aboutOutages(guards.Outages, data.explained, c.Now())...)
	data.Totals = append(data.Totals, total{"Services", "services", len(rows)})
	if len(guards.Guards) > 0 {
		data.Totals = append(data.Totals, total{"Guards", "fleet", len(guards.Guards)})
	}
	rows = slices.DeleteFunc(rows, func(s serviceRow) bool { return s.Allowed+s.Refused == 0 })
	slices.SortStableFunc(rows, func(a, b serviceRow) int { return cmp.Compare(b.Allowed+b.Refused, a.Allowed+a.Refused) })
	data.Services = serviceTable{Rows: rows[:min(len(rows), 5)], Coverage: coverage}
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

func (c *console) aboutTokens(r *request, data *overviewData) error {
	all, err := c.Security.SearchTokens(r.Context(), r.who, security.TokenSearch{})
	if err != nil {
		return err
	}
	data.Totals = append(data.Totals, total{"Tokens", "tokens", all.Total})
	for _, kind := range []struct {
		security.TokenSearch
		one, many, show string
		severity        severity
	}{
		{security.TokenSearch{ExpiredInUse: true}, "has expired while it was in use", "have expired while they were in use", "expired", severityCritical},
		{security.TokenSearch{SecondHolder: true}, "has two holders, so it was copied or stolen", "have two holders, so they were copied or stolen", "holders", severityCritical},
		{security.TokenSearch{OldValueInUse: true}, "is still used with its previous secret, which will expire", "are still used with their previous secrets, which will expire", "previous", severityWarning},
		{security.TokenSearch{ExpiresWithin: soon}, "expires within 7 days", "expire within 7 days", "expiring-7", severityWarning},
		{security.TokenSearch{UnusedFor: 90 * day}, "was not used for 90 days", "were not used for 90 days", "unused-90", severityNotice},
		{security.TokenSearch{Imported: true}, "still has an imported key", "still have imported keys", "imported", severityNotice},
	} {
		found, err := c.Security.SearchTokens(r.Context(), r.who, kind.TokenSearch)
		if err != nil {
			return err
		}
		data.review(kind.severity, found.Total, "token", kind.one, kind.many, "tokens?show="+kind.show)
	}
	return nil
}

func (c *console) aboutIssuers(r *request, data *overviewData) error {
	issuers, err := c.issuerRows(r, security.IssuerFilter{})
	if err != nil {
		return err
	}
	trusts := 0
	for _, i := range issuers {
		if trusts += i.Trusts; i.Health() != "on" && i.Keys.State != trust.Pending {
			a := attention{Text: "Issuer " + i.Name + ": " + i.Meaning(), Link: "issuer?issuer=" + i.Name, Button: "Review"}
			if i.Health() == "bad" {
				a.Severity = severityCritical
			}
			data.Attention = append(data.Attention, a)
		}
	}
	if r.may(account.ActionGetTrusts) {
		data.Totals = append(data.Totals, total{"Trusts", "trusts", trusts})
	}
	data.Totals = append(data.Totals, total{"Issuers", "issuers", len(issuers)})
	return nil
}

func (c *console) aboutTrusts(r *request, data *overviewData) error {
	unused, err := c.Security.Trusts(r.Context(), r.who, security.TrustFilter{UnusedFor: 90 * day})
	data.review(severityNotice, len(unused), "trust", "was not used for 90 days", "were not used for 90 days", "trusts?show=unused-90")
	return err
}

// review calls attention to n things, if there are any. one and many are the rest of the sentence.
func (d *overviewData) review(s severity, n int, thing, one, many, link string) {
	if n == 1 {
		many = one
	}
	if n > 0 {
		d.Attention = append(d.Attention, attention{Severity: s, Text: count(n, thing) + " " + many + ".", Link: link, Button: "Review"})
	}
}
