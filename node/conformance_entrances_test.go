package node_test

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"jeton/node/nodetest"
)

// attempt presents a credential at one entrance of a node.
type attempt struct {
	entrance string
	accepted func(*nodetest.Node) bool
}

var asForm = nodetest.Header("Content-Type", "application/x-www-form-urlencoded")

func tokenForm(value string) string { return url.Values{"token": {value}}.Encode() }

// expect tries each entrance at each node.
func (s *stage) expect(attempts []attempt, accepted bool) {
	s.t.Helper()
	for _, a := range attempts {
		for _, n := range s.c.Nodes {
			if a.accepted(n) != accepted && (!accepted || !s.hasExpired()) {
				s.t.Errorf("%s at %s: accepted is %t, want %t", a.entrance, n.Name, !accepted, accepted)
			}
		}
	}
}

func (s *stage) hasExpired() bool { return !s.expires.IsZero() && time.Now().After(s.expires) }

// usesOf returns all entrances that take the credential, or something that was created with it.
func (s *stage) usesOf(h held) []attempt {
	var attempts []attempt
	request := func(entrance, method, path, body string, o ...nodetest.Option) {
		attempts = append(attempts, attempt{entrance, func(n *nodetest.Node) bool {
			return s.decided(n.Do(method, path, body, o...).Status, http.StatusOK)
		}})
	}
	// issue is an entrance that creates an access token, which must end with the credential.
	issue := func(entrance, path, body string, o ...nodetest.Option) {
		request(entrance, http.MethodPost, path, body, o...)
		created := s.node().Do(http.MethodPost, path, body, o...)
		if s.hasExpired() {
			return
		}
		for _, a := range s.usesOf(held{user: h.user, token: pairOf(s.t, created).access, derived: true}) {
			attempts = append(attempts, attempt{a.entrance + ", with an access token of " + entrance, a.accepted})
		}
	}

	request("the API", http.MethodGet, whoAmI, "", h.authorization(), runningAs(h.runAs))
	if h.runAs != "" { // only the API has the header
		issue("client_credentials", oauth, ownCredentials, h.authorization(), runningAs(h.runAs))
		return attempts
	}
	request("a gateway", http.MethodGet, h.gatewayPath(), "", h.authorization())
	request("a gateway that repeats the client's request", http.MethodPost, "/_jeton/auth/orders?page=2", "",
		h.authorization(), nodetest.Header("X-Jeton-Require", h.requirement()))
	if h.token != "" {
		request("a gateway, as a password", http.MethodGet, h.gatewayPath(), "", as("anybody", h.token))
		attempts = append(attempts, attempt{"introspection", func(n *nodetest.Node) bool {
			return strings.Contains(must(s.t, n, http.MethodPost, "/oauth2/introspect", tokenForm(h.token), asForm).Body, `"active":true`)
		}})
	}
	switch {
	case h.derived:
	case h.token == "":
		issue("client_credentials", oauth, ownCredentials, h.authorization())
		issue("the password grant", oauth, passwordGrant(h.user, h.password))
	case !h.inFile:
		issue("/oauth2/token", "/oauth2/token", "grant_type=client_credentials", asForm, as(h.user, h.token))
		issue("the account grant", oauth, `{"grant_type":"_user_managed_service_account","service_account_token":"`+h.token+`"}`)
	}
	return append(attempts, s.consoleUsesOf(h)...)
}

// consoleUsesOf returns signing in, and a session from before the credential's end.
func (s *stage) consoleUsesOf(h held) []attempt {
	form := url.Values{"username": {h.user}, "password": {h.password}, "token": {h.token}}.Encode()
	_, session := s.browse(s.node(), http.MethodPost, "sign-in", form, nil)
	return []attempt{
		{"the console's sign-in", func(n *nodetest.Node) bool {
			status, _ := s.browse(n, http.MethodPost, "sign-in", form, nil)
			return s.decided(status, http.StatusSeeOther)
		}},
		{"a session of the console", func(n *nodetest.Node) bool {
			// Without a valid session, every page leads to the sign-in. With one, it may be forbidden.
			status, _ := s.browse(n, http.MethodGet, "", "", session)
			return status != http.StatusSeeOther
		}},
	}
}

// decided reports whether the status accepts a credential. Any status but that and a refusal fails
// the test.
func (s *stage) decided(status, accepted int) bool {
	s.t.Helper()
	if status != accepted && status != http.StatusUnauthorized && status != http.StatusForbidden {
		s.t.Errorf("status %d neither accepts nor refuses", status)
	}
	return status == accepted
}

// browse sends a request to the console, and follows no redirect.
func (s *stage) browse(n *nodetest.Node, method, page, form string, cookies []*http.Cookie) (int, []*http.Cookie) {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.t.Context(), method, n.URL()+"/_console/"+page, strings.NewReader(form))
	if err != nil {
		s.t.Fatal(err)
	}
	asForm(r)
	for _, cookie := range cookies {
		r.AddCookie(cookie)
	}
	res, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		s.t.Fatal(err)
	}
	_, _ = io.Copy(io.Discard, res.Body)
	_ = res.Body.Close()
	return res.StatusCode, res.Cookies()
}
