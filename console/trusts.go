package console

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"jeton/security"
	"jeton/security/account"
	"jeton/security/trust"
)

// trustTable is a list of trusts.
type trustTable struct {
	Rows   []trust.Info
	Filter security.TrustFilter
	pager
}

func (c *console) trustTable(r *request, p pager, f security.TrustFilter) (trustTable, error) {
	t := trustTable{Filter: f, pager: p}
	if !r.may(account.ActionGetTrusts) {
		return t, nil
	}
	found, err := c.Security.Trusts(r.Context(), r.who, f)
	found = slices.DeleteFunc(found, func(i trust.Info) bool {
		return p.Text != "" && !strings.Contains(i.Account+"/"+i.Name+"\n"+formatClaims(i.Claims), p.Text)
	})
	t.Rows = pageOf(&t.pager, found, orders[trust.Info]{
		"issuer":  by(func(i trust.Info) string { return i.Issuer }),
		"used":    by(func(i trust.Info) int64 { return i.LastUsed }),
		"created": by(func(i trust.Info) int64 { return i.Created }),
	})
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
	table, err := c.trustTable(r, pagerOf(r, "trusts", "account"), security.TrustFilter{Account: r.FormValue("account"), UnusedFor: unusedFor(r)})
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
		found, err := c.Security.SearchServiceAccounts(r.Context(), r.who, security.NameSearch{Limit: maxOfferedAccounts, BuiltInApart: true})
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
	Trust   trust.Info
	Account security.ServiceAccount
	Issuers []issuerRow
}

// Values returns the fields of the trust's form.
func (p trustPage) Values() url.Values {
	t := p.Trust
	return url.Values{
		"issuer": {t.Issuer}, "claims": {formatClaims(t.Claims)}, "description": lineOf(t.Description),
		"single_use": tick(t.SingleUse), "limit": tick(t.Roles != nil), "roles": t.Roles,
	}
}

// Version identifies the trust's settings as they are shown.
func (p trustPage) Version() string { return version(p.Trust.Trust) }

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
		p.Issuers, err = c.issuerRows(r, security.IssuerFilter{})
	}
	return p, cmp.Or(err, c.loadRoles(r))
}

func (c *console) newTrust(r *request) (view, error) {
	p, err := c.trustPage(r)
	return view{"new-trust", "New trust", p}, err
}

// trustOf returns the trust that a request names.
func (c *console) trustOf(r *request) (trust.Info, error) {
	f := security.TrustFilter{Account: r.FormValue("account"), Name: r.FormValue("trust")}
	if f.Account != "" && f.Name != "" && r.who.MayOn(account.ActionGetTrusts, f.Account) {
		if found, err := c.Security.Trusts(r.Context(), r.who, f); err != nil || len(found) > 0 {
			return append(found, trust.Info{})[0], err
		}
	}
	return trust.Info{}, absent("trust", f.Account+"/"+f.Name)
}

func (c *console) trust(r *request) (view, error) {
	t, err := c.trustOf(r)
	if err != nil {
		return view{}, err
	}
	p, err := c.trustPage(r)
	p.Trust = t
	return view{"trust", t.Account + "/" + t.Name, p}, err
}

func trustLink(principal, name string) string {
	return root + "trust?" + url.Values{"account": {principal}, "trust": {name}}.Encode()
}

// formatClaims writes a line NAME=VALUE for each claim.
func formatClaims(claims map[string]string) string {
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(claims)) {
		lines = append(lines, name+"="+claims[name])
	}
	return strings.Join(lines, "\n")
}

// parseClaims reads what formatClaims writes. A name ends at the first =, unless the line is that of
// a stored claim.
func parseClaims(text string, stored map[string]string) (map[string]string, error) {
	claims := map[string]string{}
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		name, value, ok := strings.Cut(line, "=")
		for storedName, storedValue := range stored {
			if line == storedName+"="+storedValue {
				name, value = storedName, storedValue
			}
		}
		name = strings.TrimSpace(name)
		if _, twice := claims[name]; twice {
			return nil, invalid("the claim [" + name + "] has two lines. Nothing was changed. To allow either value, create two trusts")
		}
		if !ok {
			return nil, invalid("each line of the claims must have the form NAME=VALUE, such as ref=refs/heads/main. Nothing was changed")
		}
		claims[name] = strings.TrimSpace(value)
	}
	return claims, nil
}

// saveTrust saves the form over the stored settings. The trust's page shows its warnings.
func (c *console) saveTrust(ctx context.Context, r *request, stored trust.Trust, result string) (done, error) {
	principal, name := r.PostForm.Get("account"), r.text("trust")
	namespace, service, _ := strings.Cut(principal, "/")
	claims, err := parseClaims(r.text("claims"), stored.Claims)
	if err = cmp.Or(r.refuseTokens("trust", "claims", "description", "roles"), err); err != nil {
		return done{}, err
	}
	_, _, err = c.Security.PutTrust(ctx, r.who, namespace, service, name, trust.Trust{
		Issuer: r.text("issuer"), Claims: claims, Roles: r.chosenLimit(), SingleUse: r.ticked("single_use"), Description: r.edited("description", stored.Description),
	})
	return done{next: trustLink(principal, name), notice: "Trust " + principal + "/" + name + " was " + result + "."}, err
}

func (c *console) createTrust(r *request) (done, error) {
	d, err := c.saveTrust(security.IfAbsent(r.Context()), r, trust.Trust{}, "created")
	if errors.Is(err, security.ErrPreconditionFailed) {
		err = exists("trust", r.text("account")+"/"+r.text("trust"))
	}
	return d, err
}

func (c *console) changeTrust(r *request) (done, error) {
	ctx, err := c.Security.IfUnchanged(r.Context(), security.TrustRecord, r.FormValue("account")+"/"+r.FormValue("trust"))
	if err != nil {
		return done{}, err
	}
	t, err := c.trustOf(r)
	if err = cmp.Or(err, r.checkShown("the trust", version(t.Trust))); err != nil {
		return done{}, err
	}
	return c.saveTrust(ctx, r, t.Trust, "saved")
}

func (c *console) askDeleteTrust(r *request) (question, error) {
	t, err := c.trustOf(r)
	return question{
		Text:   "Delete trust " + t.Account + "/" + t.Name + "?",
		Detail: "JWTs stop passing through it at once, at every node, and so do the access tokens obtained through it. This cannot be undone.",
		Button: "Delete trust", Cancel: trustLink(t.Account, t.Name), Form: url.Values{"account": {t.Account}, "trust": {t.Name}},
	}, err
}

func (c *console) deleteTrust(r *request) (done, error) {
	principal, name := r.PostForm.Get("account"), r.PostForm.Get("trust")
	namespace, service, _ := strings.Cut(principal, "/")
	found, err := c.Security.DeleteTrust(r.Context(), r.who, namespace, service, name)
	if err == nil && !found {
		err = absent("trust", principal+"/"+name)
	}
	return done{next: accountLink(principal), notice: "Trust " + principal + "/" + name + " was deleted. No node accepts what it admitted."}, err
}
