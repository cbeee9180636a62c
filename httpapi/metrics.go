package httpapi

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/labstack/echo/v4"

	"jeton/auth"
)

// metrics returns the node's metrics to callers with the privilege to monitor.
func (s *server) metrics(ctx context.Context, r *request) (answer, error) {
	if err := s.ops.Metrics(ctx, r.who); err != nil {
		return answer{}, err
	}
	kind, body, err := s.expose(r.media.header)
	return answer{status: http.StatusOK, text: string(body), kind: kind}, err
}

// Observation describes one request for the metrics. Its strings have few possible values: none
// comes from a client, and none identifies anybody.
type Observation struct {
	Method string // "other" if no route has it
	Route  string // as in the table of routes, or "none"
	Status int
	Took   time.Duration
	// Authentication is nil if the request was answered before its caller was authenticated, and
	// for the accepted credential of a guard's own request.
	Authentication *Authentication
}

// GuardLeaseRoute is the Route of a guard's renewals. The node holds them open on purpose, so Took is
// not a latency.
const GuardLeaseRoute = "/_jeton/service/:namespace/:name/_lease"

// Authentication is the result of authenticating a request's caller.
type Authentication struct {
	Outcome string // OutcomeAccepted, OutcomeRefused or OutcomeUndecided
	Realm   string // that accepted the credential, or "none"
	Type    string // "realm" for a name and a password, "token", or "none"
	Read    string // see auth.Report; "none" if nothing was looked up
}

// The outcomes of an authentication.
const (
	OutcomeAccepted  = "accepted"
	OutcomeRefused   = "refused"
	OutcomeUndecided = "undecided" // the node could not check the credential, or not in time
)

// none is the label for a missing value.
const none = "none"

func observationOf(c echo.Context, r *request, took time.Duration) Observation {
	o := Observation{Method: r.method, Route: none, Status: c.Response().Status, Took: took}
	if r.route != nil {
		o.Route = r.route.path
		o.Authentication = authenticationResult(c, r)
	}
	if !slices.Contains(observedMethods, r.method) {
		o.Method = "other"
	}
	return o
}

// observedMethods are the methods that get a label of their own. Clients can invent others.
var observedMethods = []string{
	http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodDelete, http.MethodOptions,
}

// authenticationResult derives the result from the request and its status. Authentication is the
// first step of a closed route that can fail with 401 or 5xx.
func authenticationResult(c echo.Context, r *request) *Authentication {
	status := c.Response().Status
	a := &Authentication{Outcome: OutcomeAccepted, Realm: none, Type: schemeType(r.authorization), Read: none}
	if r.report.TokenInBasic() {
		a.Type = auth.TypeToken
	}
	switch {
	case r.route.path == consoleSignIn && r.method == http.MethodPost:
		return signInResult(status, r.report.Read())
	case r.route.open:
		return nil
	case r.route.guard && r.who.Username != "":
		return nil // an idle guard would look like two logins a second
	case r.who.Username != "":
		a.Realm, a.Type = r.who.AuthenticationRealm().Name, r.who.Type
	case status == http.StatusUnauthorized || r.refusedJWT:
		a.Outcome = OutcomeRefused
	case status >= http.StatusInternalServerError:
		a.Outcome = OutcomeUndecided
	default:
		return nil // refused before authentication
	}
	if r.read != "" {
		a.Read = r.read
	}
	return a
}

// schemeType returns the kind of credential in the value of an Authorization header.
func schemeType(authorization string) string {
	scheme, _, _ := strings.Cut(authorization, " ")
	switch {
	case strings.EqualFold(scheme, "Basic"):
		return "realm"
	case strings.EqualFold(scheme, "Bearer"):
		return "token"
	default:
		return none
	}
}
