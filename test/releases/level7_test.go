package releases

import (
	"fmt"
	"net/http"

	"jeton/security/token"
)

const renewal = "/_jeton/renewal"

// confinedToken returns an access token of the caller that is valid only at the service.
func (n *node) confinedToken(authorization, service string) string {
	n.t.Helper()
	return n.as(authorization, http.MethodPost, "/oauth2/token", "grant_type=client_credentials&service="+service).AccessToken
}

// nextValue returns a new value of a renewable token, and the request that renews the token to it.
func (n *node) nextValue(value string) (next, request string) {
	n.t.Helper()
	bearer, ok := token.ParseBearer(value)
	if !ok {
		n.t.Fatalf("%q is not a service token", value)
	}
	bearer.Secret = token.NewSecret()
	return bearer.Encode(), fmt.Sprintf(`{"hash":%q}`, token.HashFast(bearer.Secret).Text())
}
