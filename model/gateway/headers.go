package gateway

import (
	"net/netip"
	"slices"
	"strings"

	"jeton/model/service"
)

var (
	// preflightHeaders let a node recognize a CORS preflight request.
	preflightHeaders = []string{"Origin", "Access-Control-Request-Method"}
	// forwardingHeaders describe the caller's connection. A gateway writes the first three, and removes the rest.
	forwardingHeaders = []string{"X-Forwarded-For", "X-Forwarded-Proto", "X-Forwarded-Host", "Forwarded", "X-Real-Ip"}
	// cgiHeaders are two of service.PathHeaders as gunicorn reads them, for gateways that match only exact names.
	cgiHeaders = []string{"SCRIPT_NAME", "PATH_INFO"}
)

// PathHeaders must not reach a service where a path has decided.
func (values) PathHeaders() []string { return service.PathHeaders }

// MethodHeaders replace the method, so a node must see them.
func (values) MethodHeaders() []string { return service.MethodHeaders }

// CheckedHeaders are what a node needs of a request for a service, apart from its credential.
func (values) CheckedHeaders() []string {
	return slices.Concat(preflightHeaders, service.MethodHeaders)
}

// ForwardingHeaders are believed only from a trusted proxy.
func (values) ForwardingHeaders() []string { return forwardingHeaders }

// CGIHeaders are the usual spellings of some PathHeaders.
func (values) CGIHeaders() []string { return cgiHeaders }

// PathCanDecide reports whether the path of a request can be what lets it pass.
func (v values) PathCanDecide() bool { return v.Services || v.Public != "" }

// anySpelling returns a regular expression, without anchors and in lower case, for these header names.
// Many services read every character but a letter or a digit as a hyphen.
func anySpelling(names []string) string {
	return strings.ReplaceAll(strings.ToLower(strings.Join(names, "|")), "-", ".")
}

// withUnderscores returns the other spellings of a header's name, in which underscores replace hyphens.
func withUnderscores(name string) []string {
	words := strings.Split(name, "-")
	spellings := words[:1]
	for _, word := range words[1:] {
		var longer []string
		for _, start := range spellings {
			longer = append(longer, start+"-"+word, start+"_"+word)
		}
		spellings = longer
	}
	return spellings[1:]
}

// networks formats the prefixes. It writes one that covers all addresses as its two halves, because
// Apache refuses the length 0.
func networks(prefixes []netip.Prefix) (list []string) {
	for _, p := range prefixes {
		switch {
		case p.Bits() > 0:
			list = append(list, p.String())
		case p.Addr().Is4():
			list = append(list, "0.0.0.0/1", "128.0.0.0/1")
		default:
			list = append(list, "::/1", "8000::/1")
		}
	}
	return list
}
