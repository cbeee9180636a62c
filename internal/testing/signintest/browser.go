package signintest

import (
	"crypto/tls"
	"crypto/x509"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// Browser keeps cookies and follows redirects. It sends each request for the cluster's public
// address to the next node, as a load balancer without sticky sessions does.
type Browser struct {
	*http.Client
	t      testing.TB
	public string
	nodes  []*nodetest.Node
	sent   int
	direct *http.Transport
}

// NewBrowser returns a browser that reaches the nodes at the address public.
func (p *Provider) NewBrowser(t testing.TB, public string, nodes ...*nodetest.Node) *Browser {
	t.Helper()
	ca, err := os.ReadFile(filepath.Join(nodes[0].Dir, "data", "ca.crt"))
	check(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(append(ca, p.CA()...))
	jar, err := cookiejar.New(nil)
	check(t, err)
	b := &Browser{t: t, public: public, nodes: nodes, direct: testkit.Transport(t)}
	b.direct.TLSClientConfig, b.direct.DisableKeepAlives = &tls.Config{RootCAs: roots}, true
	b.Client = &http.Client{Jar: jar, Transport: b}
	return b
}

// RoundTrip implements http.RoundTripper.
func (b *Browser) RoundTrip(r *http.Request) (*http.Response, error) {
	routed := r.Clone(r.Context())
	if rest, ok := strings.CutPrefix(r.URL.String(), b.public+"/"); ok {
		b.sent++
		var err error
		if routed.URL, err = url.Parse(b.nodes[b.sent%len(b.nodes)].URL() + "/" + rest); err != nil {
			return nil, err
		}
	}
	if routed.URL.Hostname() != "127.0.0.1" {
		b.t.Fatalf("the browser was sent to %s", r.URL)
	}
	resp, err := b.direct.RoundTrip(routed)
	if err == nil {
		resp.Request = r
	}
	return resp, err
}

// Cookie returns the value of a cookie that the browser sends to that path of the cluster, or "".
func (b *Browser) Cookie(path, name string) string {
	u, err := url.Parse(b.public + path)
	check(b.t, err)
	for _, c := range b.Jar.Cookies(u) {
		if c.Name == name {
			return c.Value
		}
	}
	return ""
}

// Page is where the browser has arrived.
type Page struct {
	*http.Response
	Status int
	HTML   string
}

// Open goes to the address.
func (b *Browser) Open(address string) Page {
	b.t.Helper()
	return b.read(b.Get(address))
}

// Submit posts a form.
func (b *Browser) Submit(address string, form url.Values) Page {
	b.t.Helper()
	return b.read(b.PostForm(address, form))
}

func (b *Browser) read(resp *http.Response, err error) Page {
	b.t.Helper()
	check(b.t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	check(b.t, err)
	return Page{resp, resp.StatusCode, string(body)}
}

// Text returns what a person reads.
func (p Page) Text() string {
	return html.UnescapeString(strings.Join(strings.Fields(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(p.HTML, " ")), " "))
}

// Code returns the one-time code that the page shows.
func (p Page) Code(t testing.TB) string {
	t.Helper()
	return p.find(t, `id="code">([^<]+)`)
}

// ProviderLink returns the address of the link to the provider.
func (p Page) ProviderLink(t testing.TB) string {
	t.Helper()
	return p.resolve(t, p.find(t, `id="provider"[^>]* href="([^"]+)`))
}

// OtherAccountLink returns the address of the link with which a refused person chooses another account.
func (p Page) OtherAccountLink(t testing.TB) string {
	t.Helper()
	return p.resolve(t, p.find(t, `id="other-account"[^>]* href="([^"]+)`))
}

// Refresh returns the address to which the page sends the browser.
func (p Page) Refresh(t testing.TB) string {
	t.Helper()
	return p.resolve(t, p.find(t, `http-equiv="refresh" content="0; url=([^"]+)`))
}

func (p Page) resolve(t testing.TB, link string) string {
	t.Helper()
	u, err := p.Request.URL.Parse(link)
	check(t, err)
	return u.String()
}

func (p Page) find(t testing.TB, pattern string) string {
	t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(p.HTML)
	if match == nil {
		t.Fatalf("the page has no %s: %d %s", pattern, p.Status, p.Text())
	}
	return html.UnescapeString(match[1])
}
