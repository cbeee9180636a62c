package console

import (
	"jeton/internal/resource"
	"jeton/internal/rolemapping"
)

var roleMappingEditor = &editor{Kind: resource.RoleMappings, deleting: "People who are signed in lose the roles that only this mapping gives, at once."}

func (c *console) aboutRoleMappings(r *request, data *overviewData) error {
	mappings, err := c.Security.Records(r.Context(), r.who, resource.RoleMappings, nil)
	open, doubtful := 0, 0
	for _, m := range mappings {
		if mapping := m.Settings.(*rolemapping.Mapping); mapping.MatchesEverybody() {
			open++
		} else if mapping.Warnings() != nil {
			doubtful++
		}
	}
	const everybody = " everybody who can sign in at the provider"
	data.review(open, "role mapping", "matches"+everybody, "match"+everybody, "role-mappings")
	data.review(doubtful, "role mapping", "has a warning", "have warnings", "role-mappings")
	return err
}
