package console_test

import (
	"slices"
	"strings"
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
		ann.expect(400, "line 1 has a comment")(ann.send("create-role-mapping", with(filled, "rules={} // staff")...))
		ann.expect(200, "Role mapping staff was created.")(ann.send("create-role-mapping", with(filled, `rules={"field": {"username": ["*", "a<b"]}}`)...))
		ann.expect(200, "match everybody who can sign in")(ann.open(page))
		ann.expect(200, "a&lt;b")(ann.open(page))
		ann.expect(200, `aria-current="page">Role mappings`)(ann.open(page))
		ann.expect(200, "1 warning")(ann.open("role-mappings"))
		ann.expect(200, "1 role mapping matches everybody")(ann.open(""))
		ann.expect(200, "/_console/"+page)(ann.open("role?role=viewer"))

		ann.expect(200, "Role mapping staff was saved.")(ann.send("change-role-mapping", with(ann.form(page, "change-role-mapping"), "enabled=")...))
		ann.expect(200, `<span class="badge">disabled</span>`)(ann.open("role-mappings"))
		ann.expect(200, "Role mapping staff was deleted.")(ann.confirm("delete-role-mapping", "role_mapping=staff"))
	})
}

func TestAnAdministratorMapsGroupsWithoutJSONAndLosesNoOtherRule(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		ann := signedIn(t, n, "elastic", nodetest.Password)
		const path, page = "/_security/role_mapping/staff", "role-mapping?role_mapping=staff"
		stores := func(rules string) {
			t.Helper()
			if stored := n.Do("GET", path, "").Body; !strings.Contains(stored, `"rules":`+rules) {
				t.Errorf("the mapping is %s, want the rules %s", stored, rules)
			}
		}
		blank := with(ann.form("role-mappings", "create-role-mapping"), "role_mapping=staff", "roles=viewer")
		ann.expect(400, "needs a group")(ann.send("create-role-mapping", blank...))
		ann.expect(400, "NAME=VALUE, such as")(ann.send("create-role-mapping", with(blank, "claims=hd")...))
		ann.expect(400, "looks like a token")(ann.send("create-role-mapping", with(blank, "groups="+ann.session())...))
		ann.expect(400, "cannot be combined")(ann.send("create-role-mapping", with(blank, "groups=a", `rules={"field":{"groups":"b"}}`)...))
		ann.expect(200, "was created.")(ann.send("create-role-mapping", with(blank, "groups=staff\r\ncn=ops,dc=x", "usernames=pat", "claims=.org.level=3")...))
		stores(`{"all":[{"field":{"metadata.oidc(org).level":["3",3]}},{"any":[{"field":{"groups":["staff","cn=ops,dc=x"]}},{"field":{"username":["pat"]}}]}]}`)
		ann.expect(200, "was saved.")(ann.send("change-role-mapping", with(ann.form(page, "change-role-mapping"), "usernames=", "claims=", "sure=yes")...))
		stores(`{"field":{"groups":["staff","cn=ops,dc=x"]}}`)

		for rules, asJSON := range map[string]bool{
			`{"field":{"groups":"staff"}}`:                                               false,
			`{"all":[{"field":{"groups":"a"}},{"field":{"groups":"b"}}]}`:                true,
			`{"all":[{"field":{"groups":"a"}},{"except":{"field":{"username":"pat"}}}]}`: true,
			`{"any":[{"field":{"groups":"a"}},{"field":{"metadata.oidc(hd)":"b"}}]}`:     true,
			`{"field":{"groups":["a",null]}}`:                                            true,
			`{"field":{"groups":[" a","b\nc"]}}`:                                         true,
			`{"field":{"metadata.oidc(level)":"3"}}`:                                     true,
			`{"field":{"realm.name":"company"}}`:                                         true,
		} {
			mustPut(t, n, path, `{"enabled":false,"roles":["viewer"],"rules":`+rules+`}`) // an enabled mapping may have no new mistake
			form := ann.form(page, "change-role-mapping")
			if slices.Contains(form, "rules=") == asJSON {
				t.Errorf("the form for %s is %q", rules, form)
			}
			ann.expect(200, "was saved.")(ann.send("change-role-mapping", with(form, "roles=editor")...))
			stores(rules)
		}
	})
}
