package rolemapping

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/spelling"
	"jeton/model/person"
)

const maxWarnings = 10

// Warnings returns what a person should know about a valid mapping.
func (m *Mapping) Warnings() []string { return m.WarningsAt(person.Provider{}) }

// WarningsAt adds to Warnings what follows from the provider's settings. A stored mapping can have mistakes.
func (m *Mapping) WarningsAt(provider person.Provider) []string {
	warnings := append(m.Mistakes(provider), m.collect(func(r *Rule, excepted bool) []string {
		return []string{r.fieldWarning(excepted), r.providerWarning(provider, excepted)}
	})...)
	if m.MatchesEverybody() && !isPublic(provider) {
		warnings = slices.Insert(warnings, 0, everybody)
	}
	if len(warnings) > maxWarnings {
		return append(warnings[:maxWarnings], "further warnings about this role mapping are left out")
	}
	return warnings
}

const everybody = "the [rules] match everybody who can sign in at the provider, unless an [except] keeps them out; " +
	"at a public provider such as Google, that is anybody in the world, so require a group, a name or a claim"

const google, gitLab = "https://accounts.google.com", "https://gitlab.com"

// isPublic reports whether anybody can create an account at the provider.
func isPublic(p person.Provider) bool { return p.Issuer == google || p.Issuer == gitLab }

// Mistakes returns what no write may introduce. A mistake has the same text in every version of a mapping.
func (m *Mapping) Mistakes(provider person.Provider) (mistakes []string) {
	if isPublic(provider) && m.MatchesEverybody() {
		mistakes = append(mistakes, everybody)
	}
	return append(mistakes, m.collect(func(r *Rule, excepted bool) []string {
		return slices.Concat([]string{r.contradiction(), r.fieldMistake(excepted)}, r.valueMistakes(provider, excepted), r.luceneWarnings(excepted))
	})...)
}

// collect returns the distinct messages about the parts of an enabled mapping's rule.
func (m *Mapping) collect(examine func(r *Rule, excepted bool) []string) (messages []string) {
	rule, err := Parse(m.Rules)
	if err != nil || !m.Enabled {
		return nil
	}
	seen := map[string]bool{"": true}
	rule.walk(false, func(r *Rule, excepted bool) {
		for _, message := range examine(r, excepted) {
			if !seen[message] {
				seen[message], messages = true, append(messages, message)
			}
		}
	})
	return messages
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
var path = lazyregexp.New(`^[\w-]+(\.[\w-]+)+$`)

// never begins a message about a field that no person has.
func (f field) never(excepted bool) string {
	if excepted {
		return "an [except] with the field " + shown(cmp.Or(f.claim, f.name)) + " keeps everybody out"
	}
	return "the field " + shown(cmp.Or(f.claim, f.name)) + " matches nobody"
}

func (r *Rule) fieldMistake(excepted bool) string {
	switch f := r.field; {
	case f.name == dn:
		return f.never(excepted) + ", because people from the provider have none; the names of LDAP groups are in [groups]"
	case slices.Contains(person.ProtocolClaims, f.claim):
		return f.never(excepted) + ", because that claim describes a token, and Jeton does not keep it"
	case spelling.Common(f.claim) != "":
		return "the field " + shown(f.claim) + " probably matches nobody: " + spelling.Common(f.claim)
	}
	return ""
}

// fieldWarning is about fields that are right if the provider sends such a claim.
func (r *Rule) fieldWarning(excepted bool) string {
	f := r.field
	the := "the field " + shown(cmp.Or(f.claim, f.name))
	switch pointer, isPointer := strings.CutPrefix(f.claim, "/"); {
	case r.null && !excepted:
		return "null in " + the + " gives the roles to people without a value, and a person can hide a claim by removing a scope; require a value instead"
	case isPointer:
		return f.never(excepted) + " unless a claim has that name; for a nested claim, write " + NestedField(strings.ReplaceAll(pointer, "/", "."))
	case path.MatchString(f.claim) && !f.nested && !excepted:
		return the + " gives no role if that claim is nested; write " + NestedField(f.claim) + ", or give --claim the name with a leading dot"
	}
	return ""
}

var (
	expressionWithoutSlashes = lazyregexp.New(`^\^|\.[*+]$|^\.[*+]|^\([^()]+\|[^()]+\)$`)
	dottedWildcard           = lazyregexp.New(`^[\w-]+(\.[\w-]+)+\.\*$`) // such as com.example.*
	pathWithSlash            = lazyregexp.New(`^(/[\w-]+){2,}/$`)
	anyTopGroup              = lazyregexp.New(`^[^/]*\*`)
)

func (r *Rule) valueMistakes(provider person.Provider, excepted bool) (mistakes []string) {
	for _, p := range r.patterns {
		advice := ""
		switch _, _, isPrincipal := person.Parse(p.text); {
		case !p.isString:
		case pathWithSlash.MatchString(p.text) && r.field.name == Groups:
			advice = "the final slash makes it a regular expression, so remove that slash from a group's path"
		case isExpression(p.text):
			advice = spelling.Common(strings.Trim(p.text, "/^$"))
		case provider.Issuer == gitLab && r.field.name == Groups && !excepted && anyTopGroup.MatchString(p.text):
			mistakes = append(mistakes, r.field.noun(p.value)+" matches groups that anybody can create at gitlab.com: give the top-level group's whole name")
		case p.text == "":
			advice = "it is empty"
		case strings.HasPrefix(p.text, "@") && (r.field.name == Username || r.field.claim == "email"):
			advice = "put * before the @ to match a whole domain"
		case isPrincipal && r.field.name == Username:
			advice = "give the name without oidc: and the ID, or use the field " + ClaimField("sub")
		case expressionWithoutSlashes.MatchString(p.text) && !dottedWildcard.MatchString(p.text):
			advice = "put a regular expression between slashes"
		case spelling.Common(p.text) == "" && spelling.List(p.text) != "":
			advice = spelling.List(p.text) + ", or put the value between slashes if it is one name"
		default:
			advice = spelling.Common(p.text)
		}
		if advice != "" {
			mistakes = append(mistakes, r.field.noun(p.value)+" probably matches nobody: "+advice)
		}
	}
	return mistakes
}

var (
	entra = lazyregexp.New(`^https://(login\.microsoftonline\.(com|us)|sts\.windows\.net)/`)
	okta  = lazyregexp.New(`^https://[^/]+\.okta(preview|-emea)?\.com(/|$)`)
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
	case f.name == Groups && p.Issuer == google && p.GroupClaim == Groups:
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
