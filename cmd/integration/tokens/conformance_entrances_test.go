package tokens_test

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// attempt presents a credential at one entrance of a node.
type attempt struct {
	entrance string
	try      func(*nodetest.Node) int // returns the status that the API would have
}

var asForm = nodetest.Header("Content-Type", "application/x-www-form-urlencoded")

func tokenForm(value string) string { return url.Values{"token": {value}}.Encode() }

// expect tries each entrance at each node.
func (s *stage) expect(attempts []attempt, accepted bool) {
	s.t.Helper()
	for _, a := range attempts {
		for _, n := range s.c.Nodes {
			var status int
			testkit.Eventually(s.t, "a decision of "+n.Name, func() bool {
				status = a.try(n)
				return !isOverloaded(status)
			})
			refused := status == http.StatusUnauthorized || status == http.StatusForbidden
			if accepted && status != http.StatusOK && !s.hasExpired() || !accepted && !refused {
				s.t.Errorf("%s at %s: status %d, but valid is %t", a.entrance, n.Name, status, accepted)
			}
		}
	}
}

// isOverloaded excuses a 503 on the real clock, where a busy machine can cause an election.
func isOverloaded(status int) bool {
	return testkit.RealTime && status == http.StatusServiceUnavailable
}

// hasExpired excuses a refusal on the real clock, where a slow test can outlast its credential.
func (s *stage) hasExpired() bool {
	return testkit.RealTime && !s.expires.IsZero() && time.Now().After(s.expires)
}

// usesOf returns all entrances that take the credential, or something that was created with it.
func (s *stage) usesOf(h held) []attempt {
	if h.uses != nil {
		return h.uses
	}
	if h.session != nil {
		return []attempt{s.useOf(h.session)}
	}
	var attempts []attempt
	request := func(entrance, method, path, body string, o ...nodetest.Option) {
		attempts = append(attempts, attempt{entrance, func(n *nodetest.Node) int {
			a := n.Do(method, path, body, o...)
			if h.imported && strings.Contains(a.Body, "invalid_grant") { // a revoked key is like any other text
				return http.StatusUnauthorized
			}
			return a.Status
		}})
	}
	// issue is an entrance that creates an access token, which must end with the credential.
	issue := func(entrance, path, body string, o ...nodetest.Option) {
		request(entrance, http.MethodPost, path, body, o...)
		created := s.node().Do(http.MethodPost, path, body, o...)
		if s.hasExpired() {
			return
		}
		for _, a := range s.usesOf(held{user: h.user, token: story.PairOf(s.t, created).Access, derived: true}) {
			attempts = append(attempts, attempt{a.entrance + ", with an access token of " + entrance, a.try})
		}
	}

	request("the API", http.MethodGet, story.WhoAmI, "", h.authorization(), story.RunningAs(h.runAs))
	if h.runAs != "" { // only the API has the header
		issue("client_credentials", story.OAuth, story.OwnCredentials, h.authorization(), story.RunningAs(h.runAs))
		return attempts
	}
	request("a gateway", http.MethodGet, h.gatewayPath(), "", h.authorization())
	request("a gateway that repeats the client's request", http.MethodPost, "/_jeton/auth/orders?page=2", "",
		h.authorization(), nodetest.Header("X-Jeton-Require", h.requirement()))
	if h.isAccount() {
		request("a service", http.MethodGet, "/_jeton/auth?service="+openService, "", h.authorization())
		request("a service, as a key", http.MethodGet, "/_jeton/check/"+openService, "", anonymously, nodetest.Header("X-Api-Key", h.token))
		attempts = append(attempts, s.atGuards(h.authorization())...)
	}
	if h.token != "" {
		request("a gateway, as a password", http.MethodGet, h.gatewayPath(), "", story.As("anybody", h.token))
		request("a gateway, as a user name", http.MethodGet, h.gatewayPath(), "", story.As(h.token, ""))
		request("a gateway, in another scheme", http.MethodGet, h.gatewayPath(), "", nodetest.Header("Authorization", "Token "+h.token))
		attempts = append(attempts, attempt{"introspection", func(n *nodetest.Node) int {
			a := n.Do(http.MethodPost, "/oauth2/introspect", tokenForm(h.token), asForm)
			if a.Body == `{"active":false}` {
				return http.StatusUnauthorized
			}
			return a.Status
		}})
	}
	switch {
	case h.derived:
	case h.token == "":
		issue("client_credentials", story.OAuth, story.OwnCredentials, h.authorization())
		issue("the password grant", story.OAuth, story.PasswordGrant(h.user, h.password))
	case h.isJWT:
		issue("a client assertion", "/oauth2/token", clientAssertion(h.token), asForm, story.As(h.user, ""))
	case !h.inFile:
		issue("/oauth2/token", "/oauth2/token", "grant_type=client_credentials", asForm, story.As(h.user, h.token))
		issue("the account grant", story.OAuth, `{"grant_type":"_user_managed_service_account","service_account_token":"`+h.token+`"}`)
	}
	if h.isJWT { // the console takes only its access tokens
		return attempts
	}
	signIn := attempt{"the console's sign-in", func(n *nodetest.Node) int {
		status, _ := s.signIn(n, h)
		return status
	}}
	_, session := s.signIn(s.node(), h)
	return append(attempts, signIn, s.useOf(session))
}

func (s *stage) signIn(n *nodetest.Node, h held) (status int, session []*http.Cookie) {
	form := url.Values{"username": {h.user}, "password": {h.password}, "token": {h.token}}
	res, _ := s.browse(n, http.MethodPost, "sign-in", form, nil)
	if res.StatusCode == http.StatusSeeOther {
		return http.StatusOK, res.Cookies()
	}
	return res.StatusCode, nil
}

func (s *stage) signOut(session []*http.Cookie) {
	_, page := s.browse(s.node(), http.MethodGet, "roles", nil, session)
	_, csrf, _ := strings.Cut(page, `name="csrf" value="`)
	csrf, _, _ = strings.Cut(csrf, `"`)
	s.browse(s.node(), http.MethodPost, "sign-out", url.Values{"csrf": {csrf}}, session)
}

// useOf opens a page of the console.
func (s *stage) useOf(session []*http.Cookie) attempt {
	return attempt{"a session of the console", func(n *nodetest.Node) int {
		switch res, _ := s.browse(n, http.MethodGet, "roles", nil, session); res.StatusCode {
		case http.StatusSeeOther: // to the sign-in
			return http.StatusUnauthorized
		case http.StatusForbidden: // the session is valid, but may not see this page
			return http.StatusOK
		default:
			return res.StatusCode
		}
	}}
}

// browse sends a request to the console, and follows no redirect.
func (s *stage) browse(n *nodetest.Node, method, page string, form url.Values, cookies []*http.Cookie) (*http.Response, string) {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.t.Context(), method, n.URL()+"/_console/"+page, strings.NewReader(form.Encode()))
	if err != nil {
		s.t.Fatal(err)
	}
	asForm(r)
	for _, cookie := range cookies {
		r.AddCookie(cookie)
	}
	if s.browser == nil {
		s.browser = testkit.Transport(s.t)
	}
	res, err := s.browser.RoundTrip(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer res.Body.Close()
	body, _ := io.ReadAll(res.Body)
	return res, string(body)
}
