package gateways

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/node/nodetest"
)

var (
	consoleCookies = []string{
		"jeton_session=secret", "jeton_notice=secret", "jeton_login=secret", "jeton_login_A2B3C4D5=secret",
		"__Host-jeton_login=secret", "__Host-jeton_login_A2B3C4D5=next=%2F&secret=x", "__Secure-jeton_session=secret", "jeton_session =secret",
	}
	otherCookies = []string{"cart=1", `note="a, b"`, "jeton_csrf=1", "jeton_sessions=1", "my_jeton_session=1", "last=jeton_session=1", "bare"}
)

var cookieGroups = []group{{title: "The console's cookies", cases: []entranceCase{
	{"A console cookie in `Cookie`, among other cookies", removed, at(arrives, atTraefik), func(_ *testing.T, d *deployment) string {
		return d.sendCookies("/orders", bearer(d.ci)...)
	}},
	{"The same at a public path", removed, at("401", atProtect).and(at(arrives, atTraefik)), func(_ *testing.T, d *deployment) string {
		return d.sendCookies("/healthz")
	}},
	{"Dozens of them, alternating with other cookies", removed, at(alsoOthers, atNginx, atHAProxy).and(at(arrives, atTraefik)), func(_ *testing.T, d *deployment) string {
		r := d.ask("GET", "/orders", "", bearer(d.ci, "Cookie", "a=1"+strings.Repeat("; jeton_login=secret; a=1", 90))...)
		return cookieFate(mirrored(r)["Cookie"], "a=1"+strings.Repeat("; a=1", 90))
	}},
	{"A console cookie in the service's `Set-Cookie`", removed, at(arrives, atNginx, atTraefik), func(_ *testing.T, d *deployment) string {
		return each([]string{"return", "write", "flush", "error"}, func(how string) string {
			return cookieFate(d.ask("GET", "/cookies?"+how, "", bearer(d.ci)...).header["Set-Cookie"], otherCookies...)
		})
	}},
	{"The same in a WebSocket handshake", removed, at(arrives, atNginx, atCaddy, atApache, atTraefik), func(t *testing.T, d *deployment) string {
		return d.firstCookies(t, "upgrade", "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n")
	}},
}}}

// Gateways apply no header rules to these parts of a response.
func TestAServiceSetsNoConsoleCookieInEarlyHintsOrTrailers(t *testing.T) {
	s := newSite(t, 1, nodetest.Options{})
	s.create(t, orders)
	for _, e := range entrances {
		if slices.Contains(gatewayNames, e.name) {
			continue
		}
		t.Run(strings.Trim(e.name, "`"), func(t *testing.T) {
			d := s.deploy(t, e, setup{})
			if got := d.firstCookies(t, "hints", ""); got != removed {
				t.Errorf("early hints: %s", got)
			}
			for _, how := range []string{"trailer", "undeclared"} {
				if got := cookieFate(d.ask("GET", "/cookies?"+how, "", bearer(d.ci)...).trailer["Set-Cookie"], otherCookies...); got != removed {
					t.Errorf("%s: %s", how, got)
				}
			}
		})
	}
}

const alsoOthers = "other cookies are removed too"

// cookieFate compares the values of a header with the cookies that should be left. It ignores empty values.
func cookieFate(values []string, want ...string) string {
	switch got := strings.Join(slices.DeleteFunc(values, func(v string) bool { return v == "" }), "; "); {
	case strings.Contains(got, "secret"):
		return arrives
	case got != strings.Join(want, "; "):
		return alsoOthers
	}
	return removed
}

// sendCookies puts the console's cookies in every position.
func (d *deployment) sendCookies(path string, credential ...string) string {
	own, others, mixed := strings.Join(consoleCookies, "; "), strings.Join(otherCookies, "; "), consoleCookies[0]
	for i, other := range otherCookies {
		mixed += "; " + other + "; " + consoleCookies[i+1]
	}
	type variant struct {
		headers []string
		want    string
	}
	return each([]variant{
		{[]string{"Cookie", own}, ""},
		{[]string{"Cookie", own + "; " + others}, others},
		{[]string{"Cookie", others + ";" + own}, others},
		{[]string{"Cookie", mixed}, others},
		{[]string{"Cookie", others, "Cookie", own}, others},
		{[]string{"Cookie", own, "Cookie", others}, others},
		{[]string{"Cookie", others + "; " + own, "Cookie", others}, others + "; " + others},
		{[]string{"Cookie", others, "Cookie", consoleCookies[0], "Cookie", consoleCookies[1], "Cookie", others}, others + "; " + others},
	}, func(v variant) string {
		r := d.ask("GET", path, "", append(v.headers, credential...)...)
		if r.status != http.StatusOK {
			return status(r)
		}
		return cookieFate(mirrored(r)["Cookie"], v.want)
	})
}

// firstCookies looks at the first response to a request for setCookies, even if its status is 1xx.
func (d *deployment) firstCookies(t *testing.T, how, headers string) string {
	conn, err := net.Dial("tcp", d.address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(nodetest.Patience))
	fmt.Fprintf(conn, "GET /cookies?%s HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\n%s\r\n", how, d.address, d.ci, headers)
	r, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil || r.StatusCode >= http.StatusOK {
		t.Fatal(r, err)
	}
	return cookieFate(r.Header["Set-Cookie"], otherCookies...)
}

// setCookies is a service that sets its own cookies and the console's. The query says how.
func setCookies(w http.ResponseWriter, r *http.Request) {
	// A browser sends only the value of a cookie without a name.
	cookies := slices.Concat(consoleCookies, otherCookies, []string{"= jeton_session=secret; Path=/_console", "jeton_session; Path=/secret"})
	h := w.Header()
	h["Set-Cookie"] = cookies
	switch r.URL.RawQuery {
	case "write":
		fmt.Fprint(w, "a body")
	case "flush":
		w.(http.Flusher).Flush()
	case "error":
		w.WriteHeader(http.StatusNotFound)
	case "hints":
		w.WriteHeader(http.StatusEarlyHints)
	case "trailer":
		clear(h)
		h.Set("Trailer", "Set-Cookie")
		w.(http.Flusher).Flush()
		h["Set-Cookie"] = cookies
	case "undeclared":
		w.(http.Flusher).Flush()
		h[http.TrailerPrefix+"set-cookie"] = cookies
	case "upgrade":
		h.Set("Connection", "Upgrade")
		h.Set("Upgrade", "websocket")
		h.Set("Sec-WebSocket-Accept", "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=")
		w.WriteHeader(http.StatusSwitchingProtocols)
		if conn, _, err := w.(http.Hijacker).Hijack(); err == nil {
			_ = conn.Close()
		}
	}
}
