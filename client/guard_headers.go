package client

import (
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// Some headers make a service run a different path or method from the one that was checked. This file is
// a copy of what the nodes know about them, in jeton/model/service. A test compares the two.

var (
	pathHeaders = []string{
		"X-Original-Url", "X-Rewrite-Url", "X-Original-Uri", "X-Forwarded-Uri", "X-Envoy-Original-Path", "X-Replaced-Path",
		"Script-Name", "Path-Info", "X-Script-Name", "X-Forwarded-Prefix", "X-Forwarded-Path", "X-Forwarded-Script-Name",
		"X-Traversal-Path", "X-Vhm-Root", "X-Matched-Path", "X-Invoke-Path", "X-Astro-Path",
	}
	methodHeaders = []string{"X-Http-Method-Override", "X-Http-Method", "X-Method-Override"}
	methodName    = regexp.MustCompile(`^[A-Z-]{1,32}$`)
)

// unknownMethod stands for overrides that contradict each other, or are no method. Only a rule for all
// methods admits it.
const unknownMethod = "?"

// inspect notes what a request says about its method and path outside of its request line.
func (o *openRequest) inspect(r *http.Request) {
	for name, values := range r.Header {
		if among(methodHeaders, name) {
			o.addOverrides(strings.Join(values, ","))
		} else if among(pathHeaders, name) {
			o.rerouted = true
		}
	}
	for parameter := range strings.FieldsFuncSeq(r.URL.RawQuery, func(r rune) bool { return r == '&' || r == ';' }) {
		if name, value, _ := strings.Cut(parameter, "="); isMethodParameter(unescaped(name)) {
			o.addOverrides(unescaped(value))
		}
	}
	o.preflight = r.Method == http.MethodOptions && o.override == "" && r.Header.Get("Origin") != "" && r.Header.Get(preflightHeader) != ""
}

const preflightHeader = "Access-Control-Request-Method"

func (o *openRequest) addOverrides(list string) {
	for value := range strings.SplitSeq(list, ",") {
		switch value = strings.ToUpper(strings.TrimSpace(value)); {
		case value == "" || value == o.override:
		case o.override == "" && methodName.MatchString(value):
			o.override = value
		default:
			o.override = unknownMethod
		}
	}
}

// isMethodParameter recognizes _method, also in the spellings that PHP reads so.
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

var queryEscape = regexp.MustCompile(`\+|%[[:xdigit:]]{2}`)

// among reports whether a header has one of the names, in any spelling. Some frameworks read Remote_User
// and Remote.User as Remote-User.
func among(names []string, header string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return spells(header, name) })
}

func spells(header, name string) bool {
	if len(header) != len(name) {
		return false
	}
	for i := range len(name) {
		if folded(header[i]) != folded(name[i]) {
			return false
		}
	}
	return true
}

func folded(c byte) byte {
	switch {
	case 'A' <= c && c <= 'Z':
		return c - 'A' + 'a'
	case 'a' <= c && c <= 'z' || '0' <= c && c <= '9':
		return c
	}
	return '-'
}
