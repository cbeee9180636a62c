package console_test

import (
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestRoleMappingsHavePagesAndForms(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		ann := signedIn(t, nodetest.Start(t, 1).Nodes[0], "elastic", nodetest.Password)
		const page = "role-mapping?role_mapping=staff"
		ann.expect(200, "There are no role mappings yet.")(ann.open("role-mappings"))

		filled := with(ann.form("role-mappings", "create-role-mapping"), "role_mapping=staff", "roles=viewer")
		ann.expect(400, "must be a JSON object")(ann.send("create-role-mapping", with(filled, "rules=groups: staff")...))
		ann.expect(200, "Role mapping staff was created.")(ann.send("create-role-mapping", with(filled, `rules={"field": {"username": ["*", "<b>"]}}`)...))
		ann.expect(200, "match everybody who can sign in")(ann.open(page))
		ann.expect(200, "&lt;b&gt;")(ann.open(page))
		ann.expect(200, `aria-current="page">Role mappings`)(ann.open(page))
		ann.expect(200, "2 warnings")(ann.open("role-mappings"))
		ann.expect(200, "1 role mapping matches everybody")(ann.open(""))
		ann.expect(200, "/_console/"+page)(ann.open("role?role=viewer"))

		ann.expect(200, "Role mapping staff was saved.")(ann.send("change-role-mapping", with(ann.form(page, "change-role-mapping"), "enabled=")...))
		ann.expect(200, `<span class="badge">disabled</span>`)(ann.open("role-mappings"))
		ann.expect(200, "Role mapping staff was deleted.")(ann.confirm("delete-role-mapping", "role_mapping=staff"))
	})
}
