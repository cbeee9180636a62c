package testkit

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"path/filepath"
	"testing"
	"time"
)

// CertificateFiles are the paths of a server's certificate, its key, and the CA that has signed it.
type CertificateFiles struct{ CA, Certificate, Key string }

// CompanyCertificate makes a new CA, and from it a certificate for a host name or an IP address.
func CompanyCertificate(t *testing.T, host string) CertificateFiles {
	t.Helper()
	dir := t.TempDir()
	write := func(name, kind string, der []byte, err error) string {
		if err != nil {
			t.Fatal(err)
		}
		WriteFile(t, filepath.Join(dir, name), string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})))
		return filepath.Join(dir, name)
	}
	caKey, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader) // the system's randomness does not fail
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	from, until := time.Now().Add(-time.Hour), time.Now().AddDate(1, 0, 0)
	ca := &x509.Certificate{Subject: pkix.Name{CommonName: "company CA"}, NotBefore: from, NotAfter: until, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	server := &x509.Certificate{NotBefore: from, NotAfter: until, DNSNames: []string{host}}
	if ip := net.ParseIP(host); ip != nil {
		server.DNSNames, server.IPAddresses = nil, []net.IP{ip}
	}
	var files CertificateFiles
	der, err := x509.CreateCertificate(rand.Reader, ca, ca, caKey.Public(), caKey)
	files.CA = write("ca.crt", "CERTIFICATE", der, err)
	der, err = x509.CreateCertificate(rand.Reader, server, ca, key.Public(), caKey)
	files.Certificate = write("server.crt", "CERTIFICATE", der, err)
	der, err = x509.MarshalPKCS8PrivateKey(key)
	files.Key = write("server.key", "PRIVATE KEY", der, err)
	return files
}

// CertPool returns a pool with the certificates, which are in PEM format.
func CertPool[PEM string | []byte](certificates PEM) *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(certificates))
	return pool
}
