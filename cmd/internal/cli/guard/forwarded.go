package guard

import (
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"jeton/cmd/internal/cli"
)

// origin is where a request comes from, and what its caller has asked for. It never decides about access.
type origin struct {
	chain        string     // the value of X-Forwarded-For
	caller       netip.Addr // invalid unless a trusted proxy has named one
	scheme, host string
}

// originOf believes the X-Forwarded headers of trusted proxies. Without them, the scheme is https if the
// connection has TLS, or if the service's url says that a load balancer in front has ended it.
func originOf(r *http.Request, secure bool, trusted cli.TrustedProxies, serviceURL string) origin {
	peer, _ := netip.ParseAddrPort(r.RemoteAddr) // that of a TCP connection
	o := origin{chain: peer.Addr().String(), scheme: "http", host: r.Host}
	if scheme, _, _ := strings.Cut(serviceURL, ":"); secure || strings.EqualFold(scheme, "https") {
		o.scheme = "https"
	}
	if !trusted.Contains(peer.Addr()) {
		return o
	}
	if hops := listIn(r.Header, "X-Forwarded-For"); hops != nil {
		o.chain, o.caller = strings.Join(append(hops, o.chain), ", "), callerAmong(hops, trusted)
	}
	// If proxies append their values, only the last one is sure to be a trusted proxy's.
	if schemes := listIn(r.Header, "X-Forwarded-Proto"); schemes != nil {
		if scheme := strings.ToLower(schemes[len(schemes)-1]); scheme == "http" || scheme == "https" {
			o.scheme = scheme
		}
	}
	if hosts := listIn(r.Header, "X-Forwarded-Host"); hosts != nil {
		o.host = hosts[len(hosts)-1]
	}
	return o
}

// listIn returns the elements of a header that may be repeated, and may have commas.
func listIn(h http.Header, name string) (elements []string) {
	for element := range strings.SplitSeq(strings.Join(h[name], ","), ",") {
		if element = strings.TrimSpace(element); element != "" {
			elements = append(elements, element)
		}
	}
	return elements
}

// callerAmong returns the last hop that is not a trusted proxy. The caller has written those before it.
func callerAmong(hops []string, trusted cli.TrustedProxies) (caller netip.Addr) {
	for _, hop := range slices.Backward(hops) {
		address, err := netip.ParseAddr(strings.Trim(hop, "[]"))
		if withPort, portErr := netip.ParseAddrPort(hop); portErr == nil { // as from Azure's load balancers
			address, err = withPort.Addr(), nil
		}
		if err != nil {
			break
		}
		if caller = address.Unmap().WithZone(""); !trusted.Contains(caller) {
			break
		}
	}
	return caller
}

// forwardingHeader also matches names such as X_Forwarded_For, which some frameworks read as the same.
var forwardingHeader = regexp.MustCompile(`(?i)^x[^a-z0-9](forwarded[^a-z0-9]|real[^a-z0-9]ip$)`)

// replaceHeaders states the origin, in place of whatever the request says about it.
func (o origin) replaceHeaders(h http.Header) {
	for name := range h { // the pattern is too slow for the headers that every request has
		if name[0] == 'X' && !strings.HasPrefix(name, "X-Jeton-") && forwardingHeader.MatchString(name) {
			delete(h, name)
		}
	}
	values := []string{o.chain, o.host, o.scheme}
	h["X-Forwarded-For"], h["X-Forwarded-Host"], h["X-Forwarded-Proto"] = values[:1:1], values[1:2:2], values[2:]
}
