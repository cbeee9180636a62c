package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"

	"jeton/client/tokentext"
	"jeton/model/service"
	"jeton/protect"
)

// checkPath is for gateways that can state only a path. The service's name follows it, and then the
// caller's own path.
const checkPath = "/_jeton/check/"

// keyHeader has the credential of a request for a service that has no Authorization header.
const keyHeader = "X-Api-Key"

const (
	// anyPathHeader is true if the path has not decided. Otherwise the gateway removes service.PathHeaders.
	anyPathHeader = "X-Jeton-Any-Path"
	// tokenHeaderHeader tells a guard that has stated a wrong token_header the right one.
	tokenHeaderHeader = "X-Jeton-Token-Header"
	// envoyRemoveHeader makes Envoy remove a header that its configuration does not name.
	envoyRemoveHeader = "X-Envoy-Auth-Headers-To-Remove"
)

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

// checkedService returns the requirement of a request below checkPath. No header can name a different
// service, method or path.
func checkedService(hr *http.Request, rest string) statedRequirement {
	path, _, _ := strings.Cut(rest, "?")
	parts := strings.SplitN(path, "/", 3)
	want := statedRequirement{service: strings.Join(parts[:min(len(parts), 2)], "/"), anyTokenHeader: true}
	want.text = "service=" + want.service
	if len(parts) == 3 { // without a path, the method may be the gateway's own
		want.request = callersRequest(hr.Method, rest[len(want.service):], hr.Header)
		want.request.Target = path[len(want.service):] // the audit log must not get the query
	}
	return want
}

// callersRequest completes a method and a target with what the caller's headers say about them.
func callersRequest(method, target string, h http.Header) service.Request {
	_, query, _ := strings.Cut(target, "?")
	return service.Request{
		Method: method, Target: target,
		Override: service.MethodOverride(h, query), Rerouted: service.HeadersReroute(h, target), Preflight: service.IsPreflight(method, h),
	}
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
	stated := callersRequest(only("X-Forwarded-Method"), only(forwardedURIHeader), hr.Header)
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

// checkService lets a service's rules decide. If the request may pass, it sets the headers of the response
// that only services have.
func (s *server) checkService(ctx context.Context, r *request, claims gatewayClaims, response http.Header) (protect.Passage, error) {
	h, want := claims.Header, claims.want
	guard := h.Get(guardHeader)
	floor, err := guardFloor(h)
	if err != nil {
		return protect.Passage{}, err
	}
	passage, err := s.protect.CheckService(ctx, protect.ServiceRequest{
		Service: want.service, Request: want.request,
		Authorizations: h["Authorization"], Keys: h[keyHeader], Header: h,
		TokenHeader: want.tokenHeader, AnyTokenHeader: want.anyTokenHeader,
		Address: claims.address(), Guard: guard, GuardFloor: floor, GuardTicket: h.Get(ticketHeader),
	})
	r.who, r.read = passage.Caller, r.report.Read()
	if passage.Decision != nil {
		text, _ := json.Marshal(passage.Decision) // strings cannot fail
		response.Set(decisionHeader, string(text))
	}
	if e, ok := errors.AsType[*protect.TokenHeaderError](err); ok {
		if guard != "" { // it asks again, so the caller is not refused
			response.Set(tokenHeaderHeader, e.TokenHeader)
		} else {
			s.auth.AuditMisconfigured(ctx, "the gateway's configuration is outdated: "+e.Error())
		}
		err = &requirementError{e.Error(), "generate the gateway's configuration again, or upgrade the guard"}
	}
	if err != nil {
		return passage, err
	}
	answerPassage(passage, claims, response)
	if guard != "" && !strings.EqualFold(passage.TokenHeader, want.tokenHeader) {
		response.Set(tokenHeaderHeader, passage.TokenHeader)
	}
	if passage.Yes != nil {
		s.answerGuard(guard, passage.Yes, response)
	}
	return passage, nil
}

// answerPassage sets the headers by which the gateway replaces the caller's. One that may hold a
// credential is empty, unless the service may get its value.
func answerPassage(p protect.Passage, claims gatewayClaims, response http.Header) {
	values := []string{p.Authorization, p.Key, ""}
	if p.AnyPath {
		values[2] = "true"
	}
	response["Authorization"], response[keyHeader], response[anyPathHeader] = values[:1:1], values[1:2:2], values[2:]
	if p.TokenHeader == "" {
		return
	}
	var withheld []string
	if p.Key == "" {
		withheld = claims.Header.Values(p.TokenHeader)
	}
	response.Set("Authorization", strings.Join(tokentext.Without(claims.Header["Authorization"], withheld), ", "))
	response.Set(keyHeader, strings.Join(claims.Header[keyHeader], ", "))
	response.Set(p.TokenHeader, p.Key)
	if claims.want.anyTokenHeader && p.Key == "" {
		response.Set(envoyRemoveHeader, strings.ToLower(p.TokenHeader))
	}
}
