package ops

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"math/big"
	"net"
	"net/url"
	"slices"
	"time"

	"jeton/auth"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/account"
)

// The cluster's CA is replaced without an interruption: first every node trusts the next
// CA as well as the present one, then the next CA signs and every node gets a certificate
// from it, and then the previous CA is no longer trusted. The leader takes each step once
// every server in the configuration has reported that it is ready. A server that does not
// answer blocks the rotation, because otherwise it would be locked out.

// RotateCA starts replacing the cluster's CA with a new one, or continues a held
// rotation. With hold, every node learns to trust the next CA, and the rotation then
// waits for a call without hold. RotateCA returns before the rotation has ended; see
// CAStatus.
func (s *Service) RotateCA(ctx context.Context, who auth.Identity, hold bool) error {
	perm, err := s.core.AuthorizeChange(ctx, who, account.ActionRotateCA)
	if err != nil {
		return err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return err
	}
	switch r := state.CARotation(); {
	case !r.UnderWay():
		ca, err := s.newCA(s.state.Current().ClusterName())
		if err != nil {
			return err
		}
		s.logger.Info("starting to replace the cluster's CA", "by", who.Username)
		return s.beginCARotation(ctx, perm, ca, hold)
	case r.Held && !hold:
		return s.releaseCARotation(ctx, perm, r.Fingerprint)
	}
	return nil
}

// beginCARotation starts replacing the cluster's CA with the given one. It returns before
// the rotation has ended. It changes nothing if the rotation was already started or the
// CA is the present one.
func (s *Service) beginCARotation(ctx context.Context, perm auth.Permission, ca fsm.CA, held bool) error {
	fingerprint, err := checkCA(ca, s.now())
	if err != nil {
		return &NodeError{NodeInvalid, "the CA cannot take over: " + err.Error()}
	}
	code, _, err := perm.Propose(ctx, &fsm.BeginCARotation{CA: ca, Fingerprint: fingerprint, Held: held})
	switch {
	case err != nil:
		return err
	case code == fsm.OK:
		s.logger.Info("every node learns to trust the next CA of the cluster", "fingerprint", fingerprint, "held", held)
		return nil
	case code == fsm.Unchanged:
		return nil
	case code == fsm.Exists:
		return &NodeError{NodeConflict, "another rotation of the cluster's CA is in progress and must finish first; `jeton ca status` shows what it is waiting for, `jeton ca rotate` continues it if it was only prepared"}
	case code == fsm.NotFound:
		return peer.ErrNoLeader
	}
	return fmt.Errorf("unexpected outcome %q", code)
}

func (s *Service) releaseCARotation(ctx context.Context, perm auth.Permission, fingerprint string) error {
	code, _, err := perm.Propose(ctx, &fsm.ReleaseCARotation{Fingerprint: fingerprint})
	if err == nil && code == fsm.OK {
		s.logger.Info("continuing the rotation of the cluster's CA", "fingerprint", fingerprint)
	}
	return err
}

// AdvanceCARotation takes the next step of the rotation in progress if every server is
// ready. The leader calls it periodically.
func (s *Local) AdvanceCARotation(ctx context.Context) error {
	state := s.state.Current()
	r := state.CARotation()
	if !r.UnderWay() || r.Held {
		return nil
	}
	step := NextCAStep(r, s.nodesForCA(ctx, r))
	if step == nil {
		return nil
	}
	done := "every node trusts the cluster's next CA and now gets a certificate from it"
	if r.Next == nil {
		done = "the cluster's CA was replaced, and the previous one is no longer trusted; give clients the new certificate, which `jeton ca cert` prints, and reload the gateways"
	}
	code, _, err := s.asNode.Propose(ctx, step)
	if err == nil && code == fsm.OK {
		s.logger.Info(done, "fingerprint", r.Fingerprint)
	}
	return err
}

// NextCAStep returns the next command of the rotation, or nil if a node is not ready. The
// nodes must have answered after r was read.
func NextCAStep(r fsm.CARotation, nodes []NodeCA) fsm.Command {
	waits := slices.ContainsFunc(nodes, func(n NodeCA) bool { return n.waits(r) != "" })
	switch {
	case !r.UnderWay() || r.Held || len(nodes) == 0 || waits:
		return nil
	case r.Next != nil:
		return &fsm.SwitchCA{Fingerprint: r.Fingerprint, Version: r.Version}
	}
	return &fsm.FinishCARotation{Fingerprint: r.Fingerprint, Version: r.Version}
}

// checkCA checks that the CA can sign certificates for nodes, and returns its
// fingerprint. Its errors contain nothing of the key.
func checkCA(ca fsm.CA, now time.Time) (fingerprint string, err error) {
	cert, err := peer.ParseCertificate([]byte(ca.Certificate))
	if err != nil {
		return "", fmt.Errorf("its certificate cannot be read: %w", err)
	}
	switch {
	case !cert.BasicConstraintsValid || !cert.IsCA:
		return "", errors.New("its certificate is not that of a CA")
	case cert.KeyUsage != 0 && cert.KeyUsage&x509.KeyUsageCertSign == 0:
		return "", errors.New("its certificate is not for signing certificates")
	case now.After(cert.NotAfter):
		return "", fmt.Errorf("its certificate expired on %s", cert.NotAfter.UTC().Format(time.DateOnly))
	case now.Before(cert.NotBefore):
		return "", fmt.Errorf("its certificate is not valid before %s", cert.NotBefore.UTC().Format(time.RFC3339))
	}
	key, err := peer.ParseKey([]byte(ca.Key.Reveal()))
	if err != nil {
		return "", err
	}
	if public, ok := key.Public().(interface{ Equal(crypto.PublicKey) bool }); !ok || !public.Equal(cert.PublicKey) {
		return "", errors.New("its key is not that of its certificate")
	}
	return peer.Fingerprint(cert.Raw), tryCA(cert, key, now)
}

// tryCA signs a certificate for a node and verifies it like nodes and clients do: a CA
// may have constraints that only a verification finds.
func tryCA(ca *x509.Certificate, key crypto.Signer, now time.Time) error {
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1),
		NotBefore:    now.Add(-time.Minute),
		NotAfter:     now.Add(time.Minute),
		KeyUsage:     x509.KeyUsageDigitalSignature,
		ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		DNSNames:     []string{"localhost"},
		IPAddresses:  []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},
		URIs:         []*url.URL{{Scheme: "jeton", Host: "node", Path: "/trial"}},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, ca, key.Public(), key)
	if err != nil {
		return errors.New("its key cannot sign a node's certificate")
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return fmt.Errorf("a node certificate that it signs cannot be parsed: %w", err)
	}
	roots := x509.NewCertPool()
	roots.AddCert(ca)
	for _, use := range template.ExtKeyUsage {
		if _, err := leaf.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{use}}); err != nil {
			return fmt.Errorf("a node certificate that it signs is refused: %w", err)
		}
	}
	return nil
}
