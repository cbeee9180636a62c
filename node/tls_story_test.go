package node_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
	"jeton/node/settings"
)

// peek connects to a node's client port and returns the certificate it serves
// to a client that trusts the given CAs.
func peek(t *testing.T, n *nodetest.Node, roots *x509.CertPool) (*x509.Certificate, error) {
	address := n.URL()[len("https://"):]
	conn, err := testkit.DialTLS(t, address, &tls.Config{RootCAs: roots})
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates[0], nil
}

func TestClientsAreServedOverTLSFromTheClustersOwnCA(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 2, nodetest.Options{Settings: []string{"xpack.security.http.ssl.enabled=true", "http.certificate_names=jeton.apps.svc, 192.0.2.7"}})
		roots := testkit.CertPool(c.CACert())
		client := &http.Client{Transport: &http.Transport{DialContext: testkit.Machine(t).DialContext, TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true}}
		defer client.CloseIdleConnections()
		for _, n := range c.Nodes {
			onDisk, err := os.ReadFile(filepath.Join(n.Dir, "data", "ca.crt"))
			if err != nil || string(onDisk) != string(c.CACert()) {
				t.Errorf("%s has not the cluster's CA at path.data/ca.crt: %v", n.Name, err)
			}
			r, err := http.NewRequest(http.MethodGet, n.URL()+"/_security/_authenticate", nil)
			if err != nil {
				t.Fatal(err)
			}
			r.SetBasicAuth("elastic", c.Password)
			res, err := client.Do(r)
			if err != nil {
				t.Fatalf("a client that trusts the cluster's CA: %v", err)
			}
			_ = res.Body.Close()
			if res.StatusCode != http.StatusOK {
				t.Errorf("status %d", res.StatusCode)
			}
			cert, err := peek(t, n, roots)
			if err != nil {
				t.Fatal(err)
			}
			for _, host := range []string{"jeton", n.Name, "jeton.apps.svc", "192.0.2.7"} {
				if err := cert.VerifyHostname(host); err != nil {
					t.Error(err)
				}
			}
			if _, err := peek(t, n, x509.NewCertPool()); err == nil {
				t.Error("a client that trusts nobody connects")
			}
		}
	})
}

func TestConfiguredCertificatesAreServedAndReloaded(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		dir := t.TempDir()
		first := writePair(t, dir, "first")
		c := nodetest.StartWith(t, 1, nodetest.Options{Tune: func(_ string, o *node.Options) {
			on := true
			o.Settings.HTTPSSLEnabled = &on
			o.Settings.HTTPSSLCertificate = filepath.Join(dir, "http.crt")
			o.Settings.HTTPSSLKey = filepath.Join(dir, "http.key")
		}})
		n := c.Nodes[0]
		served := func(roots *x509.CertPool) string {
			cert, err := peek(t, n, roots)
			if err != nil {
				return err.Error()
			}
			return cert.Subject.CommonName
		}
		if got := served(first); got != "first" {
			t.Fatalf("the node serves %q, not the given certificate", got)
		}
		if err := os.WriteFile(filepath.Join(dir, "http.crt"), []byte("rubbish"), 0o600); err != nil {
			t.Fatal(err)
		}
		second := writePair(t, dir, "second")
		c.Eventually("the new certificate to be served", func() error {
			if got := served(second); got != "second" {
				return errors.New(got)
			}
			return nil
		})
	})
}

// writePair writes a self-signed certificate and its key, and returns a pool that trusts it.
func writePair(t *testing.T, dir, name string) *x509.CertPool {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber:          big.NewInt(time.Now().UnixNano()),
		NotBefore:             time.Now().Add(-time.Hour),
		NotAfter:              time.Now().Add(time.Hour),
		IPAddresses:           []net.IP{net.IPv4(127, 0, 0, 1)},
		IsCA:                  true,
		BasicConstraintsValid: true,
	}
	template.Subject.CommonName = name
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	certPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	for file, data := range map[string][]byte{
		"http.key": append([]byte("\uFEFF"), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})...), // as Windows' editors save it
		"http.crt": certPEM,
	} {
		if err := os.WriteFile(filepath.Join(dir, file), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return testkit.CertPool(certPEM)
}

// production publishes the cluster port on another address than loopback, which puts the node in
// production mode.
var production = []string{"transport.publish_host=192.0.2.1", "xpack.security.http.ssl.enabled=false"}

func TestInProductionWithoutTLSServiceAccountsAreRefused(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "service_tokens"), []byte("elastic/fleet-server/token1:{PBKDF2_STRETCH}10000$8QN+eThJEaCd18sCP0nfzxJq2D9yhmSZgI20TDooYcE=$+0ELfqW4D2+/SlHvm/885dzv67qO2SMJg32Mv/9epXk=\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: production, Tune: func(_ string, o *node.Options) {
			o.ConfigDir, o.Bootstrap = dir, true
		}})
		n := c.Nodes[0]
		const reason = "[create service account token] requires TLS for the HTTP interface"
		story.Golden(t, n.Do(http.MethodPost, story.Tokens+"/t", ""), http.StatusInternalServerError,
			`{"error":{"root_cause":[{"type":"exception","reason":"`+reason+`"}],"type":"exception","reason":"`+reason+`"},"status":500}`)
		for what, a := range map[string]nodetest.Answer{
			"delete":   n.Do(http.MethodDelete, story.Tokens+"/t", ""),
			"list":     n.Do(http.MethodGet, story.Credentials, ""),
			"save":     n.Do(http.MethodGet, story.BackupPath, ""),
			"restore":  n.Do(http.MethodPost, story.RestorePath, "jeton-backup 1\n"),
			"accounts": n.Do(http.MethodGet, "/_security/service", ""),
		} {
			story.WantStatus(t, http.StatusInternalServerError, a, what)
		}
		const fileToken = "AAEAAWVsYXN0aWMvZmxlZXQtc2VydmVyL3Rva2VuMTpyNXdkYmRib1FTZTl2R09Ld2FKR0F3"
		a := n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(fileToken))
		story.WantStatus(t, http.StatusUnauthorized, a, "authenticate by a service token")
		for _, part := range []string{
			`"reason":"error attempting to authenticate request"`,
			`"caused_by":{"type":"exception","reason":"[service account authentication] requires TLS for the HTTP interface"}`,
		} {
			if !strings.Contains(a.Body, part) {
				t.Errorf("%s is missing in %s", part, a.Body)
			}
		}
		story.Must(t, n, http.MethodGet, story.WhoAmI, "") // users are not service accounts
	})
}

func TestInProductionTheTokenServiceNeedsTLS(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		dir := t.TempDir()
		flags := append([]string{"path.data=" + filepath.Join(dir, "data"), "http.port=0", "transport.port=0"}, production...)
		if s, _, err := settings.Load(dir, append(flags, story.TokenServiceOn), nil); err == nil {
			started, err := node.Start(context.Background(), node.Options{Settings: s, ConfigDir: dir, Bootstrap: true})
			if err == nil {
				_ = started.Stop(context.Background())
			}
			t.Fatal("the node would start")
		} else if !strings.Contains(err.Error(), "HTTPS is required in order to use the token service; please enable HTTPS using the [xpack.security.http.ssl.enabled] setting or disable the token service using the [xpack.security.authc.token.enabled] setting") {
			t.Errorf("the reason reads %q", err)
		}
		if _, _, err := settings.Load(dir, flags, nil); err != nil {
			t.Errorf("with the token service off, as it is without TLS: %v", err)
		}
	})
}
