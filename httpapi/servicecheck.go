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
var checkRoute = route{path: strings.TrimSuffix(checkPath, "/"), reads: true}

// checkedTarget returns what follows checkPath in a request's target. It reads the target as it was
// sent: after decoding or cleaning, a caller's path could name a different service.
func checkedTarget(hr *http.Request) (rest string, is bool) {
	return strings.CutPrefix(sentTarget(hr), checkPath)
}

// sentTarget returns a request's path and query as they were sent, without a scheme and a host.
func sentTarget(hr *http.Request) string {
	if !hr.URL.IsAbs() {
		return hr.RequestURI
	}
	_, rest, _ := strings.Cut(hr.RequestURI, "//")
	return rest[max(0, strings.IndexAny(rest, "/?")):]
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
func forwardedRequest(hr *http.Request) service.Request {
	only := func(name string) string {
		if len(hr.Header[name]) != 1 {
			return ""
		}
		return hr.Header[name][0]
	}
	stated := service.Request{Method: only("X-Forwarded-Method"), Target: only(forwardedURIHeader)}
	if hr.URL.Path == gatewayPath || hr.URL.Path == gatewayPath+"/" {
		return stated
	}
	// Envoy repeats the caller's request below gatewayPath. Headers that contradict it are the caller's.
	repeated := strings.TrimPrefix(sentTarget(hr), gatewayPath)
	if stated.Method != hr.Method || stated.Target != repeated && "/"+stated.Target != repeated {
		return service.Request{}
	}
	return stated
}

// checkService returns the caller that the service is told about. It sets the two headers that replace
// the caller's credential: empty, unless the service may get the value.
func (s *server) checkService(ctx context.Context, r *request, claims gatewayClaims, response http.Header) (security.Identity, error) {
	h := claims.Header
	passage, err := s.security.CheckService(ctx, security.ServiceRequest{
		Service: claims.want.service, Request: claims.want.request,
		Authorizations: h["Authorization"], Keys: h[keyHeader], Address: claims.address(), Guard: h.Get(guardHeader),
	})
	if r.who, r.read = passage.Caller, r.report.Read(); err == nil {
		values := []string{passage.Authorization, passage.Key}
		response["Authorization"], response[keyHeader] = values[:1:1], values[1:]
	}
	if passage.Yes != nil {
		s.answerGuard(h.Get(guardHeader), passage.Yes, response)
	}
	return passage.Caller, err
}
