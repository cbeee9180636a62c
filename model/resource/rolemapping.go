package resource

import (
	"jeton/model/account"
	"jeton/model/rolemapping"
)

// RoleMappings give roles to the people who sign in through the provider.
var RoleMappings = &Kind{
	Name:  "role_mapping",
	Help:  "A role mapping gives roles to the people who sign in through the identity provider and match its rules.",
	Path:  "/_security/role_mapping/:name",
	Level: 7,
	New:   func() Settings { return new(rolemapping.Mapping) },
	Fields: []Field{
		{Key: "enabled", Type: Bool, Default: "true", Help: "While it is false, the mapping gives no roles.",
			Label: "Enabled", Hint: "A disabled mapping gives no roles",
			Usage: "give the roles; --enabled=false keeps the mapping without effect"},
		{Key: "roles", Type: Names, Required: true, GrantsRoles: true, Flag: "role", Help: "The roles that it gives, which need not exist yet.",
			Label: "Roles", Hint: "Everybody who matches the rules gets all of them",
			Usage: "`role` that the mapping gives; repeat it, or separate several by commas"},
		{Key: "rules", Type: Object, Required: true, Flag: "rules-file", Help: "Who gets the roles: one of Elasticsearch's rules `any`, `all` and `field`, with `except` inside `all`.",
			Label: "Rules", Hint: `In JSON, such as {"field": {"groups": "platform-team"}}. Combine rules with any and all. The fields are groups, username and metadata.oidc(CLAIM).`,
			Usage: "`file` with Elasticsearch's rules in JSON; - for standard input"},
		{Key: "metadata", Type: Object, Flag: "metadata-file", Help: "Any notes. They decide nothing, and no key may begin with an underscore.",
			Label: "Metadata", Hint: "Any notes, as a JSON object",
			Usage: "`file` with any notes, as a JSON object; - for standard input"},
	},
	Examples: [2]string{
		`{"enabled": true, "roles": ["read"], "rules": {"field": {"groups": "platform-team"}}}`,
		`{"enabled": false, "roles": ["read", "write"], "metadata": {"version": 1},
		  "rules": {"all": [{"field": {"username": "*@example.com"}}, {"except": {"field": {"groups": ["guests", null]}}}]}}`,
	},
	CheckName: rolemapping.CheckName,
	Pruned:    true,

	actions: Actions{Get: account.ActionGetRoleMappings, Put: account.ActionPutRoleMapping, Delete: account.ActionDeleteRoleMapping},
}
