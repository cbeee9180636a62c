//go:build linux

package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"
)

// measurePath measures the way that the manual recommends: from `jeton proxy` over TLS to `jeton guard`.
func measurePath(dir string) error {
	return inShop(current(), dir, func(s *shop) error {
		if err := s.addOrders(); err != nil {
			return err
		}
		pair, err := writeCertificate(dir)
		if err != nil {
			return err
		}
		if err := s.measureTwoHops(pair); err != nil {
			return err
		}
		return s.measureTransfers(pair)
	})
}

// measureTwoHops compares a proxy and a guard with two bare proxies. Both pairs speak HTTP/2 with each other.
func (s *shop) measureTwoHops(pair string) error {
	second, secondPID, err := s.serveTLS(pair, bareProxy, s.bench.service)
	if err != nil {
		return err
	}
	first, firstPID, err1 := s.serve(bareProxy, second)
	hops, g, err2 := s.startTwoHops(pair)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	bare := s.subject("limit: two bare ReverseProxies", nil, first, s.callers[:1], firstPID, secondPID)
	hops.limit = bare
	if err := s.compare("two hops with TLS between them", []*guard{g}, bare, hops); err != nil {
		return err
	}
	atLeast(0.9, hops.ratio(bare, s.clients), "jeton proxy and jeton guard / two bare ReverseProxies")
	return nil
}

// startTwoHops starts a proxy and a guard before the bare handler.
func (s *shop) startTwoHops(pair string) (*subject, *guard, error) {
	g, guardPID, err := s.startSidecarOf("jeton guard with TLS", s.build.jeton, orders, s.tokenFile, "--tls-cert", pair, "--tls-key", pair)
	if err != nil {
		return nil, nil, err
	}
	address, proxyPID, err := s.startCallersProxy("https://" + g.url)
	return s.subject("jeton proxy and jeton guard", nil, address, s.callers[:1], proxyPID, guardPID), g, err
}

// writeCertificate returns a file with a self-signed certificate for 127.0.0.1, and its key. The programs that are
// started afterwards trust it.
func writeCertificate(dir string) (pair string, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return "", err
	}
	template := &x509.Certificate{
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		IsCA: true, BasicConstraintsValid: true,
	}
	certificate, err1 := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	private, err2 := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(err1, err2); err != nil {
		return "", fmt.Errorf("make a certificate: %w", err)
	}
	pair = filepath.Join(dir, "service.pem")
	blocks := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...)
	return pair, errors.Join(os.WriteFile(pair, blocks, 0o600), os.Setenv("SSL_CERT_FILE", pair))
}
