// Package requirement reads what a gateway requires of a caller, such as role=read&users=true. A node
// reads it from each request, and `jeton gateway` from its flags.
package requirement

import (
	"errors"
	"net/url"
	"slices"
	"strings"
	"unicode"
)

// The names of parameters. The first four are conditions, which say who may pass.
const (
	Account   = "account"
	Role      = "role"
	Privilege = "privilege"
	Service   = "service"   // its rules decide, so only Challenge and TokenHeader may accompany it
	Audience  = "audience"  // the service behind the gateway
	Users     = "users"     // true also admits users
	Challenge = "challenge" // basic makes a 401 offer only Basic
	// TokenHeader says that the gateway knows the service's token_header, and withholds that header.
	TokenHeader = "token_header"
)

// Requirement is a list of parameters, all of which must hold.
type Requirement []Parameter

// Parameter is one NAME=VALUE, without escapes.
type Parameter struct{ Name, Value string }

// ErrNoCondition is a requirement that does not say who may pass.
var ErrNoCondition = errors.New("it states no requirement")

// Error is an invalid parameter.
type Error struct {
	Parameter string
	// Why completes a sentence about the parameter. It quotes no value, so it can be logged.
	Why string
}

func (e *Error) Error() string { return "a parameter of its requirement " + e.Why }

// Parse reads a query string, in one pass and with one allocation unless it has escapes. Errors:
// *Error, ErrNoCondition.
func Parse(query string) (Requirement, error) {
	r := make(Requirement, 0, 4)
	for pair := range strings.SplitSeq(query, "&") {
		if pair == "" {
			continue
		}
		name, value, _ := strings.Cut(pair, "=")
		name, nameErr := url.QueryUnescape(name)
		value, valueErr := url.QueryUnescape(value)
		if nameErr != nil || valueErr != nil || strings.Contains(pair, ";") {
			return nil, &Error{pair, "has an invalid escape: write a percent sign as %25, and a semicolon as %3B"}
		}
		p := Parameter{name, value}
		if why := p.invalidAfter(r); why != "" {
			return nil, &Error{pair, why}
		}
		r = append(r, p)
	}
	if !slices.ContainsFunc(r, Parameter.IsCondition) {
		return nil, ErrNoCondition
	}
	if r.Has(Service) && slices.ContainsFunc(r, func(p Parameter) bool { return p.Name != Service && p.Name != Challenge && p.Name != TokenHeader }) {
		return nil, &Error{Service, "names a service, whose rules decide alone: leave out the other conditions"}
	}
	if r.Has(TokenHeader) && !r.Has(Service) {
		return nil, &Error{TokenHeader, "is token_header, which is only for a service"}
	}
	return r, nil
}

// invalidAfter returns why the parameter cannot follow the earlier ones, or "".
func (p Parameter) invalidAfter(earlier Requirement) string {
	switch p.Name {
	case Account, Role, Privilege:
		list := strings.ReplaceAll(p.Value, `\,`, "_") // without the commas that are part of a name
		empty := list == "" || list[0] == ',' || list[len(list)-1] == ',' || strings.Contains(list, ",,")
		if empty || p.Name == Privilege && !strings.Contains(p.Value, ":") {
			return p.wrongForm()
		}
		return ""
	case Service:
		if strings.Count(p.Value, "/") != 1 || strings.ContainsAny(p.Value, ",*") {
			return "must have the form service=NAMESPACE/NAME, with one service"
		}
	case Audience:
		if p.Value == "" {
			return p.wrongForm()
		}
	case Users:
		if p.Value != "true" && p.Value != "false" {
			return "must be users=true or false"
		}
	case Challenge:
		if p.Value != "basic" {
			return "must be challenge=basic"
		}
	case TokenHeader:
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
	if p.Name == Audience {
		return "must have the form audience=URI, with one entry of the setting oauth.audiences"
	}
	form := map[string]string{Account: "NAMESPACE/SERVICE", Role: "NAME", Privilege: "APPLICATION:PRIVILEGE"}[p.Name]
	return "must have the form " + p.Name + "=" + form + "; separate several values by commas, without spaces"
}

// IsCondition reports whether the parameter says who may pass.
func (p Parameter) IsCondition() bool {
	return p.Name == Account || p.Name == Role || p.Name == Privilege || p.Name == Service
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

// Vet returns an *Error for a value that nobody can match. A node ignores such a value, so that the
// others in its list still count.
func (r Requirement) Vet() error {
	for _, p := range r {
		unmatchable := func(value string) bool {
			return value != strings.TrimSpace(value) || strings.ContainsFunc(value, unicode.IsControl) ||
				p.Name == Account && !strings.ContainsAny(value, "/*") ||
				p.Name == Privilege && !strings.Contains(value, ":")
		}
		if slices.ContainsFunc(p.Values(), unmatchable) {
			return &Error{p.Name + "=" + p.Value, p.wrongForm()}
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
