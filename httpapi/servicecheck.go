package httpapi

import (
	"context"
	"net/http"
	"strings"

	"jeton/security"
	"jeton/security/service"
)

// checkPath is for gateways that can state only a path. The service's name follows it, and then the
// caller's own path.
const checkPath = "/_jeton/check/"

// keyHeader has the credential of a request for a service that has no Authorization header.
const keyHeader = "X-Api-Key"

// checkRoute is not in the table of routes, like gatewayRoute.
var checkRoute = route{path: checkPath + ":namespace/:name", reads: true}

// checkedTarget returns what follows checkPath in a request's target. It reads the target as it was
// sent: after decoding or cleaning, a caller's path could name a different service.
func checkedTarget(hr *http.Request) (rest string, is bool) {
	return strings.CutPrefix(hr.RequestURI, checkPath)
}

// checkedService returns the requirement of a request below checkPath. It believes no header.
func checkedService(method, rest string) statedRequirement {
	path, _, _ := strings.Cut(rest, "?")
	parts := strings.SplitN(path, "/", 3)
	want := statedRequirement{service: strings.Join(parts[:min(len(parts), 2)], "/")}
	want.text = "service=" + want.service
	if len(parts) == 3 { // without a path, the method may be the gateway's own
		want.request = service.Request{Method: method, Target: path[len(want.service):]}
	}
	return want
}

// forwardedRequest returns the caller's request as a gateway states it in headers. A repeated header
// states nothing, because the caller may have sent one of its values.
func forwardedRequest(h http.Header) service.Request {
	only := func(name string) string {
		if len(h[name]) != 1 {
			return ""
		}
		return h[name][0]
	}
	return service.Request{Method: only("X-Forwarded-Method"), Target: only(forwardedURIHeader)}
}

// checkService returns the caller that the service is told about. It sets the two headers that replace
// the caller's credential: empty, unless the service may get the value.
func (s *server) checkService(ctx context.Context, r *request, claims gatewayClaims, response http.Header) (security.Identity, error) {
	h := claims.Header
	passage, err := s.security.CheckService(ctx, security.ServiceRequest{
		Service: claims.want.service, Request: claims.want.request,
		Authorizations: h["Authorization"], Keys: h[keyHeader], Address: claims.address(),
	})
	if r.who, r.read = passage.Caller, r.report.Read(); err == nil {
		values := []string{passage.Authorization, passage.Key}
		response["Authorization"], response[keyHeader] = values[:1:1], values[1:]
	}
	return passage.Caller, err
}
