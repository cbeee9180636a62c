package console

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"html/template"
	"net/url"
	"slices"
	"strings"

	"jeton/security"
	"jeton/security/trust"
)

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

// Values returns the fields of the issuer's form.
func (i issuerRow) Values() url.Values {
	return url.Values{
		"preset": {i.Preset}, "url": {i.URL}, "audience": {i.Audience}, "jwks_url": {i.JWKSURL}, "jwks": {string(i.JWKS)},
		"ca": {i.CA}, "bearer_token_file": {i.BearerTokenFile},
		"private": tick(i.AllowPrivate && !i.InCluster()), // the preset gave that consent, and only for the API server
	}
}

// Public returns a field with certificates or public keys. Parts of their base64 look like tokens,
// so they are not redacted. Anything else, such as a private key, is not sent back.
func (f form) Public(field string) template.HTML {
	text := strings.ReplaceAll(f.values.Get(field), "\r\n", "\n")
	isCA := strings.Contains(text, "-----BEGIN CERTIFICATE-----") && !strings.Contains(text, "PRIVATE KEY")
	if f.Again && !isCA && trust.CheckKeySet([]byte(text)) != nil {
		return ""
	}
	return escaped(text)
}

// Version identifies the issuer's settings as they are shown.
func (i issuerRow) Version() string { return version(i.Issuer) }

func (c *console) issuerRows(r *request, f security.IssuerFilter) (rows []issuerRow, err error) {
	found, err := c.Security.Issuers(r.Context(), r.who, f)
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
		pager
	}{pager: pagerOf(r, "issuers")}
	f := security.IssuerFilter{UnusedFor: unusedFor(r)}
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

// issuerOf returns the issuer that a request names.
func (c *console) issuerOf(r *request) (issuerRow, error) {
	name := r.FormValue("issuer")
	found, err := c.issuerRows(r, security.IssuerFilter{Name: name})
	if err == nil && (name == "" || len(found) == 0) {
		err = absent("issuer", name)
	}
	return append(found, issuerRow{})[0], err
}

func (c *console) issuer(r *request) (view, error) {
	i, err := c.issuerOf(r)
	if err != nil {
		return view{}, err
	}
	trusts, err := c.trustTable(r, pagerOf(r, "issuer", "issuer"), security.TrustFilter{Issuer: i.Name})
	return view{"issuer", i.Name, struct {
		Issuer issuerRow
		Trusts trustTable
	}{i, trusts}}, err
}

func issuerLink(name string) string { return root + "issuer?" + url.Values{"issuer": {name}}.Encode() }

// saveIssuer saves the form over the stored settings, and says what there is to warn about.
func (c *console) saveIssuer(ctx context.Context, r *request, name string, stored trust.Issuer, result string) (done, error) {
	if err := r.refuseTokens("issuer", "url", "audience", "jwks_url", "bearer_token_file"); err != nil {
		return done{}, err
	}
	i := trust.Issuer{
		Preset: r.text("preset"), URL: r.text("url"), Audience: r.text("audience"), JWKSURL: r.text("jwks_url"),
		CA: r.edited("ca", stored.CA), BearerTokenFile: r.text("bearer_token_file"), AllowPrivate: r.ticked("private"),
	}
	if keys := r.text("jwks"); keys != "" {
		i.JWKS = json.RawMessage(keys)
	}
	_, warnings, err := c.Security.PutIssuer(ctx, r.who, name, i)
	notice := "Issuer " + name + " was " + result + "."
	for _, warning := range warnings {
		notice += " Warning: " + warning + "."
	}
	return done{next: issuerLink(name), notice: notice}, err
}

func (c *console) createIssuer(r *request) (done, error) {
	name := cmp.Or(r.text("issuer"), r.text("preset"))
	d, err := c.saveIssuer(security.IfAbsent(r.Context()), r, name, trust.Issuer{}, "created")
	if errors.Is(err, security.ErrPreconditionFailed) {
		err = exists("issuer", name)
	}
	return d, err
}

func (c *console) changeIssuer(r *request) (done, error) {
	ctx, err := c.Security.IfUnchanged(r.Context(), security.IssuerRecord, r.FormValue("issuer"))
	if err != nil {
		return done{}, err
	}
	i, err := c.issuerOf(r)
	if err = cmp.Or(err, r.checkShown("the issuer", i.Version())); err != nil {
		return done{}, err
	}
	return c.saveIssuer(ctx, r, i.Name, i.Issuer, "saved")
}

func (c *console) refreshIssuer(r *request) (done, error) {
	name := r.PostForm.Get("issuer")
	return done{next: issuerLink(name), notice: "The leader was asked to fetch the keys of " + name + "."}, c.Security.RefreshIssuer(r.Context(), r.who, name)
}

// trustsOfIssuer returns the trusts that deleting the issuer would delete, as ACCOUNT/NAME.
func (c *console) trustsOfIssuer(r *request) (issuer string, names []string, err error) {
	i, err := c.issuerOf(r)
	if err != nil {
		return "", nil, err
	}
	trusts, err := c.Security.Trusts(r.Context(), r.who, security.TrustFilter{Issuer: i.Name})
	for _, t := range trusts {
		names = append(names, t.Account+"/"+t.Name)
	}
	return i.Name, names, err
}

func (c *console) askDeleteIssuer(r *request) (question, error) {
	name, trusts, err := c.trustsOfIssuer(r)
	q := question{
		Text: "Delete issuer " + name + "?", Detail: "No trust uses it. This cannot be undone.", Items: trusts,
		Button: "Delete issuer", Cancel: issuerLink(name), Form: url.Values{"issuer": {name}, "shown": {version(trusts)}},
	}
	if len(trusts) > 0 {
		q.Detail = "Its trusts are deleted with it. Its JWTs, and the access tokens obtained with them, stop working at once, at every node. This cannot be undone."
		q.Button += " and " + count(len(trusts), "trust")
	}
	return q, err
}

func (c *console) deleteIssuer(r *request) (done, error) {
	name, trusts, err := c.trustsOfIssuer(r)
	if err = cmp.Or(err, r.checkShown("the issuer's trusts", version(trusts))); err != nil {
		return done{}, err
	}
	found, err := c.Security.DeleteIssuer(r.Context(), r.who, name, len(trusts) > 0)
	if err == nil && !found {
		err = absent("issuer", name)
	}
	return done{next: root + "issuers", notice: "Issuer " + name + " was deleted. No node accepts its JWTs."}, err
}
