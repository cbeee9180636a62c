package gateway

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// maxRequirement keeps a requirement within the longest line or word that every gateway reads.
const maxRequirement = 2000

// literal lets a plus sign and a semicolon in a flag stand for themselves, as in role=c++.
var literal = strings.NewReplacer("+", "%2B", ";", "%3B")

// parseRequirement refuses what no caller could meet, so that a mistake shows now and not as a 403.
func parseRequirement(flags []string) (Requirement, error) {
	var pairs []string
	for _, query := range flags {
		pairs = append(pairs, strings.Split(literal.Replace(strings.TrimPrefix(query, "?")), "&")...)
	}
	if slices.Contains(pairs, "") { // an unset variable must not drop a condition
		return nil, errors.New("--require has an empty parameter: each must begin with service=, account=, role=, privilege=, audience=, users= or challenge=")
	}
	r, err := ParseRequirement(strings.Join(pairs, "&"))
	if err == nil {
		err = r.Vet()
	}
	if e, ok := errors.AsType[*RequirementError](err); ok {
		return nil, fmt.Errorf("--require %q %s", e.Parameter, e.Why)
	}
	firstAccount := slices.IndexFunc(r, func(p Parameter) bool { return p.Name == ParamAccount })
	switch {
	case err != nil:
		return nil, errors.New("say who may pass, with --services PATTERN, or with --require account=NAMESPACE/SERVICE, role=NAME or privilege=APPLICATION:PRIVILEGE")
	case r[firstAccount+1:].Has(ParamAccount): // a caller can have several roles or privileges
		return nil, errors.New("a caller has one account, which would have to match every account= in --require; to admit any of several, give them separated by commas, as in account=shop/web,shop/batch")
	case len(r.String()) > maxRequirement:
		return nil, fmt.Errorf("--require is longer than %d bytes: give the accounts a role, and require that", maxRequirement)
	}
	return r, nil
}

// valueOf returns the value of the first parameter with this name, or "".
func valueOf(r Requirement, name string) string {
	for _, p := range r {
		if p.Name == name {
			return p.Value
		}
	}
	return ""
}
