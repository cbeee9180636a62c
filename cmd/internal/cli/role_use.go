package cli

import (
	"context"
	"slices"
	"sync"

	"jeton/internal/text/spelling"
	"jeton/model/account"
)

// RoleNames returns the roles that exist; for a delegate, those that it may grant.
func (c *Client) RoleNames(ctx context.Context) ([]string, error) {
	names, err := c.API.RoleNames(ctx)
	return names, c.Explained(err)
}

// WarnMissingRoles names roles that do not exist, which may be created later, and built-in roles whose names mislead.
func (p *Program) WarnMissingRoles(ctx context.Context, c *Client, names []string) {
	if len(names) == 0 {
		return
	}
	known, unlisted := c.RoleNames(ctx)
	for _, name := range names {
		if name == "viewer" || name == "editor" {
			p.Notef("warning: the built-in role %s comes from Elasticsearch, and gives no access to Jeton's commands or console; for that, see 'jeton role create --help'", name)
		}
		if unlisted != nil || slices.Contains(known, name) {
			continue
		}
		if slices.Contains(account.ClusterPrivileges(), name) {
			p.Notef("warning: role %s does not exist; that is a privilege, and 'jeton role create --help' shows how to put it into a role", name)
		} else if meant := Nearest(name, known); meant != "" {
			p.Notef("warning: role %s does not exist; did you mean %s?", name, meant)
		} else {
			p.Notef("warning: %v", c.Missing("role", name))
		}
	}
}

// SimilarRoles returns nearest for the cluster's roles, which it fetches when they are first needed.
func (c *Client) SimilarRoles(ctx context.Context) func(missing string) string {
	known := sync.OnceValue(func() []string {
		names, _ := c.RoleNames(ctx) // without them, there is only no suggestion
		return names
	})
	meant := map[string]string{}
	return func(missing string) string {
		if _, done := meant[missing]; !done {
			meant[missing] = Nearest(missing, known())
		}
		return meant[missing]
	}
}

// Nearest returns the candidate that name is most likely a misspelling of, or "".
func Nearest(name string, candidates []string) string {
	length := min(len(name), 100) // no more is compared
	return spelling.Nearest(name, candidates, min(max(2, length/3), length-1))
}
