package client

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"log"
	"log/slog"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// selfSigned returns a certificate for 127.0.0.1 that is its own CA.
func selfSigned(t *testing.T) (*tls.Config, string) {
	public, key, _ := ed25519.GenerateKey(rand.Reader)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	if err != nil {
		t.Fatal(err)
	}
	config := &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
	return config, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

func TestAClientFollowsItsCAFile(t *testing.T) {
	old, oldCA := selfSigned(t)
	next, nextCA := selfSigned(t)
	var shown atomic.Pointer[tls.Config]
	shown.Store(old)
	node := httptest.NewUnstartedServer(http.HandlerFunc(echo))
	node.TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return shown.Load(), nil }}
	node.Config.ErrorLog = log.New(io.Discard, "", 0)
	node.StartTLS()
	defer node.Close()

	path := filepath.Join(t.TempDir(), "ca.crt")
	write := func(text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(oldCA)
	var logged bytes.Buffer
	c, err := New(Config{URL: node.URL, CAFile: path, Logger: slog.New(slog.NewTextHandler(&logged, nil))})
	if err != nil {
		t.Fatal(err)
	}
	file, session := c.transport.(*caTransport).file, separate(c.transport)
	want := func(when, part string) {
		t.Helper()
		for _, transport := range []http.RoundTripper{session, c.transport} {
			if got := post(transport, node.URL, strings.NewReader("body")); !strings.Contains(got, part) {
				t.Errorf("%s: %s", when, got)
			}
		}
	}

	for _, text := range []string{"", nextCA[:99], nextCA + oldCA[:99], nextCA + oldCA[:4]} {
		write(text)
		file.checked = time.Time{}
		want("with a half-written file", "200 body")
	}
	_ = os.Remove(path)
	file.checked = time.Time{}
	want("without the file", "200 body")
	if strings.Count(logged.String(), "\n") != 1 {
		t.Errorf("want one line: %s", &logged)
	}

	write(nextCA)
	file.checked = time.Time{}
	want("on a connection from a dropped CA", "certificate")

	write(strings.TrimSpace(nextCA) + strings.ReplaceAll(oldCA, "\n", "\n  "))
	file.checked = time.Now()
	want("with a file that has just been replaced", "200 body")

	shown.Store(next)
	node.CloseClientConnections()
	write(nextCA)
	file.checked = time.Time{}
	want("after the switch", "200 body")
}
