package identity

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"

	"jeton/client"
	"jeton/internal/system/localfile"
)

// trust is the content of a CA file. A comment marks each of the cluster's own CAs, because the cluster no longer
// names one after its rotation. Any other CA is the company's, and stays.
type trust struct{ own, others []*x509.Certificate }

func mark(ca *x509.Certificate) string {
	return fmt.Sprintf("# Jeton replaces the cluster's CA %x.\n", sha256.Sum256(ca.Raw))
}

func readTrust(path string) (t trust, err error) {
	data, err := localfile.ReadPEM(path)
	for _, ca := range parseCAs(data) {
		if bytes.Contains(data, []byte(mark(ca))) {
			t.own = append(t.own, ca)
		} else {
			t.others = append(t.others, ca)
		}
	}
	return t, err
}

// encode returns nil if there is no certificate.
func (t trust) encode() (data []byte) {
	for i, ca := range slices.Concat(t.own, t.others) {
		if i < len(t.own) {
			data = append(data, mark(ca)...)
		}
		data = append(data, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Raw})...)
	}
	return data
}

// UpdateCA replaces the cluster's CAs in the directory if they have changed, and reports whether it did. The client
// must trust only the directory's CA file. Clients follow that file by themselves.
func (f *Flag) UpdateCA(ctx context.Context, c *client.Client) (replaced bool, err error) {
	if f.caPath() == "" {
		return false, nil
	}
	var before snapshot
	ctx, err = c.Pin(ctx, func() (err error) {
		before, err = takeSnapshot(f.path)
		return err
	})
	if err != nil {
		return false, err
	}
	current, verifier, err := fetchCAs(ctx, c)
	if err != nil {
		return false, err
	}
	stored, err := readTrust(f.caPath())
	if err != nil {
		return false, err
	}
	// Only the cluster's own CA may vouch for its successor. After a rotation without --prepare, a connection from
	// before it still does.
	if verifier == nil || !slices.ContainsFunc(slices.Concat(stored.own, current), verifier.Equal) {
		return false, nil
	}
	if len(current) == 0 || slices.EqualFunc(stored.own, current, (*x509.Certificate).Equal) {
		return false, nil
	}
	others := slices.DeleteFunc(stored.others, func(ca *x509.Certificate) bool { return slices.ContainsFunc(current, ca.Equal) })
	return before.ifUnchanged(func() error { return f.replace(caFile, trust{current, others}.encode()) })
}

// fetchCAs returns the cluster's CAs, and the CA that has verified the response, which is nil without TLS.
func fetchCAs(ctx context.Context, c *client.Client) (current []*x509.Certificate, verifier *x509.Certificate, err error) {
	ca, verifier, err := get[client.CA](ctx, c, "/_jeton/ca/certificate", nil)
	if err == nil && ca.Certificates == "" {
		err = notExpected(c)
	}
	return parseCAs([]byte(ca.Certificates)), verifier, err
}

// parseCAs skips what is not a certificate, as an x509.CertPool does.
func parseCAs(data []byte) (cas []*x509.Certificate) {
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if ca, err := x509.ParseCertificate(block.Bytes); err == nil {
			cas = append(cas, ca)
		}
	}
	return cas
}
