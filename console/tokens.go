package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"jeton/model/resource"
	"jeton/model/token"
	"jeton/protect/fleet"
	"jeton/store/query"
	"jeton/store/records"
	"jeton/store/tokens"
)

// tokenTable is a list of tokens with its filters.
type tokenTable struct {
	Tokens            []tokens.TokenInfo
	Disabled, Deleted map[string]bool // accounts
	Account           string          // "": of all accounts
	UsesMissingFrom   []string        // nodes
	Filtered          bool
	Filters           []filter
	pager
}

type tokenFilter struct {
	name, title string
	search      tokens.TokenSearch
}

const day = 24 * time.Hour

var tokenFilters = []tokenFilter{
	{"", "All", tokens.TokenSearch{}},
	{"unused-30", "Unused 30 days", tokens.TokenSearch{UnusedFor: 30 * day}},
	{"unused-90", "Unused 90 days", tokens.TokenSearch{UnusedFor: 90 * day}},
	{"expiring-7", "Expiring in 7 days", tokens.TokenSearch{ExpiresWithin: 7 * day}},
	{"expiring-30", "Expiring in 30 days", tokens.TokenSearch{ExpiresWithin: 30 * day}},
	{"expired", "Expired in use", tokens.TokenSearch{ExpiredInUse: true}},
	{"previous", "Previous secret in use", tokens.TokenSearch{OldValueInUse: true}},
	{"holders", "Two holders", tokens.TokenSearch{SecondHolder: true}},
	{"imported", "Imported keys", tokens.TokenSearch{Imported: true}},
}

var tokenOrders = map[string]tokens.TokenOrder{
	"name": tokens.TokensByName, "used": tokens.TokensByLastUse, "expires": tokens.TokensByExpiry, "created": tokens.TokensByCreation,
}

func (c *console) tokens(r *request) (view, error) {
	data, err := c.tokenTable(r, "")
	return view{"tokens", "Tokens", data}, err
}

func (c *console) tokenTable(r *request, principal string) (tokenTable, error) {
	t := tokenTable{Account: principal, pager: pagerOf(r, "tokens")}
	if principal != "" {
		t.Path = root + "account"
		t.query.Set("account", principal)
	}
	var search tokens.TokenSearch
	for _, f := range tokenFilters {
		if f.name == r.FormValue("show") {
			search = f.search
		}
	}
	if t.column == "" && search.ExpiresWithin > 0 {
		t.column = "expires"
	}
	t.Filtered = t.Text != "" || search != tokens.TokenSearch{}
	search.Account, search.Text, search.Offset, search.Limit = principal, t.Text, t.from(), pageSize
	search.Order, search.Descending = tokenOrders[t.column], t.descending
	found, err := c.Store.Tokens.SearchTokens(r.Context(), r.who, search)
	t.Tokens, t.Total, t.Disabled, t.Deleted = found.Tokens, found.Total, found.Disabled, found.Deleted
	t.UsesMissingFrom = found.UsesMissingFrom
	for _, f := range tokenFilters {
		t.Filters = append(t.Filters, t.filter(f.name, f.title))
	}
	for i := 0; err == nil && i < len(t.Tokens); i++ {
		err = c.loadAccount(r, t.Tokens[i].Account)
	}
	return t, err
}

// newToken is the page on which the account of a new token is chosen.
func (c *console) newToken(r *request) (view, error) {
	data := struct {
		Rows []records.ServiceAccount
		pager
	}{pager: pagerOf(r, "new-token")}
	found, err := c.Store.Records.SearchServiceAccounts(r.Context(), r.who, query.NameSearch{Text: data.Text, Offset: data.from(), Limit: pageSize})
	data.Rows, data.Total = found.Items, found.Total
	return view{"new-token", "New token", data}, err
}

// lifetime is a choice of when a new secret expires.
type lifetime struct {
	Days, Title string
	Usual       bool
}

// lifetimes returns the choices that the cluster's limit leaves.
func lifetimes(longest time.Duration) (list []lifetime) {
	const usual = 90
	for _, days := range []int{7, 30, usual, 365} {
		if longest == 0 || time.Duration(days)*day < longest {
			list = append(list, lifetime{strconv.Itoa(days), "in " + count(days, "day"), days == usual})
		}
	}
	if longest == 0 {
		return append(list, lifetime{Title: "never"})
	}
	return append(list, lifetime{longestLifetime, "as late as the cluster allows, " + distance(time.Time{}, time.Time{}.Add(longest)), longest <= usual*day})
}

// longestLifetime is the choice of the cluster's limit, which need not be whole days.
const longestLifetime = "longest"

// chosenLifetime returns 0 if the form sets none.
func (c *console) chosenLifetime(r *request) (time.Duration, error) {
	if r.text("days") == longestLifetime {
		return c.Store.Tokens.MaxTokenLifetime(), nil
	}
	days, err := strconv.ParseUint(cmp.Or(r.text("days"), "0"), 10, 16)
	if err != nil {
		return 0, inField("days", invalid("choose when the token expires"))
	}
	return time.Duration(days) * day, nil
}

// enrollWithin returns 0 unless the form asks for an enrollment string.
func (r *request) enrollWithin() time.Duration {
	if r.ticked("enroll") {
		return fleet.EnrollmentValidity
	}
	return 0
}

// secret is the page that shows a new secret or an enrollment string, once.
type secret struct {
	tokens.CreatedToken
	Account, URL string
	TLS          bool
	Back         string
}

func (c *console) secret(t tokens.CreatedToken, principal string) secret {
	return secret{t, principal, c.URL, strings.HasPrefix(c.URL, "https:"), accountEditor.link(principal)}
}

// NodeURLs returns the addresses in the enrollment string.
func (s secret) NodeURLs() []string {
	e, _ := token.ParseEnrollment(s.Value) // this node has encoded the string
	return e.URLs
}

func (c *console) createToken(r *request) (done, error) {
	principal := r.PostForm.Get("account")
	namespace, service, _ := strings.Cut(principal, "/")
	lifetime, err := c.chosenLifetime(r)
	if err = cmp.Or(err, r.refuseTokens("roles")); err != nil {
		return done{}, err
	}
	created, err := c.Store.Tokens.CreateServiceToken(r.Context(), r.who, namespace, service, strings.TrimSpace(r.PostForm.Get("token")),
		tokens.TokenOptions{Expiration: lifetime, Roles: r.chosenLimit(), Renewable: r.text("renewable") == "true", EnrollWithin: r.enrollWithin()})
	if err == nil {
		r.pending += c.fileTokenWarning(r, []string{principal + "/" + created.Name})
	}
	return done{view: view{"secret", "New token", c.secret(created, principal)}}, err
}

// graces are the usual grace periods, in hours.
var graces = []resource.Option{
	{Value: "0", Title: "no time: revoke it now"},
	{Value: "1", Title: "1 hour"},
	{Value: "24", Title: "1 day"},
	{Value: "168", Title: "7 days"},
	{Value: "720", Title: "30 days"},
}

// rotation is the page that asks how long the present secret remains valid, and whether to renew the token.
func (c *console) rotation(r *request) (view, error) {
	t, err := c.tokenNamed(r, r.FormValue("account"), r.FormValue("token"))
	if err != nil {
		return view{}, err
	}
	longest := c.Store.Tokens.MaxTokenLifetime()
	return view{"rotation", "Rotate token", struct {
		tokens.TokenInfo
		Graces    []resource.Option
		Lifetimes []lifetime
		Shortened bool // by the cluster's limit, even without a renewal
	}{t, graces, lifetimes(longest), longest > 0 && (t.Expires == 0 || t.Expires > c.Now().Add(longest).UnixMilli())}}, nil
}

func (c *console) tokenNamed(r *request, principal, name string) (tokens.TokenInfo, error) {
	found, err := c.Store.Tokens.ListTokens(r.Context(), r.who, tokens.TokenFilter{Match: principal + "/" + name})
	if err != nil {
		return tokens.TokenInfo{}, err
	}
	for t := range found.Tokens {
		if t.Account == principal && t.Name == name { // a name with a star matches other tokens
			return t, nil
		}
	}
	return tokens.TokenInfo{}, absent("token", principal+"/"+name)
}

func (c *console) rotateToken(r *request) (done, error) {
	principal := r.PostForm.Get("account")
	namespace, service, _ := strings.Cut(principal, "/")
	hours, err := strconv.ParseUint(r.PostForm.Get("hours"), 10, 16)
	if err != nil {
		return done{}, inField("hours", invalid("choose how long the present secret stays valid"))
	}
	lifetime, err := c.chosenLifetime(r)
	if err != nil {
		return done{}, err
	}
	renewable := r.ticked("renewable") || r.ticked("enroll")
	rotated, err := c.Store.Tokens.RenewServiceToken(r.Context(), r.who, namespace, service, r.PostForm.Get("token"),
		tokens.Rotation{Grace: new(time.Duration(hours) * time.Hour), Expiration: lifetime, Renewable: &renewable, EnrollWithin: r.enrollWithin()})
	return done{view: view{"secret", "New secret", c.secret(rotated, principal)}}, err
}

// chosenTokens returns the selected tokens, NAMESPACE/SERVICE/NAME each.
func (r *request) chosenTokens() ([]string, error) {
	chosen := slices.Compact(slices.Sorted(slices.Values(r.PostForm["token"])))
	for _, path := range chosen {
		if parts := strings.Split(path, "/"); len(parts) != 3 || !token.ValidName(parts[2]) || hasToken(path) {
			return nil, invalid("[" + path + "] is not the name of a token. Nothing was changed. Select the tokens to revoke in the list")
		}
	}
	return chosen, nil
}

func (c *console) askRevokeTokens(r *request) (question, error) {
	chosen, err := r.chosenTokens()
	q := question{
		Text: "Revoke " + count(len(chosen), "token") + "?", Items: chosen, Button: "Revoke " + count(len(chosen), "token"), Cancel: r.back(),
		Detail: "When the next page appears, no node accepts them. This cannot be undone.",
		Form:   pick(r.PostForm, "token", "account", "show", "sort", "q"),
	}
	if slices.ContainsFunc(chosen, ofBuiltInAccount) {
		q.Detail += " A file token with the same name keeps working."
	}
	if len(chosen) == 0 {
		q.Text, q.Detail, q.Button = "No token was selected", "Select the tokens to revoke in the list.", ""
	}
	return q, err
}

// revokeTokens revokes the selected tokens, and reports how many of them existed.
func (c *console) revokeTokens(r *request) (done, error) {
	chosen, err := r.chosenTokens()
	if err != nil {
		return done{}, err
	}
	if len(chosen) == 0 {
		return done{}, invalid("no token was selected. Nothing was changed")
	}
	found, err := c.Store.Tokens.DeleteServiceTokens(r.Context(), r.who, chosen) // a page has fewer tokens than a batch
	if err != nil {
		return done{}, err
	}
	revoked := len(slices.DeleteFunc(found, func(existed bool) bool { return !existed }))
	notice := count(revoked, "token") + " revoked. No node accepts " + map[bool]string{true: "it", false: "them"}[revoked == 1] + "."
	if warning := c.fileTokenWarning(r, chosen); warning != "" {
		notice = count(revoked, "replicated token") + " revoked."
		r.pending += warning
	}
	switch {
	case revoked == 0:
		return done{}, absent("token", strings.Join(chosen, "] and no token ["))
	case revoked < len(chosen):
		notice += " " + count(len(chosen)-revoked, "other selected token") + " did not exist."
	}
	return done{next: r.back(), notice: notice}, nil
}

// back is the page that has the form.
func (r *request) back() string {
	query := pick(r.PostForm, "account", "show", "sort", "q")
	if query.Has("account") {
		return root + "account?" + query.Encode()
	}
	return root + "tokens?" + query.Encode()
}

// count returns "1 token" or "2 tokens".
func count(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
