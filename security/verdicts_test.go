package security

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"jeton/model/person"
	"jeton/model/resource"
	"jeton/model/rolemapping"
	"jeton/model/token"
)

func (n *node) mapping(name, role, rules string) {
	n.world.T.Helper()
	m := &rolemapping.Mapping{Enabled: true, Roles: []string{role}, Rules: []byte(rules)}
	_, _, err := n.Put(n.world.T.Context(), elastic, resource.RoleMappings, resource.Name{name}, m)
	n.noError(err)
}

func (n *node) wantRoles(session token.Secret, want ...string) Identity {
	n.world.T.Helper()
	who, err := n.holderOf(session)
	if err != nil || !slices.Equal(who.Roles, want) {
		n.world.T.Errorf("the session has %v, want %v: %v", who.Roles, want, err)
	}
	return who
}

func staffWith(claim, value string) person.Claims {
	claims := claimsOf("ann", "staff")
	claims.Other = map[string]json.RawMessage{claim: json.RawMessage(value)}
	return claims
}

func TestASessionIsJudgedByItsOwnSignIn(t *testing.T) {
	n := withPeople(t)
	n.mapping("strong", "superuser", `{"field": {"metadata.oidc(amr)": "mfa"}}`)
	weak := n.login(staffWith("amr", `["pwd"]`))
	strong := n.login(staffWith("amr", `["mfa", "pwd"]`))
	n.wantRoles(weak, "viewer")
	invitation := JoinTokenOf(n.wantRoles(strong, "superuser", "viewer"))
	if !n.directory.CreatorMayInvite(n.State.Current(), &invitation) {
		t.Error("the join token of the session with MFA is not valid")
	}

	n.user("bob", "viewer")
	n.wantRoles(n.login(staffWith("amr", `["pwd"]`)), "viewer")
	n.wantRoles(strong, "superuser", "viewer")
	if asBob, err := n.Authenticate(t.Context(), "Bearer "+strong.Reveal(), "bob"); err != nil || asBob.Username != "bob" {
		t.Errorf("the session with MFA runs as %s: %v", asBob.Username, err)
	}
}

func TestAClaimOfALaterSignInGivesAnEarlierSessionNoRole(t *testing.T) {
	n := withPeople(t)
	n.mapping("strong", "superuser", `{"field": {"metadata.oidc(second_factor)": "a<b"}}`)
	weak := n.login(staffWith("second_factor", `"none"`))
	strong := n.login(staffWith("second_factor", `[ "a<b" ]`))
	n.wantRoles(strong, "superuser", "viewer")
	me, err := n.Self(n.request(), n.wantRoles(weak, "viewer"))
	n.noError(err)
	const want = "the role mapping strong gives no role, because the claim [second_factor] has changed since this session began; sign in again"
	if !slices.Equal(me.Person.Undecided, []string{want}) || !slices.Equal(me.Person.Roles, me.Roles) {
		t.Errorf("%+v", me.Person)
	}
}

func TestASessionOfAnEarlierReleaseKeepsAllButTheRolesOfItsSignIn(t *testing.T) {
	n, ann := withPeople(t), staffWith("amr", `["mfa"]`)
	ann.Other["hd"] = json.RawMessage(`"example.com"`)
	n.mapping("strong", "superuser", `{"field": {"metadata.oidc(amr)": "mfa"}}`)
	n.mapping("ours", "editor", `{"field": {"metadata.oidc(hd)": "example.com"}}`)
	c := n.signIn(ann).WithoutSignIn()
	if who, err := n.directory.identify(c, n.State.Current()); err != nil || !slices.Equal(who.Roles, []string{"editor", "viewer"}) {
		t.Error(who.Roles, err)
	}
}

func TestARefusalNamesTheClaimsButNoMapping(t *testing.T) {
	n := oneNode(t)
	n.mapping("secret-project", "viewer", `{"all": [{"field": {"groups": "staff"}}, {"except": {"field": {"metadata.oidc(department)": "hidden"}}}]}`)
	_, err := n.SignIn(n.request(), staffWith("dept", `"sales"`))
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
	ann := claimsOf("ann@example.com")
	for i := range 200 {
		ann.Groups = append(ann.Groups, group(i))
	}
	for _, mappings := range []int{2, 1000} {
		n := oneNode(b)
		for i := range mappings {
			rules := fmt.Sprintf(`{"field": {"groups": %q}}`, group(198+i))
			switch i % 10 {
			case 1:
				rules = fmt.Sprintf(`{"all": [%s, {"except": {"field": {"groups": "contractors"}}}]}`, rules)
			case 2:
				rules = fmt.Sprintf(`{"field": {"groups": "CN=project-%d-*"}}`, i)
			}
			n.mapping(fmt.Sprint("m", i), "viewer", rules)
		}
		header := "Bearer " + n.login(ann).Reveal()
		b.Run(fmt.Sprintf("mappings=%d", mappings), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				n.noError(second(n.Authenticate(b.Context(), header, "")))
			}
		})
		b.Run(fmt.Sprintf("mappings=%d/first", mappings), func(b *testing.B) {
			for b.Loop() {
				n.directory.RolesFor(n.State.Current(), &ann)
			}
		})
	}
}
