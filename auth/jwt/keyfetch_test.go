package jwt

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/model/trust"
)

// The certificate of an httptest server is valid for example.com and its subdomains.
const (
	issuerURL = "https://example.com"
	keySet    = `{"keys":[]}`
	public    = "192.0.2.1"
)

// network is a KeyFetcher's whole world. Whatever address the KeyFetcher dials, it reaches only the
// test's server on loopback.
type network struct {
	*KeyFetcher
	mux    *http.ServeMux
	ca     string
	hosts  map[string]string // name → addresses, separated by spaces
	server *httptest.Server

	mu     sync.Mutex
	dialed []string
	tokens map[string]string // HOST/PATH → the Authorization header that it got
}

func newNetwork(t *testing.T) *network {
	n := &network{mux: http.NewServeMux(), hosts: map[string]string{"example.com": public, "keys.example.com": public}, tokens: map[string]string{}}
	n.server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.mu.Lock()
		n.tokens[r.Host+r.URL.Path] = r.Header.Get("Authorization")
		n.mu.Unlock()
		n.mux.ServeHTTP(w, r)
	}))
	t.Cleanup(n.server.Close)
	n.ca = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: n.server.Certificate().Raw}))
	n.KeyFetcher = &KeyFetcher{TokenDir: t.TempDir(), PodDir: t.TempDir(), Lookup: n.lookup, Dial: n.dialer(n.server), Proxy: http.ProxyURL(nil)}
	n.serve("/keys", keySet)
	return n
}

func (n *network) lookup(_ context.Context, _, host string) (addresses []netip.Addr, err error) {
	for text := range strings.FieldsSeq(n.hosts[host]) {
		addresses = append(addresses, netip.MustParseAddr(text))
	}
	if addresses == nil {
		return nil, errors.New("no such host")
	}
	return addresses, nil
}

func (n *network) dialer(to *httptest.Server) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		n.mu.Lock()
		n.dialed = append(n.dialed, address)
		n.mu.Unlock()
		return new(net.Dialer).DialContext(ctx, network, to.Listener.Addr().String())
	}
}

func (n *network) serve(path, body string) {
	n.mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) })
}

func (n *network) discovery(issuer, keysURL string) {
	n.serve(trust.DiscoveryPath, fmt.Sprintf(`{"issuer":%q,"jwks_uri":%q}`, issuer, keysURL))
}

func (n *network) issuer() trust.Issuer { return trust.Issuer{URL: issuerURL, CA: n.ca} }

// expect fetches the keys; want is a part of the error, or "" for success.
func (n *network) expect(t *testing.T, issuer trust.Issuer, want string) {
	t.Helper()
	set, err := n.Fetch(t.Context(), issuer)
	if want == "" && (err != nil || string(set) != keySet) || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
		t.Errorf("got %.40q, %v; want the error %q", set, err, want)
	}
}

func (n *network) expectDialed(t *testing.T, want ...string) {
	t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	if !slices.Equal(n.dialed, want) {
		t.Errorf("dialed %q, want %q", n.dialed, want)
	}
	n.dialed = nil
}

func TestDiscoveryConnectsToTheAddressesThatWereChecked(t *testing.T) {
	n := newNetwork(t)
	n.hosts["keys.example.com"] = "192.0.2.2"
	n.discovery(issuerURL, "https://keys.example.com:8443/keys")
	n.expect(t, n.issuer(), "")
	n.expectDialed(t, public+":443", "192.0.2.2:8443")
}

func TestTheNextAddressIsTriedIfOneDoesNotAnswer(t *testing.T) {
	n := newNetwork(t)
	n.hosts["example.com"] = "2001:db8::1 " + public
	dial := n.Dial
	n.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		if strings.HasPrefix(address, "[") {
			return nil, errors.New("network is unreachable")
		}
		return dial(ctx, network, address)
	}
	n.expect(t, trust.Issuer{JWKSURL: issuerURL + "/keys", CA: n.ca}, "")
}

func TestDiscoveryIsRefusedUnlessItIsTheIssuersOwn(t *testing.T) {
	for _, c := range []struct{ issuer, keysURL, want string }{
		{issuerURL + "/", issuerURL + "/keys", "must be the same, including a final slash"},
		{issuerURL, "", "is not a discovery document"},
		{issuerURL, "http://example.com/keys", "not a plain https URL"},
		{issuerURL, "file:///keys", "not a plain https URL"},
		{issuerURL, "https://169.254.169.254/keys", "never fetched"},
		{issuerURL, "https://[::1]/keys", "is a private address"},
	} {
		n := newNetwork(t)
		n.discovery(c.issuer, c.keysURL)
		n.expect(t, n.issuer(), c.want)
		n.expectDialed(t, public+":443")
	}
}

func TestANameIsJudgedByItsAddresses(t *testing.T) {
	n := newNetwork(t)
	issuer := trust.Issuer{JWKSURL: issuerURL + "/keys", CA: n.ca}
	for _, addresses := range []string{"10.0.0.1", "127.0.0.1", public + " 10.0.0.1"} {
		n.hosts["example.com"] = addresses
		n.expect(t, issuer, "set [allow_private_addresses]")
	}
	issuer.AllowPrivate = true
	for _, addresses := range []string{"169.254.169.254", "::ffff:169.254.169.254", "fe80::1", "fd00:ec2::254", public + " 100.100.100.200"} {
		n.hosts["example.com"] = addresses
		n.expect(t, issuer, "never fetched")
	}
	n.expectDialed(t)
	n.hosts["example.com"] = "10.0.0.1"
	n.expect(t, issuer, "")
	n.expectDialed(t, "10.0.0.1:443")
}

func TestBadResponsesAreExplained(t *testing.T) {
	n := newNetwork(t)
	n.mux.Handle("/moved", http.RedirectHandler("https://keys.example.com/keys", http.StatusFound))
	n.serve("/large", strings.Repeat(" ", maxBody+1))
	for path, want := range map[string]string{"/moved": `redirects to "https://keys.example.com/keys"`, "/large": "larger than 262144 bytes", "/none": "HTTP status 404"} {
		n.expect(t, trust.Issuer{JWKSURL: issuerURL + path, CA: n.ca}, want)
		n.expectDialed(t, public+":443")
	}
	n.expect(t, trust.Issuer{JWKSURL: issuerURL + "/keys"}, "signed by an unknown authority")
}

func TestAResponseThatNeverEndsStopsWithTheContext(t *testing.T) {
	n := newNetwork(t)
	ctx, cancel := context.WithCancel(t.Context())
	n.mux.HandleFunc("/slow", func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).Flush()
		cancel()
		<-r.Context().Done()
		panic(http.ErrAbortHandler) // a return would end the response, which the client may still read
	})
	if _, err := n.Fetch(ctx, trust.Issuer{JWKSURL: issuerURL + "/slow", CA: n.ca}); err == nil {
		t.Error("the fetch succeeded")
	}
}

func TestTheBearerTokenGoesOnlyToTheConfiguredHost(t *testing.T) {
	n := newNetwork(t)
	n.discovery(issuerURL, "https://keys.example.com/keys")
	issuer := n.issuer()
	issuer.BearerTokenFile = "cluster"
	n.expect(t, issuer, "cannot use the bearer token file")
	testkit.WriteFile(t, filepath.Join(n.TokenDir, "cluster"), "\uFEFFthe-token\r\n")
	n.expect(t, issuer, "")
	if got := fmt.Sprint(n.tokens); got != "map[example.com/.well-known/openid-configuration:Bearer the-token keys.example.com/keys:]" {
		t.Error(got)
	}
	testkit.WriteFile(t, filepath.Join(n.PodDir, "token"), "the-pods-token")
	issuer.BearerTokenFile = filepath.Join("..", filepath.Base(n.PodDir), "token")
	n.expect(t, issuer, "not a path")
}

func TestInAPodTheKeysComeFromTheAPIServer(t *testing.T) {
	n := newNetwork(t)
	issuer := trust.Issuer{Preset: trust.Kubernetes}.WithDefaults()
	n.discovery(issuer.URL, "https://10.1.2.3:6443/openid/v1/jwks")
	n.serve("/openid/v1/jwks", keySet)
	n.Proxy = func(*http.Request) (*url.URL, error) { return nil, errors.New("the API server needs no proxy") }
	n.expect(t, issuer, "does not run in a Kubernetes pod")
	n.APIServer, n.hosts["example.com"] = "example.com:443", "10.96.0.1"
	n.expect(t, issuer, "automountServiceAccountToken")
	testkit.WriteFile(t, filepath.Join(n.PodDir, "ca.crt"), n.ca)
	testkit.WriteFile(t, filepath.Join(n.PodDir, "token"), "the-pods-token")
	n.expect(t, issuer, "")
	n.expectDialed(t, "10.96.0.1:443", "10.96.0.1:443")
	if got := n.tokens["example.com:443/openid/v1/jwks"]; got != "Bearer the-pods-token" {
		t.Errorf("the API server got %q", got)
	}

	// A name that only looks like the API server's does not get the token.
	issuer.JWKSURL = "https://kubernetes.default.svc.example.com/keys"
	n.expect(t, issuer, "")
	n.expectDialed(t, "10.96.0.1:443", "10.96.0.1:443")
}

func TestAProxyIsUsedAfterTheSameChecks(t *testing.T) {
	n := newNetwork(t)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		server, err := net.Dial("tcp", n.server.Listener.Addr().String())
		if err != nil {
			return
		}
		defer server.Close()
		client, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer client.Close()
		_, _ = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(server, client) }()
		_, _ = io.Copy(client, server)
	}))
	defer proxy.Close()
	n.Dial, n.Proxy = n.dialer(proxy), http.ProxyURL(&url.URL{Scheme: "http", Host: "proxy.example:3128"})
	issuer := trust.Issuer{JWKSURL: issuerURL + "/keys", CA: n.ca}
	n.expect(t, issuer, "")
	n.expectDialed(t, "proxy.example:3128")

	n.hosts["example.com"] = "169.254.169.254"
	n.expect(t, issuer, "never fetched")
	delete(n.hosts, "example.com")
	n.expect(t, issuer, "to leave it to the proxy")
	n.expectDialed(t)
	issuer.AllowPrivate = true
	n.expect(t, issuer, "")
}

func TestDocumentsMayHaveAByteOrderMark(t *testing.T) {
	for _, encode := range []func(string) string{
		func(text string) string { return "\ufeff" + text },
		func(text string) string { return "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00" }, // UTF-16
	} {
		n := newNetwork(t)
		n.serve(trust.DiscoveryPath, encode(fmt.Sprintf(`{"issuer":%q,"jwks_uri":%q}`, issuerURL, issuerURL+"/marked")))
		n.serve("/marked", encode(keySet))
		n.expect(t, n.issuer(), "")
	}
}
