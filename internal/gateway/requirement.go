package gateway

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode"
)

// requirement says who may pass. All of its parameters must hold.
type requirement []parameter

type parameter struct{ Name, Value string }

// String returns a query string of letters, digits and - _ . ~ / : , * % & =.
func (r requirement) String() string {
	readable := strings.NewReplacer("%2F", "/", "%3A", ":", "%2C", ",", "%2A", "*", "+", "%20")
	var pairs []string
	for _, p := range r {
		pairs = append(pairs, p.Name+"="+readable.Replace(url.QueryEscape(p.Value)))
	}
	return strings.Join(pairs, "&")
}

func (r requirement) has(names ...string) bool {
	return slices.ContainsFunc(r, func(p parameter) bool { return slices.Contains(names, p.Name) })
}

// maxRequirement keeps a requirement within the longest line or word that every gateway reads.
const maxRequirement = 2000

// parseRequirement refuses what no caller could meet, so that a mistake shows now and not as a 403.
func parseRequirement(queries []string) (r requirement, err error) {
	for _, query := range queries {
		for pair := range strings.SplitSeq(strings.TrimPrefix(query, "?"), "&") {
			name, escaped, _ := strings.Cut(pair, "=")
			value, err := url.PathUnescape(escaped) // a plus sign stands for itself, as in role=c++
			if err != nil {
				return nil, fmt.Errorf("--require %q has an invalid escape: write a percent sign as %%25", pair)
			}
			p := parameter{name, value}
			if why := p.invalid(r); why != "" {
				return nil, fmt.Errorf("--require %q %s", pair, why)
			}
			r = append(r, p)
		}
	}
	switch {
	case !r.has("account", "role", "privilege"):
		return nil, errors.New("say who may pass, with --require account=NAMESPACE/SERVICE, role=NAME or privilege=APPLICATION:PRIVILEGE")
	case len(r.String()) > maxRequirement:
		return nil, fmt.Errorf("--require is longer than %d bytes: give the accounts a role, and require that", maxRequirement)
	}
	return r, nil
}

// invalid returns why the parameter cannot follow the earlier ones, or "".
func (p parameter) invalid(earlier requirement) string {
	var form string
	valid := func(string) bool { return true }
	switch p.Name {
	case "account":
		form, valid = "NAMESPACE/SERVICE", func(s string) bool { return strings.ContainsAny(s, "/*") }
	case "role":
		form = "NAME"
	case "privilege":
		form, valid = "APPLICATION:PRIVILEGE", func(s string) bool { return strings.Contains(s, ":") }
	case "users":
		return p.oneOf(earlier, "true", "false")
	case "challenge":
		return p.oneOf(earlier, "basic")
	default:
		return "must begin with account=, role=, privilege=, users= or challenge="
	}
	for item := range strings.SplitSeq(strings.ReplaceAll(p.Value, `\,`, "_"), ",") { // a backslash makes a comma part of a name
		if item == "" || item != strings.TrimSpace(item) || strings.ContainsFunc(item, unicode.IsControl) || !valid(item) {
			return "must have the form " + p.Name + "=" + form + "; separate several values by commas, without spaces"
		}
	}
	return ""
}

func (p parameter) oneOf(earlier requirement, choices ...string) string {
	switch {
	case earlier.has(p.Name):
		return "repeats " + p.Name
	case !slices.Contains(choices, p.Value):
		return "must be " + p.Name + "=" + strings.Join(choices, " or ")
	}
	return ""
}
