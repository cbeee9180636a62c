package gateways

import (
	"bufio"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/websocket"

	"jeton/model/service"
	"jeton/node/nodetest"
)

// The functions in this file say in the manual's words what became of a request.

// each tries all variants of a case, and names their different results.
func each[V any](variants []V, try func(V) string) string {
	var results []string
	for _, v := range variants {
		results = append(results, try(v))
	}
	slices.Sort(results)
	return strings.Join(slices.Compact(results), " or ")
}

func status(r response) string {
	if r.status == 0 {
		return "fails: " + r.body
	}
	return strconv.Itoa(r.status)
}

func challenge(r response) string {
	scheme, _, _ := strings.Cut(r.header.Get("WWW-Authenticate"), " ")
	return status(r) + " that asks for " + cmp.Or(scheme, "nothing")
}

// mirrored returns the headers that mirror got, or nil if the request did not reach it.
func mirrored(r response) (got http.Header) {
	if r.status != http.StatusOK || json.Unmarshal([]byte(r.body), &got) != nil {
		return nil
	}
	return got
}

func (d *deployment) identity(r response) string {
	got := mirrored(r)
	switch {
	case got == nil:
		return status(r)
	case strings.Contains(r.body, `"admin"`) || strings.Contains(got.Get("Connection"), "Remote"):
		return "passes with a forged identity: " + r.body
	case strings.Contains(r.body, d.ci) || strings.HasPrefix(got.Get("Authorization"), "Basic"):
		return "passes with its token: " + r.body
	case got.Get("Remote-User") == "":
		return asNobody
	case got.Get("Remote-Groups") != "reader,writer" || got.Get("X-Jeton-Token") != "build":
		return "passes with a different identity: " + r.body
	}
	return "passes as `" + got.Get("Remote-User") + "`"
}

// fate sends a header after the others, and says whether the service got it.
func (d *deployment) fate(method, path, name, value string, others ...string) string {
	return fateOf(d.ask(method, path, "", append(others, name, value)...), name, value)
}

func fateOf(r response, name, value string) string {
	got := mirrored(r)
	if got == nil {
		return status(r)
	}
	spellings := []string{strings.NewReplacer("_", "-", ".", "-").Replace(name)}
	for seen, values := range got {
		if service.HeaderAmong(spellings, seen) && strings.Contains(strings.Join(values, ","), value) {
			return arrives
		}
	}
	return removed
}

const claimedAddress, claimedHost = "198.51.100.7", "claimed.example"

// claimAnotherConnection also claims the scheme that the service's url does not have.
func claimAnotherConnection(_ *testing.T, d *deployment) string {
	scheme := "https"
	if d.https {
		scheme = "http"
	}
	r := d.ask("GET", "/", "", bearer(d.ci, "X-Forwarded-For", claimedAddress, "X-Forwarded-Proto", scheme, "X-Forwarded-Host", claimedHost)...)
	got := mirrored(r)
	if peer, appended := strings.CutPrefix(list(got, "For"), claimedAddress+", "); appended && isPeer(peer) && list(got, "Proto") == scheme && list(got, "Host") == claimedHost {
		return "as stated, and the peer is appended"
	}
	return d.connection(r)
}

func (d *deployment) connection(r response) string {
	if got := mirrored(r); isPeer(list(got, "For")) && list(got, "Host") == d.address {
		return "the peer, `" + list(got, "Proto") + "` and `Host`"
	}
	return status(r) + " " + r.body
}

// list returns all values of an X-Forwarded header.
func list(h http.Header, suffix string) string { return strings.Join(h["X-Forwarded-"+suffix], ", ") }

func isPeer(address string) bool { return net.ParseIP(address).IsLoopback() }

func addressOfUnknownCaller(t *testing.T, d *deployment) string {
	// A path of its own sets this call apart from those through other entrances.
	path := "/" + strings.NewReplacer("`", "", " ", "").Replace(strings.ToLower(d.name))
	d.ask("GET", path, "", "X-Forwarded-For", "203.0.113.1, "+claimedAddress).has(t, "an unknown caller", http.StatusUnauthorized)
	var report struct {
		Callers []struct{ Address, Path string }
	}
	if err := json.Unmarshal([]byte(d.must(t, "GET", "/_jeton/service/"+orders+"/_callers", "").Body), &report); err != nil {
		t.Fatal(err)
	}
	for _, c := range report.Callers {
		if c.Path == path && c.Address == claimedAddress {
			return "the stated address"
		} else if c.Path == path && isPeer(c.Address) {
			return "the peer"
		}
	}
	return fmt.Sprint(report.Callers)
}

// newToken returns another token of an account.
func (s *site) newToken(t *testing.T, account string) string {
	t.Helper()
	return s.namedToken(t, account, rand.Text())
}

// revocable returns another token of apps/ci, and a function that revokes it.
func (s *site) revocable(t *testing.T) (token string, revoke func()) {
	t.Helper()
	name := rand.Text()
	return s.namedToken(t, "apps/ci", name), func() { s.must(t, "DELETE", accounts+"apps/ci/credential/token/"+name, "") }
}

// promptly is longer than a guard needs to end the requests of a revoked caller.
const promptly = 1200 * time.Millisecond

// patienceFor returns how long to wait for an event. A busy machine delays it, so the wait is only
// short where the table says that the event does not come.
func (d *deployment) patienceFor(result string) time.Duration {
	if d.want == result {
		return nodetest.Patience
	}
	return promptly
}

var echoSocket = websocket.Handler(func(ws *websocket.Conn) {
	for message := ""; websocket.Message.Receive(ws, &message) == nil; {
		_ = websocket.Message.Send(ws, message+" from "+ws.Request().Header.Get("Remote-User"))
	}
})

func revokeDuringWebSocket(t *testing.T, d *deployment) string {
	token, revoke := d.revocable(t)
	config, err := websocket.NewConfig("ws://"+d.address+"/socket", d.url)
	if err != nil {
		t.Fatal(err)
	}
	config.Header = http.Header{"Authorization": {"Bearer " + token}, "Remote-User": {"admin"}}
	ws, err := config.DialContext(t.Context())
	if err != nil {
		return "does not open: " + err.Error()
	}
	defer func() { _ = ws.Close() }()
	isOpen := func() bool {
		var got string
		_, _ = io.WriteString(ws, "hello")
		return websocket.Message.Receive(ws, &got) == nil && got == "hello from apps/ci"
	}
	if !isOpen() {
		return "carries no message"
	}
	revoke()
	for deadline := time.Now().Add(d.patienceFor("is closed")); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		if !isOpen() {
			return "is closed"
		}
	}
	return "stays open"
}

// reports has a channel for each request that slowReport holds. Closing it lets the service respond.
var reports = make(chan chan struct{})

func slowReport(_ http.ResponseWriter, r *http.Request) {
	done := make(chan struct{})
	select {
	case reports <- done:
		<-done
	case <-r.Context().Done():
	}
}

func revokeDuringRequest(t *testing.T, d *deployment) string {
	token, revoke := d.revocable(t)
	responded := make(chan response, 1)
	go func() { responded <- d.ask("POST", "/report", "", bearer(token)...) }()
	var done chan struct{}
	select {
	case done = <-reports:
	case r := <-responded:
		return "does not reach the service: " + status(r)
	}
	revoke()
	select {
	case r := <-responded:
		close(done)
		return status(r)
	case <-time.After(d.patienceFor("403")):
		close(done)
		return status(<-responded)
	}
}

func uploadAndThenRead(t *testing.T, d *deployment) string {
	conn, err := net.Dial("tcp", d.address)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	_ = conn.SetDeadline(time.Now().Add(nodetest.Patience))
	const size = 16_000_000 // more than the buffers of a connection hold
	if _, err := fmt.Fprintf(conn, "PUT /orders HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n\r\n%s", d.address, size, make([]byte, size)); err != nil {
		return "a broken connection"
	}
	return status(read(http.ReadResponse(bufio.NewReader(conn), nil)))
}

func useTheClient(_ *testing.T, d *deployment) string { return d.useAt(d.address) }

// useTheClientThroughTLS puts a load balancer in front that says nothing about its TLS.
func useTheClientThroughTLS(t *testing.T, d *deployment) string {
	listener, err := net.Listen("tcp", d.address[:strings.LastIndex(d.address, ":")]+":0")
	if err != nil {
		t.Fatal(err)
	}
	balancer := &httptest.Server{Listener: listener, Config: &http.Server{Handler: proxyTo(t, d.url)}}
	balancer.StartTLS()
	defer balancer.Close()
	return d.useAt(listener.Addr().String())
}

func (d *deployment) useAt(address string) string {
	if err := d.use(address, d.ci); err != nil {
		return err.Error()
	}
	if d.use(address, d.cron) == nil {
		return "also works for a caller that no rule admits"
	}
	return "works"
}
