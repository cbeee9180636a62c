package identity

import (
	"context"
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

// caKeeper keeps a file equal to the cluster's own CAs. Clients follow that file by themselves.
type caKeeper struct {
	path string // "" if there is nothing to keep
	// known are the CAs that the cluster has named so far. After a rotation without --prepare, only a connection from
	// before it still works, and the cluster no longer names the CA that has verified that one.
	known []*x509.Certificate
}

// UpdateCA replaces the directory's CA file if the cluster's CAs have changed, and reports whether it did. The client
// must trust only that file.
func (f *Flag) UpdateCA(ctx context.Context, c *client.Client) (replaced bool, err error) {
	k := &f.ca
	if k.path == "" {
		return false, nil
	}
	current, verifier, err := fetchCAs(ctx, c)
	if err != nil {
		return false, err
	}
	for _, ca := range current {
		if !slices.ContainsFunc(k.known, ca.Equal) {
			k.known = append(k.known, ca)
		}
	}
	// A company's CA must stay, and a connection without TLS proves nothing.
	if verifier == nil || len(current) == 0 || !slices.ContainsFunc(k.known, verifier.Equal) {
		return false, nil
	}
	if stored, err := localfile.ReadPEM(k.path); err == nil && slices.EqualFunc(parseCAs(stored), current, (*x509.Certificate).Equal) {
		return false, nil
	}
	if err := localfile.WriteLike(k.path, k.path, encodeCAs(current)); err != nil {
		return false, fmt.Errorf("%s %w: %w", k.path, errCannotReplace, err)
	}
	return true, nil
}

// FollowCA calls UpdateCA until ctx ends. wait returns after that, and after the first attempt, so that a short job
// also follows a rotation.
func (f *Flag) FollowCA(ctx context.Context, c *client.Client, log *slog.Logger) (wait func()) {
	if f.ca.path == "" {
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

func encodeCAs(cas []*x509.Certificate) (data []byte) {
	for _, ca := range cas {
		data = append(data, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Raw})...)
	}
	return data
}
