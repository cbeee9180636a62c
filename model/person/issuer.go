package person

import (
	"net/url"

	"jeton/internal/codes"
)

// IssuerWarning says why people cannot sign in through a provider with that value of the cluster
// setting oauth.issuer. Such a value is allowed, because workloads may need it as their audience.
func IssuerWarning(issuer string) codes.Problem {
	u, err := url.Parse(issuer)
	if err != nil || u.Path == "" {
		return codes.Problem{}
	}
	return codes.ProblemIssuerHasPath.New("oauth.issuer has the path "+u.EscapedPath()+", below which Jeton has no sign-in pages, so signing in through the provider fails",
		"set it to "+u.Scheme+"://"+u.Host+". If workloads' JWTs name the current value, first make that the audience of their issuers")
}
