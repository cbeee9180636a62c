package httpapi

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"jeton/security"
)

// requirement is what a gateway requires of a caller, and how it wants callers to be challenged.
type requirement struct {
	security.GatewayRequirement
	text string // as the gateway has written it
	// basicOnly is for clients that can send a token only as a password. nginx 1.22 passes on
	// only the first challenge, and registry clients take the realm of Bearer for a URL.
	basicOnly bool
}

const gatewayBasicChallenge = `Basic realm="security", charset="UTF-8"`

// challenges are those of RFC 6750 and RFC 7617. Browsers ask for a password when they are offered
// Basic, so it is offered only if the gateway asks for it or admits users.
func (want requirement) challenges(e *security.AuthenticationError) []string {
	if want.basicOnly {
		return []string{gatewayBasicChallenge}
	}
	challenges := []string{`Bearer realm="security"`}
	if e.Kind != security.MissingCredentials {
		challenges[0] += `, error="invalid_token"`
	}
	if want.Users {
		challenges = append(challenges, gatewayBasicChallenge)
	}
	return challenges
}

// requirementError is a requirement that nobody can meet, because the gateway did not state it
// properly.
type requirementError struct{ why, todo string }

func (e *requirementError) Error() string { return e.why }

// requirementOf returns what the gateway requires. It never returns what a client has written.
func requirementOf(hr *http.Request) (requirement, error) {
	const example = "?account=NAMESPACE/SERVICE, ?role=NAME or ?privilege=APPLICATION:PRIVILEGE"
	text, todo := hr.URL.RawQuery, "in the gateway's configuration, add "+example+" to the address "+gatewayPath
	if hr.URL.EscapedPath() == gatewayPath {
		for _, uri := range hr.Header.Values(forwardedURIHeader) {
			if _, query, _ := strings.Cut(uri, "?"); query != "" && sameQuery(text, query) {
				return requirement{}, &requirementError{"its query is the one that the client sent", todo}
			}
		}
	} else {
		text = hr.Header.Get(requireHeader)
		todo = "in the gateway's configuration, set the header " + requireHeader + " to account=NAMESPACE/SERVICE, role=NAME or privilege=APPLICATION:PRIVILEGE"
		if len(hr.Header.Values(requireHeader)) > 1 { // users=true of a client would loosen the gateway's
			return requirement{}, &requirementError{"it has several requirements, and the client may have sent one", todo}
		}
	}
	want, why := parseRequirement(text)
	if why != "" {
		return requirement{}, &requirementError{why, todo}
	}
	return want, nil
}

// sameQuery compares the parameters: a gateway may have dropped or reordered some of the client's.
func sameQuery(a, b string) bool {
	one, _ := url.ParseQuery(a)
	other, _ := url.ParseQuery(b)
	return one.Encode() == other.Encode()
}

// parseRequirement returns why a requirement is invalid, or "".
func parseRequirement(text string) (want requirement, why string) {
	want.text = text
	values, err := url.ParseQuery(text)
	if err != nil {
		return want, "its requirement is not a valid query string"
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		for _, value := range values[name] {
			kind := security.GatewayConditionKind(name)
			switch kind {
			case "users":
				if len(values[name]) > 1 || value != "true" && value != "false" {
					return want, "[users] must be true or false"
				}
				want.Users = value == "true"
				continue
			case "challenge":
				if len(values[name]) > 1 || value != "basic" {
					return want, "[challenge] must be basic"
				}
				want.basicOnly = true
				continue
			case security.RequireAccount, security.RequireRole, security.RequirePrivilege:
			default:
				return want, "its requirement has an unknown parameter"
			}
			list := splitValues(value)
			if slices.Contains(list, "") || kind == security.RequirePrivilege && !strings.Contains(value, ":") {
				return want, "the value of [" + name + "] in its requirement is invalid"
			}
			want.Conditions = append(want.Conditions, security.GatewayCondition{Kind: kind, Values: list})
		}
	}
	if len(want.Conditions) == 0 {
		return want, "it states no requirement"
	}
	return want, ""
}

// splitValues splits a list at its commas. A comma after a backslash is part of a name.
func splitValues(list string) (values []string) {
	for value := range strings.SplitSeq(list, ",") {
		if last := len(values) - 1; last >= 0 && strings.HasSuffix(values[last], `\`) {
			values[last] = strings.TrimSuffix(values[last], `\`) + "," + value
		} else {
			values = append(values, value)
		}
	}
	return values
}
