package calls

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"jeton/model/keyfile"
	"jeton/model/service"
)

// Strangers choose the parts of a refused request, and any part can hold a secret. So each function
// here returns its part only in a form that is known to be harmless, and otherwise "".

var methods = strings.Fields("GET HEAD POST PUT PATCH DELETE OPTIONS CONNECT TRACE QUERY PROPFIND PROPPATCH MKCOL COPY MOVE LOCK UNLOCK REPORT PURGE")

// Method returns a well-known method.
func Method(method string) string {
	if slices.Contains(methods, method) {
		return method
	}
	return ""
}

// Address returns an IP address.
func Address(address string) string {
	if address == "" { // an error would allocate
		return ""
	}
	if ip, err := netip.ParseAddr(address); err != nil || ip.Zone() != "" {
		return ""
	}
	return address
}

// words matches words with an optional version, such as /orders, /WeatherForecast, /.well-known and
// /v1beta1. Ids and random keys mix their characters more.
var words = regexp.MustCompile(`^/([a-z._-]|[A-Z][a-z]{2})*(\d{1,2}[a-z]*\d?)?$`)

// FirstSegment returns the beginning of a request's path, such as /orders, if that consists of words
// and is too short for an imported key. It returns "" for a path that no rule with paths could admit.
// If the path lies below base, the segment after base counts as the first, and the result includes base.
func FirstSegment(base, target string) string {
	path, _, _ := strings.Cut(target, "?")
	if path == "" {
		return ""
	}
	first, below := strings.CutPrefix(path, base)
	if !below || !strings.HasPrefix(first, "/") {
		first, base = path, ""
	}
	if end := strings.IndexByte(first[1:], '/'); end >= 0 {
		first = first[:1+end]
	}
	if len(first[1:]) >= keyfile.MinLength || !words.MatchString(first) {
		return ""
	}
	// ParsePath allocates, so ordinary paths avoid it.
	if strings.Contains(path, "//") || strings.Contains(path, "/.") || strings.ContainsFunc(path, isUnusual) {
		if _, plain := service.ParsePath(path); !plain {
			return ""
		}
	}
	return path[:len(base)+len(first)]
}

func isUnusual(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`%;\#`, r) }
