// Package signintest signs people in to a cluster of package nodetest, over HTTP and through a
// provider on the test's network:
//
//	p := signintest.NewProvider(t)
//	c := nodetest.StartWith(t, 3, nodetest.Options{Settings: p.Settings})
//	token := p.Token(t, c.Nodes[0], testissuer.Claims{"sub": "1", "groups": []string{"platform"}})
package signintest

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/oauth2"

	"jeton/internal/testing/testissuer"
	"jeton/node/nodetest"
)

// Prefix begins the names of the provider's settings.
const Prefix = "xpack.security.authc.realms.oidc.corp."

// Provider is a provider with the settings by which nodes use it.
type Provider struct {
	*testissuer.Provider
	Settings   []string // name=value
	SecretFile string

	// turn is a lock, because the provider knows one person at a time. Waiting for a mutex would stop virtual time.
	turn chan struct{}
}

// NewProvider starts a provider, which stops when the test ends.
func NewProvider(t testing.TB) *Provider {
	t.Helper()
	dir := t.TempDir()
	p := &Provider{Provider: testissuer.NewProvider(t), SecretFile: filepath.Join(dir, "secret"), turn: make(chan struct{}, 1)}
	ca := filepath.Join(dir, "ca.crt")
	check(t, os.WriteFile(ca, []byte(p.CA()), 0o600))
	check(t, os.WriteFile(p.SecretFile, []byte(testissuer.ClientSecret+"\n"), 0o600))
	p.Settings = []string{
		Prefix + "op.issuer=" + p.URL, Prefix + "ssl.certificate_authorities=" + ca,
		Prefix + "rp.client_id=" + testissuer.ClientID, Prefix + "rp.client_secret_file=" + p.SecretFile,
	}
	return p
}

// Session signs the person in to the console, and returns the value of the session's cookie.
func (p *Provider) Session(t testing.TB, n *nodetest.Node, person testissuer.Claims) string {
	t.Helper()
	b, page := p.signIn(t, n, person, "")
	session := b.Cookie("/_console/", "jeton_session")
	if session == "" {
		t.Fatalf("no session: %d %s", page.Status, page.Text())
	}
	return session
}

// Token signs the person in as `jeton login` does, and returns the token.
func (p *Provider) Token(t testing.TB, n *nodetest.Node, person testissuer.Claims) string {
	t.Helper()
	verifier := oauth2.GenerateVerifier()
	_, page := p.signIn(t, n, person, "challenge="+oauth2.S256ChallengeFromVerifier(verifier))
	body, err := json.Marshal(map[string]string{"code": page.Code(t), "code_verifier": verifier})
	check(t, err)
	a := n.Do(http.MethodPost, "/_jeton/login/token", string(body), nodetest.Header("Authorization", ""))
	token, _ := a.JSON(t)["access_token"].(string)
	if token == "" {
		t.Fatalf("no token: %d %s", a.Status, a.Body)
	}
	return token
}

// signIn first sets oauth.issuer, unless the test has.
func (p *Provider) signIn(t testing.TB, n *nodetest.Node, person testissuer.Claims, query string) (*Browser, Page) {
	t.Helper()
	p.turn <- struct{}{}
	defer func() { <-p.turn }()
	settings, _ := n.Do(http.MethodGet, "/_cluster/settings?flat_settings=true", "").JSON(t)["persistent"].(map[string]any)
	issuer, _ := settings["oauth.issuer"].(string)
	if issuer == "" {
		issuer = "https://jeton.example"
		n.Do(http.MethodPut, "/_cluster/settings", `{"persistent":{"oauth.issuer":"`+issuer+`"}}`)
	}
	p.Set(testissuer.Behavior{IDToken: person})
	b := p.NewBrowser(t, issuer, n)
	return b, b.Open(issuer + "/_jeton/login/start?" + query)
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
