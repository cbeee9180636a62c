package sso

import (
	"strings"

	"jeton/internal/codes"
	"jeton/internal/text/safetext"
	"jeton/internal/text/shell"
	"jeton/model/person"
)

// SignInError refuses a person whom the provider has authenticated. Its text is for that person.
type SignInError struct {
	// reason is no_role, account_disabled, or misconfigured if a local user has the person's principal.
	reason     string
	claims     person.Claims
	groupClaim string
	doubts     []string
	// Command lets the person in if an administrator runs it. It is empty if no group or name can be mapped.
	Command string
	text    string // replaces the text of the reason
}

func (e *SignInError) Error() string {
	if e.text != "" {
		return e.text
	}
	name := safetext.Line(e.claims.Name)
	switch e.reason {
	case codes.ReasonAccountDisabled:
		return "the person " + name + " is disabled in this cluster"
	case codes.ReasonMisconfigured:
		return "the person " + name + " cannot sign in, because a local user is named " + e.claims.Principal()
	}
	text := "no role mapping gives " + name + " a role. "
	switch {
	case len(e.claims.Groups) > 0:
		text += "The provider sent the groups " + safetext.Line(person.List(e.claims.Groups))
	case e.claims.GroupsKnown:
		text += "The provider says that they are in no group"
	default:
		text += "The provider sent no claim of groups: check the settings claims.groups and rp.requested_scopes"
	}
	if e.claims.NameUnverified && !e.claims.NameFallback {
		text += ". The provider has not verified the address, so no mapping can match it"
	}
	// Anybody at the provider can get this far, so the mappings are not named.
	for _, why := range e.doubts {
		text += ". A mapping gives no role because " + safetext.Line(why)
	}
	if names := e.claims.Names(e.groupClaim); len(names) > 0 {
		text += ". The provider sent the claims " + safetext.Line(person.List(names))
	}
	return text
}

// mappingCommand returns a command that gives the person a role.
func mappingCommand(claims *person.Claims) string {
	const create = "jeton role-mapping create NAME --role ROLE "
	switch {
	case len(claims.Groups) == 1 && claims.ExtraGroups == nil && isLiteral(claims.Groups[0]):
		return create + "--group " + shell.Quote(claims.Groups[0])
	case len(claims.Groups) > 0:
		return create + "--group GROUP" // the first one may well be that of all employees
	case !claims.NameUnverified && isLiteral(claims.Name):
		return create + "--username " + shell.Quote(claims.Name)
	}
	return ""
}

// isLiteral reports whether a rule with this value matches nothing else. People may choose their names, and
// an administrator must not be handed a command for the name *.
func isLiteral(value string) bool {
	return !strings.ContainsAny(value, `*?\,`) && !strings.HasSuffix(value, "/")
}
