package service

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"jeton/internal/text/lazyregexp"
)

// UnknownMethod stands for overrides that contradict each other, or are no method. Only a rule for all
// methods admits it.
const UnknownMethod = "?"

// MethodOverride returns the method that a service may run in place of the request's own, or "". Besides the
// headers, it reads the parameter _method of the query.
func MethodOverride(h http.Header, query string) (method string) {
	add := func(list string) {
		for value := range strings.SplitSeq(list, ",") {
			switch value = strings.ToUpper(strings.TrimSpace(value)); {
			case value == "" || value == method:
			case method == "" && methodName.MatchString(value):
				method = value
			default:
				method = UnknownMethod
			}
		}
	}
	for name, values := range h {
		if HeaderAmong(MethodHeaders, name) {
			add(strings.Join(values, ","))
		}
	}
	for parameter := range strings.FieldsFuncSeq(query, func(r rune) bool { return r == '&' || r == ';' }) {
		if name, value, _ := strings.Cut(parameter, "="); isMethodParameter(unescaped(name)) {
			add(unescaped(value))
		}
	}
	return method
}

var methodName = lazyregexp.New(`^[A-Z-]{1,32}$`)

// isMethodParameter reads a name as PHP does, which skips leading spaces, ends at a NUL or at the
// bracket of an array, and takes a dot for an underscore.
func isMethodParameter(name string) bool {
	name = strings.TrimLeft(name, " ")
	if end := strings.IndexAny(name, "[\x00"); end >= 0 {
		name = name[:end]
	}
	return strings.EqualFold(name, "_method") || strings.EqualFold(name, ".method")
}

// unescaped decodes a part of a query. Like most services, it leaves an invalid escape as it is.
func unescaped(part string) string {
	if !strings.ContainsAny(part, "%+") {
		return part
	}
	return queryEscape.ReplaceAllStringFunc(part, func(escape string) string {
		decoded, _ := url.QueryUnescape(escape) // the pattern has checked it
		return decoded
	})
}

var queryEscape = lazyregexp.New(`\+|%[[:xdigit:]]{2}`)

var origin = lazyregexp.New(`^https?://[\w.:\[\]-]+`)

// HeadersReroute reports whether a header could make a service run a different path from that of the target.
// A header that only repeats the target cannot. X-Forwarded-Uri does not count, because gateways state
// the target in it.
func HeadersReroute(h http.Header, target string) bool {
	differs := func(value string) bool { return origin.ReplaceAllString(value, "") != target }
	for name, values := range h {
		if name != "X-Forwarded-Uri" && HeaderAmong(PathHeaders, name) && (!HeaderAmong(wholePath, name) || slices.ContainsFunc(values, differs)) {
			return true
		}
	}
	return false
}

// IsPreflight reports whether a request is what the Fetch standard calls a CORS-preflight request.
func IsPreflight(method string, h http.Header) bool {
	return method == http.MethodOptions && h.Get("Origin") != "" && h.Get("Access-Control-Request-Method") != ""
}
