package console

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"time"

	"jeton/model/account"
	"jeton/model/resource"
	"jeton/model/trust"
	"jeton/store/query"
	"jeton/store/records"
	"jeton/store/trusts"
)

var trustEditor = &editor{
	Kind:     resource.Trusts,
	placed:   []string{"issuer", "claims", "description", "roles", "single_use"},
	deleting: "JWTs stop passing through it at once, at every node, and so do the access tokens obtained through it.",
	deleted:  "No node accepts what it admitted.",
}

// trustTable is a list of trusts.
type trustTable struct {
	Rows   []trust.Info
	Filter trusts.TrustFilter
	pager
}

func (c *console) trustTable(r *request, p pager, f trusts.TrustFilter) (trustTable, error) {
	t := trustTable{Filter: f, pager: p}
	if !r.may(account.ActionGetTrusts) {
		return t, nil
	}
	found, err := c.Store.Trusts.Trusts(r.Context(), r.who, f)
	found = slices.DeleteFunc(found, func(i trust.Info) bool {
		return p.Text != "" && !strings.Contains(i.Account+"/"+i.Name+"\n"+formatClaims(i.Claims), p.Text)
	})
	t.Rows = pageOf(&t.pager, found, orders[trust.Info]{
		"issuer":  by(func(i trust.Info) string { return i.Issuer }),
		"used":    by(func(i trust.Info) int64 { return i.LastUsed }),
		"created": by(func(i trust.Info) int64 { return i.Created }),
	})
	for i := 0; err == nil && i < len(t.Rows); i++ {
		err = c.loadAccount(r, t.Rows[i].Account)
	}
	return t, err
}

// unusedFor returns the time of the filter that unusedFilters offers; 0 if none was chosen.
func unusedFor(r *request) time.Duration {
	return map[string]time.Duration{"unused-30": 30 * day, "unused-90": 90 * day}[r.FormValue("show")]
}

func unusedFilters(p pager) []filter {
	return []filter{p.filter("", "All"), p.filter("unused-30", "Unused 30 days"), p.filter("unused-90", "Unused 90 days")}
}

// maxOfferedAccounts limits the list from which the account of a new trust is chosen.
const maxOfferedAccounts = 1000

func (c *console) trusts(r *request) (view, error) {
	table, err := c.trustTable(r, pagerOf(r, "trusts", "account"), trusts.TrustFilter{Account: r.FormValue("account"), UnusedFor: unusedFor(r)})
	if err != nil {
		return view{}, err
	}
	data := struct {
		trustTable
		New      bool // the form for a new trust is open
		Filters  []filter
		Accounts []string // that can get a new trust
	}{trustTable: table, New: r.Form.Has("new"), Filters: unusedFilters(table.pager)}
	if r.may(account.ActionPutTrust) {
		found, err := c.Store.Records.SearchServiceAccounts(r.Context(), r.who, query.NameSearch{Limit: maxOfferedAccounts, BuiltInApart: true})
		if err != nil {
			return view{}, err
		}
		for _, a := range found.Items {
			if c.permits(r, account.ActionPutTrust, a.Principal, nil) {
				data.Accounts = append(data.Accounts, a.Principal)
			}
		}
	}
	return view{"trusts", "Trusts", data}, nil
}

// trustPage is the data of the pages that show a trust or create one.
type trustPage struct {
	Record  record
	Trust   trust.Info
	Account records.ServiceAccount
	Issuers []issuerRow
}

// claimExamples has conditions that identify a workload on each platform.
var claimExamples = map[string]string{
	"":               "sub=build-42",
	trust.GitHub:     "repository_id=42\nref=refs/heads/main\nevent_name=push",
	trust.Forgejo:    "repository=OWNER/NAME\nref=refs/heads/main\nevent_name=push",
	trust.GitLab:     "project_id=42\nref_path=refs/heads/main\npipeline_source=push",
	trust.Kubernetes: "sub=system:serviceaccount:NAMESPACE:NAME",
	trust.SPIFFE:     "sub=spiffe://DOMAIN/PATH",
	trust.Google:     "sub=NUMBER",
}

// Example returns claims for a trust of the issuer.
func (i issuerRow) Example() string { return claimExamples[i.Platform()] }

func (c *console) trustPage(r *request) (p trustPage, err error) {
	if p.Account, err = c.accountOf(r); err == nil && r.may(account.ActionGetIssuers) {
		p.Issuers, err = c.issuerRows(r, trusts.IssuerFilter{})
	}
	return p, cmp.Or(err, c.loadRoles(r))
}

func (c *console) newTrust(r *request) (view, error) {
	p, err := c.trustPage(r)
	p.Record = trustEditor.blank()
	return view{"new-trust", "New trust", p}, err
}

func (c *console) trust(r *request) (view, error) {
	rec, err := trustEditor.stored(c, r)
	if err != nil {
		return view{}, err
	}
	found, err := c.Store.Trusts.Trusts(r.Context(), r.who, trusts.TrustFilter{Account: rec.Owner(), Name: path.Base(rec.Name)})
	if len(found) == 0 {
		return view{}, cmp.Or(err, absent("trust", rec.Name))
	}
	p, err := c.trustPage(r)
	p.Record, p.Trust = rec, found[0]
	return view{"trust", rec.Name, p}, cmp.Or(err, c.loadAccount(r, rec.Owner()))
}
