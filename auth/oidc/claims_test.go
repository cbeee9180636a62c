package oidc

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"jeton/internal/testing/testissuer"
	"jeton/model/person"
	"jeton/model/rolemapping"
)

func claimsOf(s said) (c claims) {
	_ = json.Unmarshal(must(json.Marshal(s)), &c)
	return c
}

func TestSplitFollowedAndFetchedClaimsGrantOnlyAfterASetting(t *testing.T) {
	nested := said{"realm_access": said{"roles": []string{"b", "a"}, "owner": "eve@example.com"}}
	for name, c := range map[string]struct {
		cfg           Config
		idToken, info said
		want          string
	}{
		"one string is one group":   {Config{}, said{"groups": "[a, b]"}, nil, `groups=["[a, b]"] extra=[]`},
		"Cognito":                   {Config{GroupDelimiter: "comma"}, said{"groups": "[b, a]"}, nil, `groups=["a" "b"]`},
		"JSON in a string":          {Config{GroupDelimiter: "comma"}, said{"groups": `["a","b"]`}, nil, `groups=["a" "b"]`},
		"a list is not split":       {Config{GroupDelimiter: "comma"}, said{"groups": []string{"cn=a,ou=b"}}, nil, `groups=["cn=a,ou=b"]`},
		"spaces":                    {Config{GroupDelimiter: "space"}, said{"groups": "a  b"}, nil, `groups=["a" "b"]`},
		"more groups in userinfo":   {Config{}, said{"groups": "a"}, said{"groups": []string{"a", "b"}}, `groups=["a"] extra=["b"] known=true`},
		"which a setting lets in":   {Config{UserinfoGroups: true}, said{"groups": "a"}, said{"groups": []string{"a", "b"}}, `groups=["a" "b"] extra=[]`},
		"blanked groups":            {Config{}, said{"groups": ""}, nil, `groups=[] extra=[] known=false`},
		"unreadable ones":           {Config{}, said{"groups": "a"}, said{"groups": []said{{}}}, `groups=["a"] extra=[] known=false`},
		"a different department":    {Config{}, said{"dept": "a", "site": "x"}, said{"dept": "b", "site": "x"}, `others=map[dept:"b"]`},
		"nested groups":             {Config{GroupClaim: "realm_access.roles"}, nested, nil, `groups=["a" "b"]`},
		"nested groups in userinfo": {Config{GroupClaim: "realm_access.roles"}, nil, nested, `groups=["a" "b"]`},
		"no unverified member":      {Config{}, nested, nil, `nested=map[realm_access.roles:["a","b"]]`},
		"too much to keep": {
			Config{}, said{"groups": strings.Repeat("a", 20<<10)}, said{"groups": strings.Repeat("b", 20<<10)}, `extra=[] known=false`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			if c.cfg.Issuer = "https://id.example"; c.cfg.GroupClaim == "" {
				c.cfg.GroupClaim = "groups"
			}
			who := must(New(c.cfg).person(claimsOf(ann(c.idToken)), claimsOf(c.info)))
			got := fmt.Sprintf("groups=%q extra=%q known=%t others=%s nested=%s", who.Groups, who.ExtraGroups, who.GroupsKnown, who.Extra, who.Nested)
			if !strings.Contains(got, c.want) || who.Check() != nil {
				t.Errorf("got %.300s\nwant %s", got, c.want)
			}
		})
	}
}

func TestGroupsAreIncompleteIfAScopeMayHaveHiddenThoseOfUserinfo(t *testing.T) {
	op := testissuer.NewProvider(t)
	for granted, known := range map[string]bool{"": true, "email openid": true, "openid": false} {
		op.Set(behavior{IDToken: ann(said{"groups": "staff"}), Tokens: said{"scope": granted}})
		if who := must(signIn(t, clientOf(t, op, nil))); who.GroupsKnown != known || len(who.Groups) != 1 {
			t.Errorf("with the scopes %q: %s", granted, summary(who))
		}
	}
}

var (
	groupNames = []string{"developers", "contractors", "interns"}
	// fieldValues has what the rules of the property test can say about each field.
	fieldValues = map[string][]string{
		"groups":                            {`"developers"`, `"contractors"`, `"interns"`, `"contract*"`, `"dev*ors"`, `"/intern(s)?/"`},
		"username":                          {`"ann@example.com"`, `"*@example.com"`, `"*@partner.example"`, `"admin"`, `"1"`},
		"metadata.oidc(email)":              {`"*@example.com"`, `"*@partner.example"`},
		"metadata.oidc(cost_center)":        {"4711", "42"},
		"metadata.oidc(external)":           {"true", "false"},
		"metadata.oidc(amr)":                {`"pwd"`, `"mfa"`},
		"metadata.oidc(realm_access.roles)": {`"developers"`, `"contractors"`},
		"metadata.oidc(realm_access).roles": {`"developers"`, `"contractors"`},
	}
)

func drawRule(t *rapid.T, depth int) string {
	if depth == 0 || rapid.IntRange(0, 3).Draw(t, "leaf") == 0 {
		name := rapid.SampledFrom(slices.Sorted(maps.Keys(fieldValues))).Draw(t, "field")
		values := rapid.SampledFrom(slices.Concat(fieldValues[name], fieldValues[name], []string{"null"}))
		return fmt.Sprintf(`{"field": {%q: [%s]}}`, name, strings.Join(rapid.SliceOfN(values, 1, 2).Draw(t, "values"), ","))
	}
	one, other := drawRule(t, depth-1), drawRule(t, depth-1)
	return fmt.Sprintf(rapid.SampledFrom([]string{
		`{"any": [%s, %s]}`, `{"all": [%s, %s]}`, `{"all": [%s, {"except": %s}]}`, `{"all": [{"field": {"groups": "staff"}}, {"except": {"any": [%s, %s]}}]}`,
	}).Draw(t, "form"), one, other)
}

// respelled returns a list of names as some provider would send it.
func respelled(t *rapid.T, names []string) json.RawMessage {
	form := rapid.SampledFrom([]string{"%s", "/%s", "/org/%s", `CORP\%s`, "CN=%s,OU=Groups,DC=example", "%s@example.com", " %s", "%s\u00a0"}).Draw(t, "form")
	var all []string
	for _, name := range names {
		if name != "staff" { // which stays, so that the rest of a rule matters
			name = fmt.Sprintf(form, rapid.SampledFrom([]string{name, strings.ToUpper(name)}).Draw(t, "case"))
		}
		all = append(all, name)
	}
	if separator := rapid.SampledFrom([]string{"", "", "", ",", ", ", " ", ";"}).Draw(t, "separator"); separator != "" {
		return must(json.Marshal(strings.Join(all, separator)))
	}
	return must(json.Marshal(all))
}

// blurred returns an ID token and userinfo in which some claims are hidden, moved or respelled.
func blurred(t *rapid.T, honest claims) (idToken, info claims) {
	idToken, info = maps.Clone(honest), claims{}
	for _, name := range slices.Sorted(maps.Keys(honest)) {
		switch change := rapid.IntRange(0, 5).Draw(t, "change of "+name); {
		case name == "sub" || change > 2:
		case change == 0:
			delete(idToken, name)
		case name == "groups" && change == 1:
			idToken[name], info[name] = json.RawMessage(`["staff"]`), honest[name]
		case name == "groups" || name == "amr":
			idToken[name] = respelled(t, slices.DeleteFunc(honest.texts(name), func(s string) bool { return s == "" }))
		case name == "email":
			idToken[name] = must(json.Marshal(strings.ToUpper(honest.text(name))))
		case name == "cost_center" || name == "external":
			idToken[name] = must(json.Marshal(string(honest[name])))
		}
	}
	return idToken, info
}

func TestHidingOrRespellingAClaimNeverGivesARole(t *testing.T) {
	p := New(Config{Issuer: "https://id.example", GroupClaim: "groups"})
	rapid.Check(t, func(t *rapid.T) {
		some := rapid.SliceOfNDistinct(rapid.SampledFrom(groupNames), 1, 3, rapid.ID)
		honest := claimsOf(said{
			"sub": "1", "preferred_username": "admin", "email_verified": true,
			"email":        rapid.SampledFrom([]string{"ann@example.com", "eve@partner.example"}).Draw(t, "email"),
			"groups":       append(some.Draw(t, "groups"), "staff"),
			"realm_access": said{"roles": some.Draw(t, "roles")},
			"cost_center":  rapid.SampledFrom([]int{4711, 42}).Draw(t, "cost center"),
			"external":     rapid.Bool().Draw(t, "external"),
			"amr":          rapid.SampledFrom([][]string{{"pwd"}, {"pwd", "mfa"}}).Draw(t, "amr"),
		})
		truth, seen := must(p.person(honest, nil)), must(p.person(blurred(t, honest)))
		for range 30 {
			m := rolemapping.Mapping{Enabled: true, Rules: json.RawMessage(drawRule(t, 2))}
			rule := must(rolemapping.Parse(m.Rules))
			admits := func(who person.Claims) bool { return rule.Matches(rolemapping.NewSubject(&who, who.Session())) }
			// No other warning excuses a mapping.
			warned := strings.Contains(strings.Join(m.Warnings(), ""), "can hide a claim")
			if (admits(seen) || admits(seen.Basic())) && !admits(truth) && !warned {
				t.Fatalf("%s admits %s, but not %s", m.Rules, must(json.Marshal(seen)), must(json.Marshal(truth)))
			}
		}
	})
}
