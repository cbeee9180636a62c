package console

import (
	"cmp"
	"slices"
	"strings"

	"jeton/model/resource"
	"jeton/model/trust"
	"jeton/store/trusts"
)

var issuerEditor = &editor{
	Kind:     resource.Issuers,
	placed:   []string{"preset", "url", "audience", "jwks_url", "jwks", "ca", "bearer_token_file", "allow_private_addresses"},
	deleting: "No trust uses it.",
	deleted:  "No node accepts its JWTs.",
}

// platforms has the names of the presets as people know them.
var platforms = map[string]string{
	trust.GitHub: "GitHub Actions", trust.GitLab: "GitLab CI", trust.Forgejo: "Forgejo Actions",
	trust.Kubernetes: "Kubernetes", trust.SPIFFE: "SPIFFE", trust.Google: "Google",
}

// issuerRow is an issuer with what its pages need.
type issuerRow struct{ trust.IssuerInfo }

// Health is the style of the keys' state.
func (i issuerRow) Health() string {
	switch i.Keys.State {
	case trust.Fresh, trust.Pasted:
		return "on"
	case trust.Pending, trust.Failing:
		return "warn"
	case trust.Stale, trust.Missing:
	}
	return "bad"
}

// Meaning says what the keys' state means for callers.
func (i issuerRow) Meaning() string {
	return map[trust.KeyState]string{
		trust.Pasted:  "The keys were pasted, and are never fetched.",
		trust.Pending: "The leader is fetching the keys. JWTs are refused until it has them.",
		trust.Fresh:   "The leader fetches the keys in the background.",
		trust.Failing: "The last fetch failed. The previous keys are still in use.",
		trust.Stale:   "No fetch has succeeded for too long, so its JWTs are refused.",
		trust.Missing: "There are no keys, so its JWTs are refused.",
	}[i.Keys.State]
}

func (c *console) issuerRows(r *request, f trusts.IssuerFilter) (rows []issuerRow, err error) {
	found, err := c.Store.Trusts.Issuers(r.Context(), r.who, f)
	for _, i := range found {
		rows = append(rows, issuerRow{i})
	}
	return rows, err
}

func (c *console) issuers(r *request) (view, error) {
	data := struct {
		Rows    []issuerRow
		Filters []filter
		Any     bool // no filter or text selects
		Record  record
		pager
	}{Record: issuerEditor.blank(), pager: pagerOf(r, "issuers")}
	f := trusts.IssuerFilter{UnusedFor: unusedFor(r)}
	rows, err := c.issuerRows(r, f)
	rows = slices.DeleteFunc(rows, func(i issuerRow) bool { return !strings.Contains(i.Name+" "+i.URL, data.Text) })
	data.Rows = pageOf(&data.pager, rows, orders[issuerRow]{
		"keys":   by(func(i issuerRow) int { return slices.Index([]string{"bad", "warn", "on"}, i.Health()) }),
		"trusts": by(func(i issuerRow) int { return i.Trusts }),
		"used":   by(func(i issuerRow) int64 { return i.LastUsed }),
	})
	data.Filters, data.Any = unusedFilters(data.pager), f.UnusedFor == 0 && data.Text == ""
	return view{"issuers", "Issuers", data}, err
}

func (c *console) issuer(r *request) (view, error) {
	rec, err := issuerEditor.stored(c, r)
	if err != nil {
		return view{}, err
	}
	found, err := c.issuerRows(r, trusts.IssuerFilter{Name: rec.Name})
	if len(found) == 0 {
		return view{}, cmp.Or(err, absent("issuer", rec.Name))
	}
	if found[0].InCluster() {
		rec.values.Del("private") // the preset gave that consent, and only for the API server
	}
	trusts, err := c.trustTable(r, pagerOf(r, "issuer", "issuer"), trusts.TrustFilter{Issuer: rec.Name})
	return view{"issuer", rec.Name, struct {
		Record record
		Issuer issuerRow
		Trusts trustTable
	}{rec, found[0], trusts}}, err
}

// createIssuer names an issuer after its preset, unless it has a name.
func (c *console) createIssuer(r *request) (done, error) {
	r.Form.Set("issuer", cmp.Or(r.text("issuer"), r.text("preset")))
	return issuerEditor.create(c, r)
}

func (c *console) refreshIssuer(r *request) (done, error) {
	name := r.PostForm.Get("issuer")
	return done{next: issuerEditor.link(name), notice: "The keys of " + name + " were fetched."}, c.Store.Trusts.RefreshIssuer(r.Context(), r.who, name)
}

// trustsOfIssuer returns the trusts that deleting the issuer would delete, as ACCOUNT/NAME.
func (c *console) trustsOfIssuer(r *request) (issuer string, names []string, err error) {
	i, err := issuerEditor.stored(c, r)
	if err != nil {
		return "", nil, err
	}
	trusts, err := c.Store.Trusts.Trusts(r.Context(), r.who, trusts.TrustFilter{Issuer: i.Name})
	for _, t := range trusts {
		names = append(names, t.Account+"/"+t.Name)
	}
	return i.Name, names, err
}

func (c *console) askDeleteIssuer(r *request) (question, error) {
	name, trusts, err := c.trustsOfIssuer(r)
	q := issuerEditor.question(name)
	q.Items, q.Form["shown"] = trusts, []string{version(trusts)}
	if len(trusts) > 0 {
		q.Detail = "Its trusts are deleted with it. Its JWTs, and the access tokens obtained with them, stop working at once, at every node. This cannot be undone."
		q.Button += " and " + count(len(trusts), "trust")
	}
	return q, err
}

func (c *console) deleteIssuer(r *request) (done, error) {
	_, trusts, err := c.trustsOfIssuer(r)
	if err = cmp.Or(err, r.checkShown("the issuer's trusts", version(trusts))); err != nil {
		return done{}, err
	}
	return issuerEditor.remove(c, r, len(trusts) > 0)
}
