package identity

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
)

const (
	// checkEvery is below the client's idle timeout, so a check costs the node no TLS handshake.
	checkEvery   = time.Minute
	checkTimeout = 8 * time.Second
	maxResponse  = 1 << 20
)

var errCannotReplace = errors.New("cannot be replaced, so this machine will fail after the CA's rotation")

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
	if f.caPath == "" {
		return false, nil
	}
	current, verifier, err := fetchCAs(ctx, c)
	if err != nil {
		return false, err
	}
	stored, err := readTrust(f.caPath)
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
	if err := localfile.WriteLike(f.caPath, f.caPath, trust{current, others}.encode()); err != nil {
		return false, fmt.Errorf("%s %w: %w", f.caPath, errCannotReplace, err)
	}
	return true, nil
}

// FollowCA calls UpdateCA until ctx ends. wait returns after that, and after the first attempt, so that a short job
// also follows a rotation.
func (f *Flag) FollowCA(ctx context.Context, c *client.Client, log *slog.Logger) (wait func()) {
	if f.caPath == "" {
		return func() {}
	}
	failing := false
	update := func(ctx context.Context) {
		_, err := f.UpdateCA(ctx, c) // the client logs a change, and the logins show an outage
		if errors.Is(err, errCannotReplace) && !failing {
			log.Warn("cannot store the cluster's CA", "error", err)
		}
		failing = errors.Is(err, errCannotReplace)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		update(context.WithoutCancel(ctx))
		for cli.Pause(ctx, checkEvery-rand.N(checkEvery/4)) { // machines that started together drift apart
			update(ctx)
		}
	}()
	return func() { <-done }
}

// fetchCAs returns the cluster's CAs, and the CA that has verified the response, which is nil without TLS.
func fetchCAs(ctx context.Context, c *client.Client) (current []*x509.Certificate, verifier *x509.Certificate, err error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "/_jeton/ca/certificate", http.NoBody)
	if err != nil {
		return nil, nil, err
	}
	resp, err := c.Do(req)
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	var ca client.CA
	if data, err := io.ReadAll(io.LimitReader(resp.Body, maxResponse)); err != nil || json.Unmarshal(data, &ca) != nil || ca.Certificates == "" {
		return nil, nil, fmt.Errorf("the response of %s %w", c.URL(), cli.ErrNotExpected)
	}
	if resp.TLS != nil && len(resp.TLS.VerifiedChains) > 0 {
		chain := resp.TLS.VerifiedChains[0]
		verifier = chain[len(chain)-1]
	}
	return parseCAs([]byte(ca.Certificates)), verifier, nil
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
