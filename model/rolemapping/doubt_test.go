package rolemapping_test

import (
	"encoding/json"
	"strings"
	"testing"

	"jeton/model/person"
	"jeton/model/rolemapping"
)

func doubt(t *testing.T, rules string, claims *person.Claims) string {
	t.Helper()
	rule, err := rolemapping.Parse(json.RawMessage(rules))
	if err != nil {
		t.Fatalf("%s: %v", rules, err)
	}
	return rule.Doubt(subject(claims))
}

func inGroups(groups ...string) *person.Claims {
	claims := ann()
	claims.Groups = groups
	return claims
}

func TestANearMatchNeitherGrantsNorLetsThrough(t *testing.T) {
	for value, groups := range map[string][]string{
		`"contractors"`: {
			"Contractors", "/contractors", "/org/contractors", "contractors/eu", `CORP\contractors`, "org:contractors", "contractors@example.com",
			"CN=Contractors,OU=Groups,DC=example", "developers,contractors", "[developers, contractors]", `["developers","contractors"]`,
			"developers contractors", "contractors\u00a0", "contrac\u200btors", "%2Fcontractors", "ｃontractors",
		},
		`"/org/contractors"`:         {"contractors", "org/contractors", "/org/contractors/eu", "staff,contractors", "CN=contractors,OU=org"},
		`"CN=contractors, OU=staff"`: {"contractors", "cn=contractors,ou=staff,dc=example"},
		`"contractors, interns"`:     {"contractors", "/interns"},
		`"contractors@example.com"`:  {"contractors", "Contractors@Example.com"},
		`"external staff"`:           {"developers external staff", "External\u00a0Staff"},
		`"contract*"`:                {"Contractors", "/contractors", "developers,contractors"},
		`"team-*-admins"`:            {"team-a-guests,db-admins", "team-a-guests;db-admins", "team-a-guests db-admins"},
		`"/team-.{1,30}-admins/"`:    {"team-a-guests,db-admins"},
		`"CN=team-*,OU=admins"`:      {"CN=team-a,OU=guests;CN=db,OU=admins"},
		`"Contractors??EMEA*"`:       {"Contractors, EMEA"},
		`"/org/contract*"`:           {"contractors"},
		`"/^contract(or)?s$/"`:       {"Contractors", "/org/contractors", "developers, contractors"},
		`"équipe"`:                   {"e\u0301quipe"},
	} {
		for _, group := range groups {
			rule, claims := field("groups", value), inGroups(group)
			if matches(t, rule, claims) || matches(t, except(rule), claims) || !strings.Contains(doubt(t, rule, claims), "nearly matches") {
				t.Errorf("%s decides about the group %q", value, group)
			}
		}
	}
}

func TestADifferentGroupIsNotANearMatch(t *testing.T) {
	for value, groups := range map[string][]string{
		`"contractors"`:        {"subcontractors", "contractors-alumni", "Former Contractors", "contractor"},
		`"acme/contractors"`:   {"acme", "acme/platform", "other/contractors"},
		`"ann@example.com"`:    {"joann@example.com", "ann@example.org"},
		`"CN=a,OU=Groups"`:     {"CN=b,OU=Groups", "groups"},
		`"acme/*"`:             {"acme", "acme-eu/x"},
		`"/contract(or)?s/"`:   {"subcontractors"},
		`["/", "", "interns"]`: {"staff"},
	} {
		for _, group := range groups {
			if !matches(t, except(field("groups", value)), inGroups(group, "developers")) {
				t.Errorf("%s excludes the group %q", value, group)
			}
		}
	}
}

func TestSpacesDivideOnlyWhatMayBeAList(t *testing.T) {
	claims := inGroups("Former Contractors")
	claims.Other["groups"], claims.Other["department"] = json.RawMessage(`["Former Contractors"]`), json.RawMessage(`"Sales Engineering"`)
	claims.Other["roles"] = json.RawMessage(`"reader guest"`)
	for rule, want := range map[string]bool{
		field("groups", `"contractors"`):                true,
		field("metadata.oidc(department)", `"Sales"`):   true,
		field("metadata.oidc(department)", `"/Sales/"`): true,
		field("metadata.oidc(roles)", `"guest"`):        false,
		field("metadata.oidc(roles)", `"/guests?/"`):    false,
	} {
		if matches(t, except(rule), claims) != want {
			t.Errorf("the exception of %s should be %v", rule, want)
		}
	}
}

func TestADoubtNamesItsClaim(t *testing.T) {
	claims := ann()
	claims.Withheld = []string{"realm_access", "picture"}
	claims.Nested = map[string]json.RawMessage{"realm_access.roles": json.RawMessage(`["ops"]`)}
	claims.ExtraGroups, claims.Extra = []string{"sales"}, map[string]json.RawMessage{"sites": json.RawMessage(`["bern"]`), "staff": json.RawMessage("null")}
	claims.Other["email"], claims.Extra["email"] = json.RawMessage(`"ann@example.com"`), json.RawMessage(`"ann@partner.example"`)
	claims.Other["guest"] = json.RawMessage("1")
	claims.Other["blank"] = json.RawMessage(`""`)
	for rule, want := range map[string]string{
		field("metadata.oidc(department)", `"*"`):           "the claim [department] is missing",
		field("metadata.oidc(picture)", "null"):             "the claim [picture] is missing, too large",
		field("metadata.oidc(blank)", `"x"`):                "the claim [blank] is empty",
		field("metadata.oidc(amr)", `"mfa"`):                "the claim [amr] is missing",
		field("metadata.oidc(level)", `"7"`):                "the value [7] of [level] nearly matches a rule, but is not a string",
		field("metadata.oidc(staff)", "false"):              "the claim [staff] is empty or incomplete",
		field("metadata.oidc(sites)", `"bern"`):             "the value [bern] of [sites] is only in userinfo",
		field("metadata.oidc(realm_access.roles)", `"ops"`): "only as the field metadata.oidc(realm_access).roles",
		field("metadata.oidc(realm_access.roles)", "null"):  "is nested",
		field("metadata.oidc(realm_access.more)", "null"):   "the claim [realm_access.more] is missing",
		field("username", `"*@Example.com"`):                "the value [ann@example.com] of [username] nearly matches",
		field("username", `"*@partner.example"`):            "is only in userinfo",
		field("metadata.oidc(guest)", "true"):               "the value [1] of [guest] nearly matches",
		field("dn", `"*"`):                                  "no [dn]",
		outsider:                                            "claims.userinfo_groups",
	} {
		if got := doubt(t, allOf(member, except(rule)), claims); !strings.Contains(got, want) || matches(t, rule, claims) || matches(t, except(rule), claims) {
			t.Errorf("%s: got %q, want %q", rule, got, want)
		}
		if got := doubt(t, allOf(rule, field("groups", `"other"`)), claims); got != "" {
			t.Errorf("%s is doubted although it changes nothing: %s", rule, got)
		}
	}
	if !matches(t, field("metadata.oidc(realm_access).roles", `"ops"`), claims) || !matches(t, except(field("metadata.oidc(realm_access.roles)", `"dev"`)), claims) {
		t.Error("a nested claim decides nothing")
	}
}

func TestARuleThatCannotMatchHasAWarning(t *testing.T) {
	const entra, google = "https://login.microsoftonline.com/tenant/v2.0", "https://accounts.google.com"
	but := func(rule string) string { return allOf(member, `{"except": `+rule+`}`) }
	for _, c := range []struct{ rules, issuer, want string }{
		{rules: but(field("groups", `"contractors, interns"`)), want: "the group [contractors, interns] probably matches nobody"},
		{rules: but(field("groups", `"contractors\u00a0"`)), want: "U+00A0"},
		{rules: but(field("groups", `"/contractors\u200b/"`)), want: "U+200B"},
		{rules: field("groups", `"${TEAM}"`), want: "template"},
		{rules: field("groups", `"!contractors"`), want: "negation"},
		{rules: field("username", `"@example.com"`), want: "put * before"},
		{rules: field("groups", `"/platform/admins/"`), want: "the final slash"},
		{rules: field("groups", `""`), want: "it is empty"},
		{rules: field("groups", `"^team-.*$"`), want: "between slashes"},
		{rules: field("username", `"oidc:ann#0123456789abcdef0123"`), want: "metadata.oidc(sub)"},
		{rules: but(field("dn", `"*,ou=guests"`)), want: "[dn] keeps everybody out"},
		{rules: field("metadata.oidc(aud)", `"jeton"`), want: "describes a token"},
		{rules: field("metadata.oidc(realm_access.roles)", `"ops"`), want: "write metadata.oidc(realm_access).roles"},
		{rules: but(field("metadata.oidc(/realm_access/roles)", `"ops"`)), want: "write metadata.oidc(realm_access).roles"},
		{rules: allOf(member, field("metadata.oidc(external)", "[false, null]")), want: "can hide a claim"},
		{rules: but(except(field("metadata.oidc(external)", "null"))), want: "can hide a claim"},
		{rules: anyOf(), want: "an empty [any]"},
		{rules: but(field("groups", `"plat*"`)), want: "excludes every value"},
		{rules: allOf(field("username", `"ann"`), field("username", `"bob"`)), want: "only one [username]"},
		{rules: allOf(member, field("realm.name", `"ldap1"`)), want: "the provider is named [corp]"},
		{rules: allOf(member, field("metadata.oidc(iss)", `"https://id.example/"`)), issuer: "https://id.example", want: "op.issuer"},
		{rules: but(outsider), issuer: entra, want: "only the groups that you select"},
		{rules: but(outsider), issuer: "https://acme.okta.com", want: "only the groups that you select"},
		{rules: field("username", `"ann@example.com"`), issuer: entra, want: "marks none as verified"},
		{rules: member, issuer: google, want: "Google sends no groups"},

		{rules: but(outsider)},
		{rules: member, issuer: entra},
		{rules: but(field("metadata.oidc(hd)", "null"))},
		{rules: allOf(member, outsider, field("realm.name", `"corp"`))},
		{rules: allOf(field("username", `"*@example.com"`), field("username", `["ann@example.com", "bob"]`))},
		{rules: field("groups", `["CN=Ops, OU=Groups,DC=example", "/top/team", "Domain Admins", "/^team-(a|b){1,2}$/", "/Sales, EMEA/", "com.example.*", "CORP\\ops"]`)},
		{rules: anyOf(field("metadata.oidc(https://example.com/roles)", `"ops"`), field("metadata.oidc(realm_access).roles", `"ops"`))},
	} {
		m := rolemapping.Mapping{Enabled: true, Rules: json.RawMessage(c.rules)}
		got := strings.Join(m.WarningsAt(person.Provider{Name: "corp", Issuer: c.issuer, GroupClaim: "groups"}), "\n")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", c.rules, got, c.want)
		}
	}
}
