package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"jeton/internal/levenshtein"
)

// roleNames returns the roles that exist; for a delegate, those that it may grant.
func (c *client) roleNames(ctx context.Context) ([]string, error) {
	var answer struct{ Roles []string }
	err := c.do(ctx, request{method: http.MethodGet, path: "/_jeton/role"}, &answer)
	return answer.Roles, err
}

// warnMissingRoles names roles that do not exist. They may be created later.
func (p *program) warnMissingRoles(ctx context.Context, c *client, names []string) {
	if len(names) == 0 {
		return
	}
	known, unlisted := c.roleNames(ctx)
	for _, name := range names {
		if slices.Contains(known, name) {
			continue
		}
		if unlisted != nil { // a node of an earlier release has no such list
			if _, err := c.role(ctx, name); !isMissing(err) {
				continue
			}
		}
		if meant := nearest(name, known); meant != "" {
			p.notef("warning: role %s does not exist; did you mean %s?", name, meant)
		} else {
			p.notef("warning: %v", c.missing("role", name))
		}
	}
}

// similarRoles returns nearest for the cluster's roles, which it fetches when they are first needed.
func (c *client) similarRoles(ctx context.Context) func(missing string) string {
	known := sync.OnceValue(func() []string {
		names, _ := c.roleNames(ctx) // without them, there is only no suggestion
		return names
	})
	meant := map[string]string{}
	return func(missing string) string {
		if _, done := meant[missing]; !done {
			meant[missing] = nearest(missing, known())
		}
		return meant[missing]
	}
}

// nearest returns the candidate that name is most likely a misspelling of, or "".
func nearest(name string, candidates []string) (meant string) {
	const compared = 100 // bytes; the cost of a comparison grows with the square
	fold := func(s string) string { return strings.ToLower(s[:min(len(s), compared)]) }
	name = fold(name)
	least := max(2, len(name)/3) + 1
	for _, candidate := range candidates {
		if d := levenshtein.Distance(name, fold(candidate)); d < least && d < len(name) {
			meant, least = candidate, d
		}
	}
	return meant
}

// noteHolders says who still has a role that was deleted.
func (p *program) noteHolders(ctx context.Context, c *client, role string) {
	var h struct {
		Accounts  []string `json:"service_accounts"`
		Users     []string `json:"users"`
		FileUsers []string `json:"file_users"`
	}
	if err := c.do(ctx, request{method: http.MethodGet, path: "/_jeton/role/" + segment(role) + "/holders"}, &h); err != nil {
		p.notef("warning: cannot tell who had the role: %v", err)
		return
	}
	var groups []string
	for _, g := range []struct {
		kind  string
		names []string
	}{{"account", h.Accounts}, {"user", h.Users}, {"file user", h.FileUsers}} {
		const shown = 20
		switch n := len(g.names); {
		case n == 1:
			groups = append(groups, "the "+g.kind+" "+g.names[0])
		case n > shown:
			groups = append(groups, fmt.Sprintf("the %ss %s and %d more", g.kind, strings.Join(g.names[:shown], ", "), n-shown))
		case n > 1:
			groups = append(groups, "the "+g.kind+"s "+strings.Join(g.names, ", "))
		}
	}
	if groups != nil {
		p.notef("warning: the role is still assigned, and counts again if it is created again, for %s", strings.Join(groups, "; "))
	}
}
