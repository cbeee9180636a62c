package proxy

import (
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// parseTarget returns the address of a service, or nil if the text is not one.
func parseTarget(text string) *url.URL {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || *u != (url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path, RawPath: u.RawPath}) {
		return nil
	}
	return u
}

// isBelow reports whether a path is that of the target, or lies below it.
func isBelow(target *url.URL, path string) bool {
	rest, ok := strings.CutPrefix(path, strings.TrimSuffix(target.Path, "/"))
	return ok && (rest == "" || rest[0] == '/')
}

// atTarget returns the URL to which a local request goes. It gets the target's path in front unless it begins
// with that already, as the links in the service's responses do.
func atTarget(target *url.URL, local url.URL) *url.URL {
	u := &local
	u.Scheme, u.Host = target.Scheme, target.Host
	switch {
	case isBelow(target, u.Path):
	case u.Path == "/":
		u.Path, u.RawPath = target.Path, target.RawPath
	default:
		prefix := strings.TrimSuffix(target.EscapedPath(), "/")
		u.Path, u.RawPath = strings.TrimSuffix(target.Path, "/")+u.Path, prefix+u.EscapedPath()
		if u.Opaque != "" {
			u.Opaque = prefix + u.Opaque
		}
	}
	return u
}

// localLocation returns the Location of a response to sent, as the caller needs it: at the local host if it
// belongs to one of the service's addresses, and otherwise away from the proxy. An address may be nil.
func localLocation(location string, sent *url.URL, localHost string, addresses ...*url.URL) string {
	to, err := sent.Parse(location)
	if err != nil {
		return location
	}
	for _, address := range addresses {
		// Behind a load balancer that ends TLS, a service may take its scheme for http.
		if address != nil && (to.Scheme == address.Scheme || to.Scheme == "http") && hostOf(to) == hostOf(address) && isBelow(address, to.Path) {
			to.Scheme, to.Host = "http", localHost
			return to.String()
		}
	}
	if to.Host != sent.Host {
		return location
	}
	return to.String()
}

// linkPart matches a link's target, or a quoted parameter, which may contain brackets.
var linkPart = regexp.MustCompile(`<[^>]*>|"(?:[^"\\]|\\.)*"`)

// replaceLinks replaces each target in the value of a Link header (RFC 8288).
func replaceLinks(links string, replace func(string) string) string {
	return linkPart.ReplaceAllStringFunc(links, func(part string) string {
		if part[0] != '<' {
			return part
		}
		return "<" + replace(part[1:len(part)-1]) + ">"
	})
}

var portInURL = regexp.MustCompile(`:0*([0-9]+)(?:[/\\?#]|$)`)

// mayLeadTo reports whether a client could read a Location as this local address. It looks only at the port,
// because clients accept many spellings of a host, and many URLs that package url does not.
func mayLeadTo(location string, local net.Addr) bool {
	tcp, isTCP := local.(*net.TCPAddr)
	if !isTCP || strings.HasPrefix(location, "https://") {
		return false
	}
	ports := portInURL.FindAllStringSubmatch(strings.ReplaceAll(location, "\t", ""), -1)
	return slices.ContainsFunc(ports, func(match []string) bool { return match[1] == strconv.Itoa(tcp.Port) })
}

// hostOf leaves out the scheme's default port.
func hostOf(u *url.URL) string {
	port := ":80"
	if u.Scheme == "https" {
		port = ":443"
	}
	return strings.ToLower(strings.TrimSuffix(u.Host, port))
}
