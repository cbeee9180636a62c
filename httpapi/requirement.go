package httpapi

import (
	"net/http"
	"net/url"
	"strings"

	"jeton/auth"
	"jeton/model/gateway"
	"jeton/model/service"
)

// statedRequirement is what a gateway requires of a caller, and how it wants callers to be challenged.
type statedRequirement struct {
	auth.GatewayRequirement
	text string // as the gateway has written it
	// basicOnly is for clients that can send a token only as a password. nginx 1.22 passes on
	// only the first challenge, and registry clients take the realm of Bearer for a URL.
	basicOnly bool
	// service, if not "", decides by its rules about the caller's request.
	service string
	request service.Request
	// tokenHeader is the service's token_header, as the gateway knows it.
	tokenHeader string
	// anyTokenHeader is set for a gateway that need not state tokenHeader. Generated configurations and
	// guards must, because they remove only the headers that they were made for.
	anyTokenHeader bool
}

const gatewayBasicChallenge = `Basic realm="security", charset="UTF-8"`

// challenges are those of RFC 6750 and RFC 7617. Browsers ask for a password when they are offered
// Basic, so it is offered only if the gateway asks for it or admits users.
func (want statedRequirement) challenges(e *auth.AuthenticationError) []string {
	if want.basicOnly {
		return []string{gatewayBasicChallenge}
	}
	challenges := []string{`Bearer realm="security"`}
	if e.Kind == auth.BadJWT {
		challenges[0] = jwtChallenge(e.Reason)
	} else if e.Kind != auth.MissingCredentials {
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
func requirementOf(hr *http.Request) (statedRequirement, error) {
	if rest, is := checkedTarget(hr); is {
		return checkedService(hr, rest), nil
	}
	const example = "?account=NAMESPACE/SERVICE, ?role=NAME or ?privilege=APPLICATION:PRIVILEGE"
	text, todo := hr.URL.RawQuery, "in the gateway's configuration, add "+example+" to the address "+gatewayPath
	if hr.URL.EscapedPath() == gatewayPath {
		for _, uri := range hr.Header.Values(forwardedURIHeader) {
			if _, query, _ := strings.Cut(uri, "?"); query != "" && sameQuery(text, query) {
				return statedRequirement{}, &requirementError{"its query is the one that the client sent", todo}
			}
		}
	} else {
		text = hr.Header.Get(requireHeader)
		todo = "in the gateway's configuration, set the header " + requireHeader + " to account=NAMESPACE/SERVICE, role=NAME or privilege=APPLICATION:PRIVILEGE"
		if len(hr.Header.Values(requireHeader)) > 1 { // users=true of a client would loosen the gateway's
			return statedRequirement{}, &requirementError{"it has several requirements, and the client may have sent one", todo}
		}
	}
	want, err := parseRequirement(text)
	if err != nil {
		return statedRequirement{}, &requirementError{err.Error(), todo}
	}
	if want.service != "" {
		want.request = forwardedRequest(hr)
		want.anyTokenHeader = want.tokenHeader == "" && hr.URL.EscapedPath() == gatewayPath && hr.Header[guardHeader] == nil
	}
	return want, nil
}

// sameQuery compares the parameters: a gateway may have dropped or reordered some of the client's.
func sameQuery(a, b string) bool {
	one, _ := url.ParseQuery(a)
	other, _ := url.ParseQuery(b)
	return one.Encode() == other.Encode()
}

func parseRequirement(text string) (statedRequirement, error) {
	parameters, err := gateway.ParseRequirement(text)
	want := statedRequirement{text: text}
	for _, p := range parameters {
		switch p.Name {
		case gateway.ParamUsers:
			want.Users = p.Value == "true"
		case gateway.ParamChallenge:
			want.basicOnly = true
		case gateway.ParamService:
			want.service = p.Value
		case gateway.ParamTokenHeader:
			want.tokenHeader = p.Value
		case gateway.ParamAudience:
			want.Audience = p.Value
		default:
			want.Conditions = append(want.Conditions, auth.GatewayCondition{Kind: auth.GatewayConditionKind(p.Name), Values: p.Values()})
		}
	}
	return want, err
}
