package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"jeton/internal/safetext"
	"jeton/security"
	"jeton/security/token"
)

// tokenTable is a list of tokens with its filters.
type tokenTable struct {
	Tokens  []security.TokenInfo
	Account string // "": of all accounts
	Filter  string // the name of one of tokenFilters
	Filters []tokenFilter
	pager
}

type tokenFilter struct {
	Name, Title           string
	unused, expiresWithin time.Duration
}

const day = 24 * time.Hour

var tokenFilters = []tokenFilter{
	{Name: "", Title: "All"},
	{Name: "unused-30", Title: "Unused 30 days", unused: 30 * day},
	{Name: "unused-90", Title: "Unused 90 days", unused: 90 * day},
	{Name: "expiring-7", Title: "Expiring in 7 days", expiresWithin: 7 * day},
	{Name: "expiring-30", Title: "Expiring in 30 days", expiresWithin: 30 * day},
}

func (c *console) tokens(r *request) (view, error) {
	data, err := c.tokenTable(r, "")
	return view{"tokens", "Tokens", data}, err
}

func (c *console) tokenTable(r *request, principal string) (t tokenTable, err error) {
	t = tokenTable{Account: principal, Filters: tokenFilters, pager: pagerOf(r, "tokens")}
	if principal != "" {
		t.Path = root + "account"
		t.query.Set("account", principal)
	}
	search := security.TokenSearch{Account: principal, Text: t.Text, Offset: t.from(), Limit: pageSize}
	for _, f := range tokenFilters {
		if f.Name == r.FormValue("show") {
			t.Filter, search.UnusedFor, search.ExpiresWithin = f.Name, f.unused, f.expiresWithin
		}
	}
	found, err := c.Security.SearchTokens(r.Context(), r.who, search)
	t.Tokens, t.Total = found.Tokens, found.Total
	return t, err
}

// secret is the page that shows a new secret, once.
type secret struct {
	security.CreatedToken
	Account, URL string
	TLS          bool
	Back         string
}

func (c *console) secret(t security.CreatedToken, principal string) secret {
	return secret{t, principal, c.URL, strings.HasPrefix(c.URL, "https:"), accountLink(principal)}
}

func (c *console) createToken(r *request) (done, error) {
	principal := r.PostForm.Get("account")
	namespace, service, _ := strings.Cut(principal, "/")
	days, err := strconv.ParseUint(cmp.Or(r.PostForm.Get("days"), "0"), 10, 16) // 0: never
	if err != nil {
		return done{}, invalid("choose when the token expires")
	}
	created, err := c.Security.CreateServiceToken(r.Context(), r.who, namespace, service, strings.TrimSpace(r.PostForm.Get("token")),
		security.TokenOptions{Expiration: time.Duration(days) * day})
	return done{view: view{"secret", "New token", c.secret(created, principal)}}, err
}

// rotation is the page that asks how long the present secret remains valid.
func (c *console) rotation(r *request) (view, error) {
	principal, name := safetext.Redact(r.FormValue("account")), safetext.Redact(r.FormValue("token"))
	return view{"rotation", "Rotate token", struct{ Account, Token, Back string }{principal, name, accountLink(principal)}}, nil
}

func (c *console) rotateToken(r *request) (done, error) {
	principal := r.PostForm.Get("account")
	namespace, service, _ := strings.Cut(principal, "/")
	hours, err := strconv.ParseUint(r.PostForm.Get("hours"), 10, 16)
	if err != nil {
		return done{}, &security.ArgumentError{Reason: "choose how long the present secret stays valid"}
	}
	grace := time.Duration(hours) * time.Hour
	rotated, err := c.Security.RotateServiceToken(r.Context(), r.who, namespace, service, r.PostForm.Get("token"), &grace)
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
		Form:   pick(r.PostForm, "token", "account", "show", "q"),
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
	revoked := 0
	for _, path := range chosen {
		parts := strings.Split(path, "/")
		found, err := c.Security.DeleteServiceToken(r.Context(), r.who, parts[0], parts[1], parts[2])
		switch {
		case err != nil && len(chosen) > 1:
			return done{}, &interrupted{
				fmt.Sprintf("Revoked %d of %d tokens, then stopped at %s.", revoked, len(chosen), path), err,
				"Tokens that are still listed may be valid: revoke them again.",
			}
		case err != nil:
			return done{}, err
		case found:
			revoked++
		}
	}
	notice := count(revoked, "token") + " revoked. No node accepts " + map[bool]string{true: "it", false: "them"}[revoked == 1] + "."
	switch {
	case len(chosen) == 0:
		return done{}, invalid("no token was selected. Nothing was changed")
	case revoked == 0:
		return done{}, absent("token", strings.Join(chosen, "] and no token ["))
	case revoked < len(chosen):
		notice += " " + count(len(chosen)-revoked, "other selected token") + " did not exist."
	}
	return done{next: r.back(), notice: notice}, nil
}

// back is the page that has the form.
func (r *request) back() string {
	query := pick(r.PostForm, "account", "show", "q")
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
