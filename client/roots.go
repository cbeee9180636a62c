package client

import (
	"context"
	"net/http"
)

type rootResponse struct{ Root string }

func (r *rootResponse) complete() bool { return r.Root != "" }

// ServiceRoot returns the PEM certificate that verifies the guards of a service, if they use automatic TLS. The caller
// must be allowed to read the service, or be an account that guards or may call the service. A [Client.Transport] gets
// the root by itself. Errors include [ErrNotFound].
func (c *Client) ServiceRoot(ctx context.Context, name string) (string, error) {
	path, err := ServiceKind.path(name)
	if err != nil {
		return "", err
	}
	var r rootResponse
	err = c.call(ctx, http.MethodGet, path+"/_root", nil, &r)
	return r.Root, err
}

// RotateServiceRoots replaces the roots of all services after a theft. There is no overlap, so a call fails until
// both its guard and its caller have reached a node.
func (c *Client) RotateServiceRoots(ctx context.Context) error {
	return c.call(ctx, http.MethodPost, "/_jeton/service_roots/_rotate", nil, &acknowledgement{})
}

// RotateServiceRoot is [Client.RotateServiceRoots] for one service. Errors include [ErrNotFound].
func (c *Client) RotateServiceRoot(ctx context.Context, name string) error {
	path, err := ServiceKind.path(name)
	if err != nil {
		return err
	}
	return c.call(ctx, http.MethodPost, path+"/_root/_rotate", nil, &acknowledgement{})
}
