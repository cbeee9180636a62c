package identity

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/httpapi/response"
	"jeton/model/token"
)

const maxResponse = 1 << 20

type responseBody interface {
	client.CA | client.LoginInfo | response.Addresses | response.Renewal
}

// get returns a node's response, and the CA that has verified the node, which is nil without TLS.
func get[T responseBody](ctx context.Context, c *client.Client, path string, header http.Header) (body T, verifier *x509.Certificate, err error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, path, http.NoBody)
	if err != nil {
		return body, nil, err
	}
	req.Header = header
	resp, err := c.Do(req)
	if err != nil {
		return body, nil, err
	}
	defer resp.Body.Close()
	if data, err := io.ReadAll(io.LimitReader(resp.Body, maxResponse)); err != nil || json.Unmarshal(data, &body) != nil {
		return body, nil, notExpected(c)
	}
	if resp.TLS != nil && len(resp.TLS.VerifiedChains) > 0 {
		chain := resp.TLS.VerifiedChains[0]
		verifier = chain[len(chain)-1]
	}
	return body, verifier, nil
}

func bearer(value token.Bearer) http.Header {
	return http.Header{"Authorization": {"Bearer " + value.Encode()}}
}

func notExpected(c *client.Client) error {
	return fmt.Errorf("the response of %s %w", c.URL(), cli.ErrNotExpected)
}
