package protect

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"time"

	"jeton/fsm"
)

// This file, with tls_ca_*.go, derives the root certificate of a service, and signs the certificates of its guards.
// It decides nothing about who may have a certificate.
//
// No root chains to the cluster's CA or to another root, so a guard can pose neither as a node nor as another service.

// backdating is for callers whose clocks are behind. An early start gives an attacker nothing, so it is generous.
const backdating = 24 * time.Hour

// A root is replaced only together with its key, so its dates are fixed. RFC 5280 reserves this end for "never".
var (
	rootBegins = time.Date(1999, 1, 1, 0, 0, 0, 0, time.UTC)
	rootEnds   = time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)
)

var errKey = errors.New("the key must be a P-256 public key in PKIX form")

// serviceCA is the certificate authority of one service.
type serviceCA struct {
	secret *fsm.Sensitive // fmt would print the value of an unexported field
	salt   string
	key    *ecdsa.PrivateKey
	id     []byte // of the key
	root   string
}

// deriveCA returns the CA of a service. Users store its root, so every node of every release must derive the same bytes.
// The salt is empty until this service's root is rotated alone.
func deriveCA(secret fsm.Sensitive, salt string, service *fsm.Record) (*serviceCA, error) {
	key, err := deriveKey(secret, salt, service)
	if err != nil {
		return nil, err
	}
	public, err := key.PublicKey.Bytes()
	if err != nil {
		return nil, err
	}
	digest := sha256.Sum256(public)
	ca := &serviceCA{secret: &secret, salt: salt, key: key, id: digest[:20]} // method 1 of RFC 7093
	root := ca.template()
	der, err := x509.CreateCertificate(nil, root, root, key.Public(), key) // without randomness, it signs by RFC 6979
	if err != nil {
		return nil, err
	}
	ca.root = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	return ca, nil
}

// deriveKey may need a further attempt, because about one in 2^32 values is too large for the curve.
func deriveKey(secret fsm.Sensitive, salt string, service *fsm.Record) (*ecdsa.PrivateKey, error) {
	if secret == "" {
		return nil, errors.New("the cluster has no secret for the roots of services yet")
	}
	for attempt := 0; ; attempt++ {
		info := fmt.Sprintf("jeton service root %s %d %d", service.Name, service.Created, attempt)
		scalar, err := hkdf.Key(sha256.New, []byte(secret), []byte(salt), info, 32)
		if err != nil {
			return nil, err
		}
		if key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar); err == nil {
			return key, nil
		}
	}
}

// template describes the root. Its subject is unique, because some verifiers find an issuer by its name alone.
func (ca *serviceCA) template() *x509.Certificate {
	return &x509.Certificate{
		SerialNumber:          new(big.Int).SetBytes(ca.id[:16]),
		Subject:               pkix.Name{CommonName: "Jeton service root " + ca.ID()},
		SubjectKeyId:          ca.id,
		NotBefore:             rootBegins,
		NotAfter:              rootEnds,
		KeyUsage:              x509.KeyUsageCertSign,
		BasicConstraintsValid: true,
		IsCA:                  true,
		MaxPathLenZero:        true,
	}
}

// ID tells this CA from every other CA. It is public.
func (ca *serviceCA) ID() string { return fmt.Sprintf("%x", ca.id[:16]) }

// Root returns the root certificate as PEM.
func (ca *serviceCA) Root() string { return ca.root }

// IsFrom reports whether the CA was derived from a secret and a salt.
func (ca *serviceCA) IsFrom(secret fsm.Sensitive, salt string) bool {
	return *ca.secret == secret && ca.salt == salt
}

// parseGuardKey reads a guard's public key. It allows only one type of key, so that every signature costs the same.
func parseGuardKey(der []byte) (*ecdsa.PublicKey, error) {
	const p256Length = 91
	if len(der) != p256Length {
		return nil, errKey
	}
	parsed, err := x509.ParsePKIXPublicKey(der)
	if key, ok := parsed.(*ecdsa.PublicKey); err == nil && ok && key.Curve == elliptic.P256() {
		return key, nil
	}
	return nil, errKey
}

// Sign returns a server certificate for DNS names and IP addresses, as DER.
func (ca *serviceCA) Sign(key *ecdsa.PublicKey, hosts []string, now time.Time, lifetime time.Duration) ([]byte, error) {
	certificate := &x509.Certificate{
		Subject:               pkix.Name{CommonName: "Jeton guard"},
		NotBefore:             now.Add(-backdating),
		NotAfter:              now.Add(lifetime),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		BasicConstraintsValid: true,
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			certificate.IPAddresses = append(certificate.IPAddresses, ip)
		} else {
			certificate.DNSNames = append(certificate.DNSNames, host)
		}
	}
	return x509.CreateCertificate(rand.Reader, certificate, ca.template(), key, ca.key)
}
