package gateway

import (
	"errors"
	"net/url"
	"slices"
	"strings"
	"unicode"
)

// This file reads what a gateway requires of a caller, such as role=read&users=true. A node
// reads it from each request, and `jeton gateway` from its flags.

// The names of parameters. The first four are conditions, which say who may pass.
const (
	ParamAccount   = "account"
	ParamRole      = "role"
	ParamPrivilege = "privilege"
	ParamService   = "service"   // its rules decide, so only ParamChallenge and ParamTokenHeader may accompany it
	ParamAudience  = "audience"  // the service behind the gateway
	ParamUsers     = "users"     // true also admits users
	ParamChallenge = "challenge" // basic makes a 401 offer only Basic
	// ParamTokenHeader says that the gateway knows the service's token_header, and withholds that header.
	ParamTokenHeader = "token_header"
)

// Requirement is a list of parameters, all of which must hold.
type Requirement []Parameter

// Parameter is one NAME=VALUE, without escapes.
type Parameter struct{ Name, Value string }

// errNoCondition is a requirement that does not say who may pass.
var errNoCondition = errors.New("it states no requirement")

// RequirementError is an invalid parameter.
type RequirementError struct {
	Parameter string
	// Why completes a sentence about the parameter. It quotes no value, so it can be logged.
	Why string
}

func (e *RequirementError) Error() string { return "a parameter of its requirement " + e.Why }

// ParseRequirement reads a query string, in one pass and with one allocation unless it has escapes. Errors:
// *RequirementError, errNoCondition.
func ParseRequirement(query string) (Requirement, error) {
	r := make(Requirement, 0, 4)
	for pair := range strings.SplitSeq(query, "&") {
		if pair == "" {
			continue
		}
		name, value, _ := strings.Cut(pair, "=")
		name, nameErr := url.QueryUnescape(name)
		value, valueErr := url.QueryUnescape(value)
		if nameErr != nil || valueErr != nil || strings.Contains(pair, ";") {
			return nil, &RequirementError{pair, "has an invalid escape: write a percent sign as %25, and a semicolon as %3B"}
		}
		p := Parameter{name, value}
		if why := p.invalidAfter(r); why != "" {
			return nil, &RequirementError{pair, why}
		}
		r = append(r, p)
	}
	if !slices.ContainsFunc(r, Parameter.IsCondition) {
		return nil, errNoCondition
	}
	if r.Has(ParamService) && slices.ContainsFunc(r, func(p Parameter) bool {
		return p.Name != ParamService && p.Name != ParamChallenge && p.Name != ParamTokenHeader
	}) {
		return nil, &RequirementError{ParamService, "names a service, whose rules decide alone: leave out the other conditions"}
	}
	if r.Has(ParamTokenHeader) && !r.Has(ParamService) {
		return nil, &RequirementError{ParamTokenHeader, "is token_header, which is only for a service"}
	}
	return r, nil
}

// invalidAfter returns why the parameter cannot follow the earlier ones, or "".
func (p Parameter) invalidAfter(earlier Requirement) string {
	switch p.Name {
	case ParamAccount, ParamRole, ParamPrivilege:
		list := strings.ReplaceAll(p.Value, `\,`, "_") // without the commas that are part of a name
		empty := list == "" || list[0] == ',' || list[len(list)-1] == ',' || strings.Contains(list, ",,")
		if empty || p.Name == ParamPrivilege && !strings.Contains(p.Value, ":") {
			return p.wrongForm()
		}
		return ""
	case ParamService:
		if strings.Count(p.Value, "/") != 1 || strings.ContainsAny(p.Value, ",*") {
			return "must have the form service=NAMESPACE/NAME, with one service"
		}
	case ParamAudience:
		if p.Value == "" {
			return p.wrongForm()
		}
	case ParamUsers:
		if p.Value != "true" && p.Value != "false" {
			return "must be users=true or false"
		}
	case ParamChallenge:
		if p.Value != "basic" {
			return "must be challenge=basic"
		}
	case ParamTokenHeader:
		if p.Value == "" {
			return "must have the form token_header=HEADER"
		}
	default:
		return "must begin with service=, account=, role=, privilege=, audience=, users= or challenge="
	}
	if earlier.Has(p.Name) {
		return "repeats " + p.Name
	}
	return ""
}

func (p Parameter) wrongForm() string {
	if p.Name == ParamAudience {
		return "must have the form audience=URI, with one entry of the setting oauth.audiences"
	}
	form := map[string]string{ParamAccount: "NAMESPACE/SERVICE", ParamRole: "NAME", ParamPrivilege: "APPLICATION:PRIVILEGE"}[p.Name]
	return "must have the form " + p.Name + "=" + form + "; separate several values by commas, without spaces"
}

// IsCondition reports whether the parameter says who may pass.
func (p Parameter) IsCondition() bool {
	return p.Name == ParamAccount || p.Name == ParamRole || p.Name == ParamPrivilege || p.Name == ParamService
}

// Values splits a condition at its commas. A comma after a backslash is part of a name.
func (p Parameter) Values() []string {
	values := make([]string, 0, strings.Count(p.Value, ",")+1)
	for value := range strings.SplitSeq(p.Value, ",") {
		if last := len(values) - 1; last >= 0 && strings.HasSuffix(values[last], `\`) {
			values[last] = strings.TrimSuffix(values[last], `\`) + "," + value
		} else {
			values = append(values, value)
		}
	}
	return values
}

// Has reports whether a parameter has that name.
func (r Requirement) Has(name string) bool {
	return slices.ContainsFunc(r, func(p Parameter) bool { return p.Name == name })
}

// Vet returns a *RequirementError for a value that nobody can match. A node ignores such a value, so that the
// others in its list still count.
func (r Requirement) Vet() error {
	for _, p := range r {
		unmatchable := func(value string) bool {
			return value != strings.TrimSpace(value) || strings.ContainsFunc(value, unicode.IsControl) ||
				p.Name == ParamAccount && !strings.ContainsAny(value, "/*") ||
				p.Name == ParamPrivilege && !strings.Contains(value, ":")
		}
		if slices.ContainsFunc(p.Values(), unmatchable) {
			return &RequirementError{p.Name + "=" + p.Value, p.wrongForm()}
		}
	}
	return nil
}

// String returns a query string of letters, digits and - _ . ~ / : , * % & =.
func (r Requirement) String() string {
	readable := strings.NewReplacer("%2F", "/", "%3A", ":", "%2C", ",", "%2A", "*", "+", "%20")
	var pairs []string
	for _, p := range r {
		pairs = append(pairs, p.Name+"="+readable.Replace(url.QueryEscape(p.Value)))
	}
	return strings.Join(pairs, "&")
}
