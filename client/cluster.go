package client

import (
	"context"
	"encoding/json"
	"net/http"
	"time"
)

const nodesPath = "/_jeton/nodes"

// Members returns all members of the cluster, including those that do not answer.
func (c *Client) Members(ctx context.Context) (Members, error) {
	return fetch[Members](ctx, c, http.MethodGet, nodesPath, nil)
}

// VerifyNodes makes every member check its files and compare its state now. If it finds a problem,
// Verified is false, and the error is nil. timeout bounds the members' work, and zero leaves that
// to the node. To wait longer than a minute, the Client needs its own [Config.Transport].
func (c *Client) VerifyNodes(ctx context.Context, timeout time.Duration) (Verification, error) {
	path := nodesPath + "/_verify"
	if timeout > 0 {
		path += "?timeout=" + timeValue(timeout)
	}
	return fetch[Verification](ctx, c, http.MethodPost, path, nil, repeatable)
}

// CreateJoinToken returns a token that lets one new node join. lifetime is a time such as 30m, or
// empty for 24 hours.
func (c *Client) CreateJoinToken(ctx context.Context, lifetime string) (token Secret, expires time.Time, err error) {
	var body any
	if lifetime != "" {
		body = map[string]string{"ttl": lifetime}
	}
	r, err := fetch[struct {
		Value   Secret `json:"join_token"`
		Expires time.Time
	}](ctx, c, http.MethodPost, "/_jeton/join_token", body)
	return r.Value, r.Expires, err
}

// RemoveNode removes a member from the cluster permanently, running or not.
func (c *Client) RemoveNode(ctx context.Context, name string) error {
	return c.change(ctx, http.MethodDelete, nodesPath+"/"+segment(name), nil)
}

// Leave makes the Client's node leave the cluster permanently, and stop. The Client must have
// only that node.
func (c *Client) Leave(ctx context.Context) error {
	if len(c.nodes.all()) > 1 {
		return invalidf("only a Client for one node can make it leave")
	}
	return c.change(ctx, http.MethodPost, nodesPath+"/_local/_leave", nil)
}

// PromoteNode makes a read replica a voter, as soon as it has caught up.
func (c *Client) PromoteNode(ctx context.Context, name string) error {
	return c.change(ctx, http.MethodPost, nodesPath+"/"+segment(name)+"/_promote", nil)
}

// DemoteNode makes a member a read replica, which does not vote.
func (c *Client) DemoteNode(ctx context.Context, name string) error {
	return c.change(ctx, http.MethodPost, nodesPath+"/"+segment(name)+"/_demote", nil)
}

// TransferLeadership makes a member the leader. An empty name means the most up-to-date voter.
func (c *Client) TransferLeadership(ctx context.Context, name string) error {
	var body any
	if name != "" {
		body = map[string]string{"node": name}
	}
	return c.change(ctx, http.MethodPost, "/_jeton/leadership/_transfer", body)
}

// CA returns the cluster's own certificate authority, and the progress of its rotation.
func (c *Client) CA(ctx context.Context) (CA, error) {
	return fetch[CA](ctx, c, http.MethodGet, "/_jeton/ca", nil)
}

// CACertificates returns the certificates of [Client.CA] in PEM. It needs no credentials.
func (c *Client) CACertificates(ctx context.Context) (string, error) {
	ca, err := fetch[CA](ctx, c, http.MethodGet, "/_jeton/ca/certificate", nil)
	return ca.Certificates, err
}

// PrepareCA makes the nodes trust a new CA, and leaves the rest to [Client.RotateCA].
func (c *Client) PrepareCA(ctx context.Context) error {
	return c.change(ctx, http.MethodPost, "/_jeton/ca/_rotate", map[string]bool{"prepare": true})
}

// RotateCA starts to replace the cluster's CA. The cluster continues by itself.
func (c *Client) RotateCA(ctx context.Context) error {
	return c.change(ctx, http.MethodPost, "/_jeton/ca/_rotate", nil)
}

// Settings are the settings of a cluster, by their names. A value is a string, or a list of strings.
type Settings struct {
	Persistent map[string]json.RawMessage `json:"persistent"` // those that are set
	Defaults   map[string]json.RawMessage `json:"defaults,omitempty"`
}

const settingsPath = "/_cluster/settings?flat_settings=true"

// Settings returns all settings of the cluster.
func (c *Client) Settings(ctx context.Context) (Settings, error) {
	return fetch[Settings](ctx, c, http.MethodGet, settingsPath+"&include_defaults=true", nil)
}

// ChangeSettings changes all of these settings or none, and returns their new values. Commas
// separate the values of a list, and an empty value restores the default.
func (c *Client) ChangeSettings(ctx context.Context, values map[string]string) (Settings, error) {
	changes := map[string]*string{}
	for name, value := range values {
		if changes[name] = &value; value == "" {
			changes[name] = nil
		}
	}
	return fetch[Settings](ctx, c, http.MethodPut, settingsPath, map[string]map[string]*string{"persistent": changes})
}

// OAuthIssuer returns the issuer in the cluster's discovery document. It needs no credentials.
func (c *Client) OAuthIssuer(ctx context.Context) (string, error) {
	metadata, err := fetch[struct{ Issuer string }](ctx, c, http.MethodGet, "/.well-known/oauth-authorization-server", nil)
	return metadata.Issuer, err
}
