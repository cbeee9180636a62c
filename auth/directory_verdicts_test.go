package auth_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/internal/testing/storetest"
	"jeton/model/person"
	"jeton/model/resource"
	"jeton/model/rolemapping"
	"jeton/model/token"
)

func mapping(n *storetest.Node, name, role, rules string) {
	n.World.T.Helper()
	m := &rolemapping.Mapping{Enabled: true, Roles: []string{role}, Rules: []byte(rules)}
	_, _, err := n.Put(n.World.T.Context(), storetest.Elastic, resource.RoleMappings, resource.Name{name}, m)
	n.NoError(err)
}

func wantRoles(n *storetest.Node, session token.Secret, want ...string) auth.Identity {
	n.World.T.Helper()
	who, err := n.HolderOf(session)
	if err != nil || !slices.Equal(who.Roles, want) {
		n.World.T.Errorf("the session has %v, want %v: %v", who.Roles, want, err)
	}
	return who
}

func staffWith(claim, value string) person.Claims {
	claims := storetest.ClaimsOf("ann", "staff")
	claims.Other = map[string]json.RawMessage{claim: json.RawMessage(value)}
	return claims
}

func TestASessionIsJudgedByItsOwnSignIn(t *testing.T) {
	n := storetest.WithPeople(t)
	mapping(n, "strong", "superuser", `{"field": {"metadata.oidc(amr)": "mfa"}}`)
	weak := n.SessionOf(staffWith("amr", `["pwd"]`))
	strong := n.SessionOf(staffWith("amr", `["mfa", "pwd"]`))
	wantRoles(n, weak, "viewer")
	invitation := auth.JoinTokenOf(wantRoles(n, strong, "superuser", "viewer"))
	if !n.Directory.CreatorMayInvite(n.State.Current(), &invitation) {
		t.Error("the join token of the session with MFA is not valid")
	}

	n.User("bob", "viewer")
	wantRoles(n, n.SessionOf(staffWith("amr", `["pwd"]`)), "viewer")
	wantRoles(n, strong, "superuser", "viewer")
	if asBob, err := n.Authenticate(t.Context(), "Bearer "+strong.Reveal(), "bob"); err != nil || asBob.Username != "bob" {
		t.Errorf("the session with MFA runs as %s: %v", asBob.Username, err)
	}
}

func TestAClaimOfALaterSignInGivesAnEarlierSessionNoRole(t *testing.T) {
	n := storetest.WithPeople(t)
	mapping(n, "strong", "superuser", `{"field": {"metadata.oidc(second_factor)": "a<b"}}`)
	weak := n.SessionOf(staffWith("second_factor", `"none"`))
	strong := n.SessionOf(staffWith("second_factor", `[ "a<b" ]`))
	wantRoles(n, strong, "superuser", "viewer")
	me, err := n.Self(n.NewRequest(), wantRoles(n, weak, "viewer"))
	n.NoError(err)
	const want = "the role mapping strong gives no role, because the claim [second_factor] has changed since this session began; sign in again"
	if !slices.Equal(me.Person.Undecided, []string{want}) || !slices.Equal(me.Person.Roles, me.Roles) {
		t.Errorf("%+v", me.Person)
	}
}

func TestASessionOfAnEarlierReleaseKeepsAllButTheRolesOfItsSignIn(t *testing.T) {
	n, ann := storetest.WithPeople(t), staffWith("amr", `["mfa"]`)
	ann.Other["hd"] = json.RawMessage(`"example.com"`)
	mapping(n, "strong", "superuser", `{"field": {"metadata.oidc(amr)": "mfa"}}`)
	mapping(n, "ours", "editor", `{"field": {"metadata.oidc(hd)": "example.com"}}`)
	c := n.SignInAs(ann).WithoutSignIn()
	if who, err := n.Directory.Identify(c, n.State.Current()); err != nil || !slices.Equal(who.Roles, []string{"editor", "viewer"}) {
		t.Error(who.Roles, err)
	}
}

func TestARefusalNamesTheClaimsButNoMapping(t *testing.T) {
	n := storetest.OneNode(t)
	mapping(n, "secret-project", "viewer", `{"all": [{"field": {"groups": "staff"}}, {"except": {"field": {"metadata.oidc(department)": "hidden"}}}]}`)
	_, err := n.SignIn(n.NewRequest(), staffWith("dept", `"sales"`))
	if err == nil || !strings.HasSuffix(err.Error(), "because the claim [department] is missing. The provider sent the claims dept") ||
		strings.Contains(err.Error(), "secret-project") || strings.Contains(err.Error(), "hidden") {
		t.Error(err)
	}
}

// BenchmarkPerson checks a session of somebody with 200 LDAP groups. After a change of a mapping, the
// first check of each session evaluates all mappings.
func BenchmarkPerson(b *testing.B) {
	group := func(i int) string {
		return fmt.Sprintf("CN=team-%d,OU=Security Groups,OU=Europe,DC=corp,DC=example,DC=com", i)
	}
	ann := storetest.ClaimsOf("ann@example.com")
	for i := range 200 {
		ann.Groups = append(ann.Groups, group(i))
	}
	for _, mappings := range []int{2, 1000} {
		n := storetest.OneNode(b)
		for i := range mappings {
			rules := fmt.Sprintf(`{"field": {"groups": %q}}`, group(198+i))
			switch i % 10 {
			case 1:
				rules = fmt.Sprintf(`{"all": [%s, {"except": {"field": {"groups": "contractors"}}}]}`, rules)
			case 2:
				rules = fmt.Sprintf(`{"field": {"groups": "CN=project-%d-*"}}`, i)
			}
			mapping(n, fmt.Sprint("m", i), "viewer", rules)
		}
		header := "Bearer " + n.SessionOf(ann).Reveal()
		b.Run(fmt.Sprintf("mappings=%d", mappings), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				n.NoError(storetest.Second(n.Authenticate(b.Context(), header, "")))
			}
		})
		b.Run(fmt.Sprintf("mappings=%d/first", mappings), func(b *testing.B) {
			for b.Loop() {
				n.Directory.RolesFor(n.State.Current(), &ann)
			}
		})
	}
}
