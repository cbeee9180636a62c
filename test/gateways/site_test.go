package gateways

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	generator "jeton/model/gateway"
	"jeton/node/nodetest"
)

const accounts = "/_security/service/"

var withTLS = nodetest.Options{Settings: []string{"xpack.security.http.ssl.enabled=true"}}

// site is a cluster and a service.
type site struct {
	*nodetest.Cluster
	service  string
	ci, cron string // tokens; apps/ci has the roles reader and writer
	session  string // of a person with the role oncall, after signIn
}

func newSite(t *testing.T, nodes int, o nodetest.Options) *site {
	t.Helper()
	s := &site{Cluster: nodetest.StartWith(t, nodes, o), service: newService(t, http.HandlerFunc(echo))}
	s.Trust(s.CACert())
	s.must(t, "PUT", "/_security/role/reader", `{}`)
	s.must(t, "PUT", "/_security/role/writer", `{}`)
	s.ci, s.cron = s.create(t, "apps/ci", "reader", "writer"), s.create(t, "apps/cron")
	return s
}

// newService serves HTTP/1 and, as gRPC servers do, HTTP/2 without TLS.
func newService(t *testing.T, h http.Handler) (url string) {
	s := httptest.NewUnstartedServer(h)
	s.Config.Protocols = new(http.Protocols)
	s.Config.Protocols.SetHTTP1(true)
	s.Config.Protocols.SetUnencryptedHTTP2(true)
	s.Start()
	t.Cleanup(s.Close)
	return s.URL
}

// complete adds the site's nodes. By default apps/ci may reach the site's service.
func (s *site) complete(o generator.Options) generator.Options {
	o.AllowPlainHTTP = true // for the ports of services' URLs, and the default port
	for _, n := range s.Nodes {
		o.Nodes = append(o.Nodes, n.URL())
	}
	if o.Pattern != "" {
		return o
	}
	if o.Require == nil {
		o.Require = []string{"account=apps/ci"}
	}
	if o.Service == "" {
		o.Service = s.service
	}
	return o
}

func (s *site) start(t *testing.T, p program, o generator.Options, edits ...string) *gateway {
	t.Helper()
	return p.start(t, s.CACert(), s.complete(o), edits...)
}

func (s *site) must(t *testing.T, method, path, body string) nodetest.Answer {
	t.Helper()
	a := s.Nodes[0].Do(method, path, body)
	if a.Status != http.StatusOK {
		t.Fatalf("%s %s: %d %s", method, path, a.Status, a.Body)
	}
	return a
}

// create creates an account with a token. The token expires, because a gateway that remembers
// tokens does so until they expire.
func (s *site) create(t *testing.T, name string, roles ...string) string {
	t.Helper()
	list := ""
	if roles != nil {
		list = `"` + strings.Join(roles, `","`) + `"`
	}
	s.must(t, "PUT", accounts+name, `{"roles":[`+list+`]}`)
	return s.namedToken(t, name, "build")
}

func (s *site) namedToken(t *testing.T, account, name string) string {
	t.Helper()
	a := s.must(t, "POST", accounts+account+"/credential/token/"+name, `{"expiration":"1d"}`)
	return a.JSON(t)["token"].(map[string]any)["value"].(string)
}

// echo is the service. It answers with the headers that may say who called, in sorted lines, and
// states the body's size, the path and Connection in headers.
func echo(w http.ResponseWriter, r *http.Request) {
	size, _ := io.Copy(io.Discard, r.Body)
	w.Header().Set("Body-Size", fmt.Sprint(size))
	w.Header().Set("Seen-Path", r.URL.EscapedPath())
	w.Header().Set("Seen-Connection", strings.Join(r.Header["Connection"], ","))
	var lines []string
	for name, values := range r.Header {
		for _, v := range values {
			// For callers without a trust, some gateways pass on Jeton's empty headers, and others drop them.
			noWorkload := v == "" && (name == "X-Jeton-Trust" || name == "X-Jeton-Subject")
			if identity.MatchString(name) && !noWorkload {
				lines = append(lines, strings.ToLower(name)+": "+v+"\n")
			}
		}
	}
	slices.Sort(lines)
	_, _ = io.WriteString(w, strings.Join(lines, ""))
}

var identity = regexp.MustCompile(`(?i)remote|jeton|authorization|token|api.key|^upgrade`)

// asCI is what echo answers for the token of apps/ci.
const asCI = "remote-groups: reader,writer\nremote-user: apps/ci\nx-jeton-token: build\n"

// forged adds a client's attempts to say who it is. Many services read all characters but letters
// and digits in the name of a header as dashes.
func forged(headers ...string) []string {
	for _, name := range []string{"Remote-User", "remote-groups", "REMOTE_USER", "Remote_Groups", "Remote.User", "remote!groups", "X-Jeton-Token", "X_Jeton_Token", "X-Jeton_Token", "x!jeton!token",
		"X-Jeton-Trust", "X_Jeton_Trust", "X-Jeton-Subject", "x.jeton.subject"} {
		headers = append(headers, name, "admin")
	}
	return headers
}

func bearer(token string, more ...string) []string {
	return append([]string{"Authorization", "Bearer " + token}, more...)
}

// gateway is a running gateway.
type gateway struct {
	name, url string
	log       string // the file with its output
	dir       string // in place of its directory below /etc
	client    *http.Client
}

func newClient(t *testing.T) *http.Client {
	c := &http.Client{Transport: &http.Transport{}, Timeout: nodetest.Patience}
	t.Cleanup(c.CloseIdleConnections)
	return c
}

// at returns the gateway as callers reach it by a name.
func (g *gateway) at(host string) *gateway {
	named := *g
	named.url = "http://" + host
	named.client = &http.Client{Transport: &http.Transport{DialContext: dialTo(strings.TrimPrefix(g.url, "http://")), DisableKeepAlives: true}, Timeout: nodetest.Patience}
	return &named
}

// on returns the gateway at another of its addresses.
func (g *gateway) on(address string) *gateway {
	other := *g
	other.url = "http://" + address
	return &other
}

// response has the status 0, and the error as its body, if the request failed.
type response struct {
	status          int
	body            string
	header, trailer http.Header
}

// ask sends a request, with headers as names and values.
func (g *gateway) ask(method, path, body string, headers ...string) response {
	r, err := http.NewRequest(method, g.url+path, strings.NewReader(body))
	if err != nil {
		return response{body: err.Error()}
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header[headers[i]] = append(r.Header[headers[i]], headers[i+1])
	}
	return read(g.client.Do(r))
}

// askRaw sends the method and the path as they are.
func (g *gateway) askRaw(method, path, token string) response {
	return g.send(fmt.Sprintf("%s %s HTTP/1.1\r\nHost: api.example\r\nAuthorization: Bearer %s\r\n", method, path, token))
}

// send sends a request line and headers as they are.
func (g *gateway) send(head string) response {
	conn, err := net.Dial("tcp", strings.TrimPrefix(g.url, "http://"))
	if err != nil {
		return read(nil, err)
	}
	defer func() { _ = conn.Close() }()
	if _, err := io.WriteString(conn, head+"Connection: close\r\n\r\n"); err != nil {
		return read(nil, err)
	}
	return read(http.ReadResponse(bufio.NewReader(conn), nil))
}

func read(res *http.Response, err error) response {
	if err != nil {
		return response{body: err.Error()}
	}
	defer func() { _ = res.Body.Close() }()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		return response{body: err.Error()}
	}
	return response{res.StatusCode, string(body), res.Header, res.Trailer}
}

func (r response) has(t *testing.T, what string, status int) {
	t.Helper()
	if r.status != status {
		t.Errorf("%s: %d %.200q, want %d", what, r.status, r.body, status)
	}
}

// shows checks that the request reached the service, and what that answered.
func (r response) shows(t *testing.T, what, want string) {
	t.Helper()
	if r.status != http.StatusOK || r.body != want {
		t.Errorf("%s: %d %.300q, want 200 %.300q", what, r.status, r.body, want)
	}
}
