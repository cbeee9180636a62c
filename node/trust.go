package node

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
)

// trust are the CAs that may sign other nodes' certificates. It is immutable.
type trust struct {
	// version orders the lists. After a start, this node's state may be older than the
	// saved list, and going back to the older list could lock the node out.
	version uint64
	pem     []byte
	certs   []*x509.Certificate // the CA that signs is the first
	pool    *x509.CertPool
	// unlabeled is set if the version is lost. No state is known to be newer until the node has caught up.
	unlabeled bool
}

func newTrust(version uint64, data []byte) (*trust, error) {
	t := &trust{version: version, pem: data, pool: x509.NewCertPool()}
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		t.certs = append(t.certs, cert)
		t.pool.AddCert(cert)
	}
	if len(t.certs) == 0 {
		return nil, errors.New("no certificate")
	}
	return t, nil
}

// trustedBy is the PEM of the CAs that a state trusts. The CA that signs is the first.
func trustedBy(state *fsm.State) []byte {
	r := state.CARotation()
	text := []byte(state.CA().Certificate)
	if r.Next != nil {
		text = append(text, r.Next.Certificate...)
	}
	return append(text, r.Previous...)
}

func (t *trust) fingerprints() []string {
	var all []string
	for _, c := range t.certs {
		all = append(all, peer.Fingerprint(c.Raw))
	}
	return all
}

// issuer is the DER of the CA that signed the certificate.
func (t *trust) issuer(leaf *x509.Certificate) []byte {
	for _, ca := range t.certs {
		if leaf.CheckSignatureFrom(ca) == nil {
			return ca.Raw
		}
	}
	return t.certs[0].Raw
}

// trustLabel has a file of its own, because clients use the file of the certificates.
type trustLabel struct {
	Version uint64 `json:"version"`
}

// readTrust reads what writeTrust wrote. Without an intact label the version is 0, which is older
// than that of any rotation.
func readTrust(id *identity) (*trust, error) {
	data, err := os.ReadFile(id.path(caFile))
	if err != nil {
		return nil, fmt.Errorf("the cluster's CA certificate: %w", err)
	}
	label, labelErr := integrity.ReadJSON[trustLabel](id.path(caLabelFile))
	if labelErr != nil && !errors.Is(labelErr, fs.ErrNotExist) && !integrity.IsDamage(labelErr) {
		return nil, labelErr
	}
	t, err := newTrust(label.Version, data)
	if err != nil {
		return nil, fmt.Errorf("the cluster's CA certificate: %s: %w", id.path(caFile), err)
	}
	t.unlabeled = labelErr != nil
	return t, nil
}

// writeTrust writes the label last: a new list with an old label is replaced again, but an
// old list with a new label would stay.
func writeTrust(id *identity, t *trust) error {
	if err := localfile.Write(id.path(caFile), t.pem); err != nil {
		return err
	}
	return integrity.WriteJSON(id.path(caLabelFile), trustLabel{t.version})
}

// signed reports whether the CA that signs now has issued the pair.
func (t *trust) signed(pair *tls.Certificate) bool {
	return bytes.Equal(pair.Certificate[len(pair.Certificate)-1], t.certs[0].Raw)
}
