package console

import (
	"net/url"
	"strings"

	"jeton/model/account"
	"jeton/model/resource"
	"jeton/model/rolemapping"
)

var roleMappingEditor = &editor{
	Kind: resource.RoleMappings, usual: []string{"groups", "usernames", "claims", "roles", "enabled"}, apart: []string{"rules"},
	extra: []resource.Field{ // the type Claims gives them a text area
		{Key: "groups", Type: resource.Claims, Label: "Groups", Hint: "One on each line. A user needs one of the groups, or one of the usernames"},
		{Key: "usernames", Type: resource.Claims, Label: "Usernames", Hint: "One on each line, such as *@example.com"},
		{Key: "claims", Type: resource.Claims, Label: "Claims", Hint: "NAME=VALUE on each line. A user also needs every claim. Other rules need JSON, under More settings"},
	},
	show: showAudience, read: readAudience,
	deleting: "People who are signed in lose the roles that only this mapping gives, at once.",
}

// showAudience shows the rules as lists instead of JSON, if that loses nothing.
func showAudience(stored resource.Body, values url.Values) {
	if a, ok := rolemapping.AudienceOf(stored["rules"]); ok {
		values.Del("rules")
		for name, list := range map[string][]string{"groups": a.Groups, "usernames": a.Usernames, "claims": a.Claims} {
			values.Set(name, strings.Join(list, "\n"))
		}
	}
}

func readAudience(r *request, body resource.Body) error {
	lines := func(name string) (list []string) {
		for line := range strings.Lines(r.text(name)) {
			if line = strings.TrimSpace(line); line != "" {
				list = append(list, line)
			}
		}
		return list
	}
	rules, err := rolemapping.Audience{Groups: lines("groups"), Usernames: lines("usernames"), Claims: lines("claims")}.Rules()
	switch {
	case err != nil:
		return inField("claims", invalid(err.Error()+". Nothing was changed"))
	case rules == nil && r.text("rules") == "" && r.may(account.ActionPutRoleMapping): // Put refuses other callers
		return inField("groups", invalid("a role mapping needs a group, a username, a claim or rules in JSON. Nothing was changed"))
	case rules == nil:
		return field{Field: resource.Field{Key: "rules", Type: resource.Object}}.read(r, body)
	case r.text("rules") != "":
		return inField("rules", invalid("rules in JSON cannot be combined with groups, usernames or claims. Nothing was changed. Clear one or the other"))
	case !rolemapping.SameRules(body["rules"], rules): // a different spelling would be a change for jeton apply
		body["rules"] = rules
	}
	return r.refuseTokens("groups", "usernames", "claims")
}
