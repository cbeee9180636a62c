package gateways

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"
	"time"

	generator "jeton/model/gateway"
	"jeton/node/nodetest"
)

// certificate was issued through two intermediates.
type certificate struct {
	file string // with the chain and the key
	root []byte
}

func newCertificate(t *testing.T, names ...string) certificate {
	t.Helper()
	var (
		issuer      *x509.Certificate
		issuerKey   *ecdsa.PrivateKey
		root, chain []byte
	)
	for _, name := range []string{"root", "first intermediate", "second intermediate", names[0]} {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		c := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), BasicConstraintsValid: true}
		if c.IsCA = name != names[0]; !c.IsCA {
			c.DNSNames = names
		}
		if issuer == nil {
			issuer, issuerKey = c, key
		}
		der, err := x509.CreateCertificate(rand.Reader, c, issuer, key.Public(), issuerKey)
		if err != nil {
			t.Fatal(err)
		}
		if text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}); root == nil {
			root = text
		} else {
			chain = append(text, chain...)
		}
		issuer, issuerKey = c, key
	}
	key, err := x509.MarshalPKCS8PrivateKey(issuerKey)
	if err != nil {
		t.Fatal(err)
	}
	return certificate{write(t, t.TempDir(), "site.pem", string(chain)+string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))), root}
}

// atTLS is at for a gateway that serves this certificate.
func (g *gateway) atTLS(host string, c certificate) *gateway {
	named, roots := g.at(host), x509.NewCertPool()
	roots.AppendCertsFromPEM(c.root)
	named.url, named.client.Transport.(*http.Transport).TLSClientConfig = "https://"+host, &tls.Config{RootCAs: roots}
	return named
}

func TestNodesCanHaveTwoIntermediatesAndNeedSNI(t *testing.T) {
	slow(t)
	const name = "nodes.example"
	s, c := newSite(t, 1, nodetest.Options{}), newCertificate(t, name)
	pair, pairErr := tls.LoadX509KeyPair(c.file, c.file)
	node, urlErr := url.Parse(s.Nodes[0].URL())
	if err := errors.Join(pairErr, urlErr); err != nil {
		t.Fatal(err)
	}
	for what, needsSNI := range map[string]bool{"intermediates": false, "SNI": true} {
		balancer := httptest.NewUnstartedServer(httputil.NewSingleHostReverseProxy(node))
		balancer.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, VerifyConnection: func(state tls.ConnectionState) error {
			if needsSNI && state.ServerName != name {
				return errors.New("unknown server name")
			}
			return nil
		}}
		balancer.StartTLS()
		t.Cleanup(balancer.Close)
		t.Run(what, func(t *testing.T) {
			eachProgram(t, func(t *testing.T, p program) {
				o := s.complete(generator.Options{NodeName: name})
				o.Nodes = []string{balancer.URL}
				p.start(t, c.root, o).ask("GET", "/", "", bearer(s.ci)...).shows(t, "apps/ci", asCI)
			})
		})
	}
}
