package httpapi

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"jeton/internal/codes"
)

// fault is an error response.
type fault struct {
	status     int
	kind       string // Elasticsearch's exception name; "" makes a flat body
	reason     string
	extra      object // keys between reason and header
	challenges []string
	allow      []string
	cause      *fault
	root       *fault // root cause; nil: the fault itself
	bare       bool   // a flat body without the status
	whole      object // the body itself, in place of the envelope
	code       codes.Code
	details    url.Values // parts of reason, for programs
}

func (f *fault) Error() string { return f.reason }

// flat returns a fault whose body has only a text and the status.
func flat(status int, reason string) *fault { return &fault{status: status, reason: reason} }

// noHandler is the response for a path without a route.
func noHandler(r *request) *fault {
	status := http.StatusBadRequest
	// OAuth clients try several discovery documents, and try the next one only after a 404.
	if strings.Contains(r.path+"/", "/.well-known/") {
		status = http.StatusNotFound
	}
	return &fault{
		status: status,
		reason: fmt.Sprintf("no handler found for uri [%s] and method [%s]", r.uri, r.method),
		bare:   true,
		code:   codes.UnknownRoute,
	}
}

func wrongMethod(r *request, allowed []string) *fault {
	f := flat(http.StatusMethodNotAllowed, fmt.Sprintf(
		"Incorrect HTTP method for uri [%s] and method [%s], allowed: [%s]", r.uri, r.method, strings.Join(allowed, ", ")))
	f.allow, f.code = allowed, codes.UnknownRoute
	return f
}

func lineTooLong() *fault {
	return &fault{
		status: http.StatusBadRequest,
		kind:   "too_long_http_line_exception",
		reason: fmt.Sprintf("An HTTP line is larger than %d bytes.", maxURI),
	}
}

// body returns the fault as JSON: the usual envelope, or one of the flat forms.
func (f *fault) body() object {
	switch {
	case f.whole != nil:
		return f.whole
	case f.bare:
		return object{{"error", f.reason}}
	case f.kind == "":
		return object{{"error", f.reason}, {"status", f.status}}
	}
	begin := f
	if f.root != nil {
		begin = f.root
	}
	root := slices.Concat(begin.describe(), begin.headerKey())
	envelope := slices.Concat(object{{"root_cause", []object{root}}}, f.describe(), f.causedBy(), f.headerKey())
	return object{{"error", envelope}, {"status", f.status}}
}

func (f *fault) describe() object {
	return slices.Concat(object{{"type", f.kind}, {"reason", f.reason}}, f.extra)
}

func (f *fault) causedBy() object {
	if f.cause == nil {
		return nil
	}
	return object{{"caused_by", f.cause.describe()}}
}

// headerKey repeats the challenges in the body: one as a string, several as an array.
func (f *fault) headerKey() object {
	switch len(f.challenges) {
	case 0:
		return nil
	case 1:
		return object{{"header", object{{"WWW-Authenticate", f.challenges[0]}}}}
	default:
		return object{{"header", object{{"WWW-Authenticate", f.challenges}}}}
	}
}

// maxErrorDetails keeps a response's headers within the 4 KB that nginx accepts by default.
const maxErrorDetails = 2048

// setHeaders sets the headers that belong to the fault.
func (f *fault) setHeaders(h http.Header) {
	// Every error has a code, because a client otherwise guesses the code from the reason.
	value := "code=" + string(cmp.Or(f.code, codes.Other))
	if details := f.details.Encode(); details != "" && len(details) <= maxErrorDetails {
		value += "&" + details
	}
	h.Set(errorHeader, value)
	if len(f.allow) > 0 {
		h.Set("Allow", strings.Join(f.allow, ","))
	}
	if len(f.challenges) > 0 {
		h["WWW-Authenticate"] = f.challenges
	}
}
