package console

import "jeton/internal/resource"

var roleMappingEditor = &editor{Kind: resource.RoleMappings, deleting: "People who are signed in lose the roles that only this mapping gives, at once."}

func (c *console) aboutRoleMappings(r *request, data *overviewData) error {
	mappings, err := c.Security.Records(r.Context(), r.who, resource.RoleMappings, nil)
	open := 0
	for _, m := range mappings {
		if resource.Warnings(m.Settings) != nil {
			open++
		}
	}
	const everybody = " everybody who can sign in at the provider"
	data.review(open, "role mapping", "matches"+everybody, "match"+everybody, "role-mappings")
	return err
}
