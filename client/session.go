package client

import (
	"context"
	"net/http"
)

// LoginInfo says whether people can sign in, and at which cluster.
type LoginInfo struct {
	ClusterUUID string `json:"cluster_uuid"`
	Available   bool   `json:"available"` // true unless the node says otherwise
}

// LoginInfo needs no credentials, so a program can recognize the cluster before it sends a session.
func (c *Client) LoginInfo(ctx context.Context) (LoginInfo, error) {
	info, err := fetch[struct {
		ClusterUUID string `json:"cluster_uuid"`
		Available   *bool  `json:"available"` // a later release may omit it
	}](ctx, c, http.MethodGet, "/_jeton/login/info", nil)
	if err != nil {
		return LoginInfo{}, err
	}
	return LoginInfo{ClusterUUID: info.ClusterUUID, Available: info.Available == nil || *info.Available}, nil
}

// Session is a person's sign-in for the command line.
type Session struct {
	Token     Secret `json:"access_token"`
	Username  string `json:"username"`
	ExpiresIn int64  `json:"expires_in"` // seconds
}

// RedeemLoginCode exchanges the one-time code of a sign-in in the browser for a session. verifier is
// that of the PKCE challenge with which the sign-in began. It needs no credentials.
func (c *Client) RedeemLoginCode(ctx context.Context, code, verifier string) (Session, error) {
	return fetch[Session](ctx, c, http.MethodPost, "/_jeton/login/token", map[string]string{"code": code, "code_verifier": verifier})
}

// Logout revokes the session or the access token that the Client sends.
func (c *Client) Logout(ctx context.Context) error {
	return c.change(ctx, http.MethodPost, "/_jeton/logout", nil)
}
