package client

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
)

// consoleCookie matches the start of a cookie that the console would read. A browser sends only the value of a
// cookie without a name, so "=jeton_session=x" counts too. jeton/model/gateway has the same names.
var consoleCookie = regexp.MustCompile(`^[\s=]*(?:__[A-Za-z-]+-)?jeton_(?:session|notice|login[^=;]*)\s*(?:[=;]|$)`)

// RemoveConsoleCookies removes the cookies of Jeton's console from the Cookie and Set-Cookie headers. Browsers
// share a host's cookies among its ports, so a service could otherwise take or replace an administrator's session.
//
// [Client.Protect] and [Guard] call it for each request and response. Call it yourself for a response that you
// relay over a hijacked connection, as [net/http/httputil.ReverseProxy] does for a WebSocket.
func RemoveConsoleCookies(h http.Header) {
	for name, values := range h {
		sets := spells(strings.TrimPrefix(name, http.TrailerPrefix), "Set-Cookie")
		if !sets && name != "Cookie" || !slices.ContainsFunc(values, mayHaveConsoleCookie) {
			continue
		}
		var kept []string // other header maps may share the values
		for _, value := range values {
			if !sets {
				value = strings.TrimLeft(strings.Join(slices.DeleteFunc(strings.Split(value, ";"), consoleCookie.MatchString), ";"), " ")
			}
			if value != "" && !consoleCookie.MatchString(value) {
				kept = append(kept, value)
			}
		}
		if h[name] = kept; kept == nil {
			delete(h, name)
		}
	}
}

func mayHaveConsoleCookie(value string) bool { return strings.Contains(value, "jeton_") }
