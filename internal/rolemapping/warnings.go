package rolemapping

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"jeton/internal/person"
	"jeton/internal/text/spelling"
)

const maxWarnings = 10

// Warnings returns what a person should know about a valid mapping.
func (m *Mapping) Warnings() []string { return m.WarningsAt(person.Provider{}) }

// WarningsAt adds to Warnings what follows from the provider's settings.
func (m *Mapping) WarningsAt(provider person.Provider) (warnings []string) {
	rule, err := Parse(m.Rules)
	if err != nil || !m.Enabled {
		return nil
	}
	if rule.matchesStrangers() {
		warnings = append(warnings, "the [rules] match everybody who can sign in at the provider, unless an [except] keeps them out; "+
			"at a public provider such as Google, that is anybody in the world, so require a group, a name or a claim")
	}
	rule.walk(false, func(r *Rule, excepted bool) {
		found := []string{r.contradiction()}
		if r.op == opField {
			found = append(r.valueWarnings(), r.fieldWarning(excepted), r.providerWarning(provider, excepted))
			found = append(found, r.luceneWarnings(excepted)...)
		}
		for _, warning := range found {
			if warning != "" && len(warnings) <= maxWarnings && !slices.Contains(warnings, warning) {
				warnings = append(warnings, warning)
			}
		}
	})
	if len(warnings) > maxWarnings {
		warnings[maxWarnings] = "further warnings about this role mapping are left out"
	}
	return warnings
}

// MatchesEverybody reports whether signing in at the provider can be enough to get the mapping's roles.
func (m *Mapping) MatchesEverybody() bool {
	rule, err := Parse(m.Rules)
	return err == nil && m.Enabled && rule.matchesStrangers()
}

func (r *Rule) walk(excepted bool, visit func(r *Rule, excepted bool)) {
	visit(r, excepted)
	for _, part := range r.parts {
		part.walk(excepted != (r.op == opExcept), visit)
	}
}

// strangers are people whom no author of a rule has in mind.
var strangers = []*person.Claims{
	{Subject: "0", Name: "stranger", GroupsKnown: true},
	{Subject: "0", Name: "stranger@stranger.invalid", Groups: []string{"strangers"}, GroupsKnown: true, Other: map[string]json.RawMessage{
		"email": json.RawMessage(`"stranger@stranger.invalid"`), "email_verified": json.RawMessage("true"),
	}},
}

// matchesStrangers reports whether signing in can be enough to match the rule. There is one provider,
// so a field that describes it matches either everybody or nobody.
func (r *Rule) matchesStrangers() bool {
	for _, claims := range strangers {
		stranger := NewSubject(claims, nil)
		for _, provider := range []truth{yes, no} {
			test := func(field *Rule, _ bool) answer {
				switch {
				case field.field.name == realmName || field.field.claim == "iss":
					return answer{truth: provider}
				case field.holds(stranger.facts(field.field)):
					return answer{truth: yes}
				}
				return answer{truth: no} // a stranger has some other value
			}
			if r.evaluate(false, test).truth == yes {
				return true
			}
		}
	}
	return false
}

// path matches the name of a claim that is probably a way into an object, as opposed to a URL.
var path = regexp.MustCompile(`^[\w-]+(\.[\w-]+)+$`)

func (r *Rule) fieldWarning(excepted bool) string {
	f := r.field
	the := "the field " + shown(cmp.Or(f.claim, f.name))
	never := the + " matches nobody"
	if excepted {
		never = "an [except] with " + the + " keeps everybody out"
	}
	switch pointer, isPointer := strings.CutPrefix(f.claim, "/"); {
	case r.null && !excepted:
		return "null in " + the + " gives the roles to people without a value, and a person can hide a claim by removing a scope; require a value instead"
	case f.name == dn:
		return never + ", because people from the provider have none; the names of LDAP groups are in [groups]"
	case slices.Contains(person.ProtocolClaims, f.claim):
		return never + ", because that claim describes a token, and Jeton does not keep it"
	case isPointer:
		return never + " unless a claim has that name; for a nested claim, write " + NestedField(strings.ReplaceAll(pointer, "/", "."))
	case path.MatchString(f.claim) && !f.nested && !excepted:
		return the + " gives no role if that claim is nested; write " + NestedField(f.claim) + ", or give --claim the name with a leading dot"
	}
	if advice := spelling.Common(f.claim); advice != "" {
		return the + " probably matches nobody: " + advice
	}
	return ""
}

var (
	expressionWithoutSlashes = regexp.MustCompile(`^\^|\.[*+]$|^\.[*+]|^\([^()]+\|[^()]+\)$`)
	dottedWildcard           = regexp.MustCompile(`^[\w-]+(\.[\w-]+)+\.\*$`) // such as com.example.*
	pathWithSlash            = regexp.MustCompile(`^(/[\w-]+){2,}/$`)
)

func (r *Rule) valueWarnings() (warnings []string) {
	for _, p := range r.patterns {
		advice := ""
		switch _, _, isPrincipal := person.Parse(p.text); {
		case !p.isString:
		case pathWithSlash.MatchString(p.text) && r.field.name == Groups:
			advice = "the final slash makes it a regular expression, so remove that slash from a group's path"
		case isExpression(p.text):
			advice = spelling.Common(strings.Trim(p.text, "/^$"))
		case p.text == "":
			advice = "it is empty"
		case strings.HasPrefix(p.text, "@") && (r.field.name == Username || r.field.claim == "email"):
			advice = "put * before the @ to match a whole domain"
		case isPrincipal && r.field.name == Username:
			advice = "give the name without oidc: and the ID, or use the field " + ClaimField("sub")
		case expressionWithoutSlashes.MatchString(p.text) && !dottedWildcard.MatchString(p.text):
			advice = "put a regular expression between slashes"
		default:
			advice = cmp.Or(spelling.Common(p.text), spelling.List(p.text))
		}
		if advice != "" {
			warnings = append(warnings, r.field.noun(p.value)+" probably matches nobody: "+advice)
		}
	}
	return warnings
}

var (
	entra = regexp.MustCompile(`^https://(login\.microsoftonline\.(com|us)|sts\.windows\.net)/`)
	okta  = regexp.MustCompile(`^https://[^/]+\.okta(preview|-emea)?\.com(/|$)`)
)

func (r *Rule) providerWarning(p person.Provider, excepted bool) string {
	ours := NewSubject(&person.Claims{Issuer: p.Issuer, Realm: p.Name}, nil)
	switch f := r.field; {
	case p.Name == "":
	case f.name == realmName && !r.holds(ours.facts(f)):
		return "the field [realm.name] matches nobody, because the provider is named " + shown(p.Name)
	case f.claim == "iss" && !r.holds(ours.facts(f)):
		return "the field [iss] matches nobody, because the setting op.issuer is " + shown(p.Issuer)
	case f.name == Groups && excepted && (entra.MatchString(p.Issuer) || okta.MatchString(p.Issuer)):
		return "this provider sends only the groups that you select there, so [except] excludes nobody by any other group; list the groups that are allowed instead"
	case f.name == Groups && p.Issuer == "https://accounts.google.com" && p.GroupClaim == Groups:
		return "the field [groups] matches nobody, because Google sends no groups; map addresses instead"
	case (f.name == Username || f.claim == "email") && entra.MatchString(p.Issuer) && !p.TrustEmail &&
		slices.ContainsFunc(r.patterns, func(p pattern) bool { return strings.Contains(p.text, "@") }):
		return "an address matches nobody, because Entra ID marks none as verified; map groups, or the claim oid"
	}
	return ""
}

// contradiction says why no person can satisfy the parts of a rule. It finds the common cases only.
func (r *Rule) contradiction() string {
	if r.op == opAny && len(r.parts) == 0 {
		return "an empty [any] matches nobody"
	}
	if r.op != opAll {
		return ""
	}
	const maxCompared = 20 // the comparison is quadratic
	parts := r.parts[:min(len(r.parts), maxCompared)]
	for _, required := range parts {
		f, listed := required.field, required.exactValues()
		for _, other := range parts {
			single := f.name == Username || f.name == realmName || slices.Contains([]string{"sub", "iss", "email"}, f.claim)
			switch {
			case listed == nil:
			case other.op == opExcept && other.parts[0].field == f && !slices.ContainsFunc(listed, other.parts[0].misses):
				return "[all] matches nobody, because [except] excludes every value that it requires of " + shown(cmp.Or(f.claim, f.name))
			case other.field == f && single && !slices.ContainsFunc(listed, func(v value) bool { return !other.misses(v) }):
				return "[all] matches nobody, because a person has only one " + shown(cmp.Or(f.claim, f.name)) + "; list alternatives in one field, or use [any]"
			}
		}
	}
	return ""
}

// exactValues returns the values that a rule about a field accepts, or nil if they cannot be listed.
func (r *Rule) exactValues() (values []value) {
	const maxListed = 20
	for _, p := range r.patterns {
		if p.matches != nil || r.null || len(values) == maxListed {
			return nil
		}
		values = append(values, p.value)
	}
	return values
}

func (r *Rule) misses(v value) bool {
	return !r.holds(&facts{values: []value{v}, set: map[value]bool{v: true}})
}
