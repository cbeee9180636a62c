package httpapi

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/labstack/echo/v4"

	"jeton/auth"
	"jeton/auth/audit"
	"jeton/internal/system/logthrottle"
	"jeton/protect"
)

// Gateways such as nginx ask /_jeton/auth whether a request may pass. The question carries
// headers, and sometimes the path, the query and the body, of a client that may be hostile. So
// it does not go through the checks and the router of the API: these would answer 400, or 200
// for OPTIONS.

const (
	gatewayPath = "/_jeton/auth"
	// requireHeader states the requirement of a gateway that appends the client's path and
	// query to gatewayPath, as Envoy does.
	requireHeader = "X-Jeton-Require"
	// forwardedURIHeader has the client's path and query.
	forwardedURIHeader = "X-Forwarded-Uri"
)

var identityHeaders = [...]string{"Remote-User", "Remote-Groups", "X-Jeton-Token", "X-Jeton-Trust", "X-Jeton-Subject"}

// gatewayRoute is not in the table of routes. It names the requests in logs and metrics.
var gatewayRoute = route{path: gatewayPath, reads: true}

// asksForGateway reports whether a gateway sent the request. Any text may follow the path, not
// only one that begins with a slash: a client of Envoy can send OPTIONS *.
func asksForGateway(hr *http.Request) bool {
	_, checks := checkedTarget(hr)
	return checks || strings.HasPrefix(hr.URL.EscapedPath(), gatewayPath)
}

// answerGateway responds with 200 and the headers about the caller if the request may pass.
func (s *server) answerGateway(c echo.Context) error {
	r, hr, h := requestOf(c), c.Request(), c.Response().Header()
	r.route = &gatewayRoute
	if _, checks := checkedTarget(hr); checks {
		r.route = &checkRoute
	}
	if hr.ContentLength != 0 && hr.ProtoMajor == 1 {
		// The server would wait for the body, which some gateways announce but do not send.
		h.Set("Connection", "close")
	}
	if s.awaitTurn(hr, r) != nil {
		return c.NoContent(http.StatusServiceUnavailable)
	}
	want, err := requirementOf(hr)
	claims := gatewayClaims{hr, want}
	ctx, cancel := r.begin(hr, s.requestTimeout, &auth.Request{URL: r, Gateway: claims})
	defer cancel()
	if e, ok := errors.AsType[*requirementError](err); ok {
		s.auth.AuditMisconfigured(ctx, e.why+": "+e.todo)
	}
	if err != nil {
		return err
	}
	var who auth.Identity
	if want.service != "" {
		var passage protect.Passage
		passage, err = s.checkService(ctx, r, claims, h)
		who, want.basicOnly = passage.Caller, want.basicOnly || passage.Challenge != ""
	} else {
		r.who, err = s.auth.AuthenticateFor(ctx, want.GatewayRequirement, hr.Header["Authorization"]...)
		if r.read = r.report.Read(); err == nil {
			who, err = s.protect.AuthorizeGateway(ctx, r.who, want.GatewayRequirement)
		}
	}
	if _, isPassword := errors.AsType[*auth.PermissionError](err); isPassword && want.basicOnly && r.who.Username == "" {
		err = &auth.AuthenticationError{Kind: auth.BadUser} // only a 401 makes git forget what it has stored, and ask again
	}
	if e, ok := errors.AsType[*auth.AuthenticationError](err); ok && e.Kind != auth.NotTried {
		h["WWW-Authenticate"] = want.challenges(e)
	}
	if err != nil {
		return err
	}
	// All of them are always set, so that a gateway overwrites those that the client sent.
	values := []string{who.Username, groupsOf(who), "", "", ""}
	if who.Token != nil {
		values[2] = who.Token.Name
	}
	if w := who.Workload; w != nil {
		values[3], values[4] = w.Trust, percentEncoded(w.Subject)
	}
	for i, name := range identityHeaders {
		h[name] = values[i : i+1 : i+1]
	}
	return c.NoContent(http.StatusOK)
}

// failGateway responds with a status alone: 401, 403, or 503 if this node cannot decide.
func (s *server) failGateway(err error, c echo.Context) {
	_ = c.NoContent(s.gatewayStatus(c.Request().Context(), requestOf(c), err))
}

// gatewayClaims is a gateway's request, and the requirement that it states.
type gatewayClaims struct {
	*http.Request
	want statedRequirement
}

// address returns the caller's address. Each proxy appends that of its client, so the gateway has
// written the last one.
func (g gatewayClaims) address() string {
	addresses := strings.Join(g.Header["X-Forwarded-For"], ",")
	return strings.TrimSpace(addresses[strings.LastIndexByte(addresses, ',')+1:])
}

// Audited implements auth.Request.Gateway. It leaves out the client's query, which may have
// secrets.
func (g gatewayClaims) Audited() audit.Gateway {
	claimed := audit.Gateway{Requirement: g.want.text, Address: g.address()}
	switch original := g.Header.Get("X-Original-Url"); {
	case strings.HasPrefix(sentTarget(g.Request), checkPath):
		claimed.Host, claimed.Method, claimed.Path = g.Host, g.want.request.Method, g.want.request.Target
	case g.Header[forwardedURIHeader] != nil:
		claimed.Host, claimed.Method = g.Header.Get("X-Forwarded-Host"), g.Header.Get("X-Forwarded-Method")
		claimed.Path, _, _ = strings.Cut(g.Header.Get(forwardedURIHeader), "?")
	case original != "": // ingress-nginx
		if u, err := url.Parse(original); err == nil {
			claimed.Host, claimed.Method, claimed.Path = u.Host, g.Header.Get("X-Original-Method"), u.EscapedPath()
		}
	case g.URL.Path != gatewayPath: // Envoy repeats the client's request below this path
		claimed.Host, claimed.Method, claimed.Path = g.Host, g.Method, strings.TrimPrefix(g.URL.EscapedPath(), gatewayPath)
	}
	return claimed
}

// groupsOf lists the caller's roles. It leaves out a role whose name has a comma, which services
// would read as several roles.
func groupsOf(who auth.Identity) string {
	roles, hasComma := who.Roles, func(role string) bool { return strings.Contains(role, ",") }
	if slices.ContainsFunc(roles, hasComma) {
		roles = slices.DeleteFunc(slices.Clone(roles), hasComma)
	}
	return strings.Join(roles, ",")
}

// gatewayStatus returns the status for an error, and logs what the empty answer does not say.
func (s *server) gatewayStatus(ctx context.Context, r *request, err error) int {
	if e, ok := errors.AsType[*requirementError](err); ok {
		if s.refusals.Due(e.why, logthrottle.Others) {
			s.log.Warn("a gateway's request was refused because "+e.why+": "+e.todo, "request_id", r.id)
		}
		return http.StatusForbidden
	}
	if e, ok := errors.AsType[*auth.PermissionError](err); ok {
		if s.refusals.Due(e.Caller.Username+" "+e.Unmet, logthrottle.Others) {
			why := "the caller does not meet its requirement"
			for _, role := range e.MissingRoles {
				why += "; role " + role + " does not exist"
			}
			s.log.Warn("a gateway's request was refused because "+why, "user", e.Caller.Username, "required", e.Unmet, "request_id", r.id)
		}
		return http.StatusForbidden
	}
	// NotTried: this node accepts no service tokens, because it serves clients without TLS.
	if e, ok := errors.AsType[*auth.AuthenticationError](err); ok && e.Kind != auth.NotTried {
		return http.StatusUnauthorized
	}
	_, known := describe(r, err)
	s.logFailure(ctx, r, err, known)
	return http.StatusServiceUnavailable
}
