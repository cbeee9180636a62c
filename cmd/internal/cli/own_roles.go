package cli

import (
	"context"
	"maps"
	"slices"
)

// RolesLostWithout returns the roles that the caller has only through these role mappings, and those of
// the mappings that give them. Only a person can have such roles.
func (c *Client) RolesLostWithout(ctx context.Context, mappings ...string) (roles, through []string, _ error) {
	me, err := c.API.WhoAmI(ctx)
	if err != nil || me.Person == nil {
		return nil, nil, c.Explained(err)
	}
	stays := func(mapping string) bool { return !slices.Contains(mappings, mapping) }
	for _, role := range slices.Sorted(maps.Keys(me.Person.Mappings)) {
		if givers := me.Person.Mappings[role]; !slices.ContainsFunc(givers, stays) {
			roles, through = append(roles, role), append(through, givers...)
		}
	}
	return roles, through, nil
}
