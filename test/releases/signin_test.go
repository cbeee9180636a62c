package releases

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"strings"

	"golang.org/x/oauth2"

	"jeton/internal/testing/signintest"
	"jeton/internal/testing/testissuer"
)

// toNode sends a browser's requests for clusterURL to one node. The browser of package signintest
// reaches only nodes that run inside the test.
type toNode struct {
	address string
	direct  http.RoundTripper
}

func (to toNode) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasPrefix(r.URL.String(), clusterURL+"/") {
		r = r.Clone(r.Context())
		r.URL.Host = to.address
	}
	return to.direct.RoundTrip(r)
}

// signIn takes a person through the provider, and returns the last page and the browser's cookies.
// The cluster's oauth.issuer must be clusterURL.
func (n *node) signIn(provider *signintest.Provider, person testissuer.Claims, query string) (signintest.Page, http.CookieJar) {
	n.t.Helper()
	ca, err := os.ReadFile(n.path("data", "ca.crt"))
	must(n.t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(append(ca, provider.CA()...))
	jar, err := cookiejar.New(nil)
	must(n.t, err)
	direct := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}
	browser := http.Client{Jar: jar, Timeout: patience, Transport: toNode{n.http, direct}}

	provider.Set(testissuer.Behavior{IDToken: person})
	res, err := browser.Get(clusterURL + "/_jeton/login/start?" + query)
	must(n.t, err)
	defer func() { _ = res.Body.Close() }()
	html, err := io.ReadAll(res.Body)
	must(n.t, err)
	return signintest.Page{Response: res, Status: res.StatusCode, HTML: string(html)}, jar
}

// consoleSession returns the value of a new session of the console.
func (n *node) consoleSession(provider *signintest.Provider, person testissuer.Claims) string {
	n.t.Helper()
	page, jar := n.signIn(provider, person, "")
	console, err := url.Parse(clusterURL + "/_console/")
	must(n.t, err)
	for _, cookie := range jar.Cookies(console) {
		if cookie.Name == "jeton_session" {
			return cookie.Value
		}
	}
	n.t.Fatalf("no session at %s: %d %s", n.name, page.Status, page.Text())
	return ""
}

// loginCode begins what `jeton login` does, and returns the request that redeems the code.
func (n *node) loginCode(provider *signintest.Provider, person testissuer.Claims) string {
	n.t.Helper()
	verifier := oauth2.GenerateVerifier()
	page, _ := n.signIn(provider, person, "challenge="+oauth2.S256ChallengeFromVerifier(verifier))
	return fmt.Sprintf(`{"code":%q,"code_verifier":%q}`, page.Code(n.t), verifier)
}

// login returns the value of a new session of the command line.
func (n *node) login(provider *signintest.Provider, person testissuer.Claims) string {
	n.t.Helper()
	return n.as("", http.MethodPost, "/_jeton/login/token", n.loginCode(provider, person)).AccessToken
}

// employee returns the claims of a member of the group "platform".
func employee(name string) testissuer.Claims {
	return testissuer.Claims{"sub": "id-of-" + name, "preferred_username": name, "groups": []string{"platform"}}
}

func (n *node) mapEmployees() {
	n.t.Helper()
	n.do(http.MethodPut, "/_security/role_mapping/platform", `{"enabled":true,"roles":["superuser"],"rules":{"field":{"groups":"platform"}}}`)
}

func personPath(username string) string { return "/_jeton/person/" + url.PathEscape(username) }
