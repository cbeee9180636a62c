package client

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"jeton/client/dnscache"
	"jeton/client/sleep"
)

// checkConnections makes t verify the cluster of each new connection, if the Location names a cluster. A company's CA
// verifies many servers, and an address can pass to a different cluster at any time.
func (l *nodeList) checkConnections(t *http.Transport) {
	if t.DialContext, t.DialTLSContext, t.OnProxyConnectResponse = l.dial, nil, nil; l.clusterUUID() == "" {
		return
	}
	unchecked := t.Clone()
	unchecked.DisableKeepAlives = true
	t.DialContext = l.checkingDial("http", l.dial)
	t.DialTLSContext = l.checkingDial("https", func(ctx context.Context, network, address string) (net.Conn, error) {
		plain, err := l.dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		config := t.TLSClientConfig.Clone()
		config.ServerName, _, _ = net.SplitHostPort(address)
		conn := tls.Client(plain, config)
		if err := conn.HandshakeContext(ctx); err != nil {
			_ = plain.Close()
			return nil, err
		}
		return conn, nil
	})
	// net/http does not expose a proxy's tunnel, so a second tunnel carries the check.
	t.OnProxyConnectResponse = func(ctx context.Context, _ *url.URL, connect *http.Request, _ *http.Response) error {
		ctx, cancel := context.WithTimeout(context.WithValue(context.Background(), pinKey{l}, l.allowed(ctx)), connectTimeout) // without the request's trace
		defer cancel()
		return l.checkCluster(ctx, "https", connect.Host, unchecked.RoundTrip)
	}
}

// checkingDial sends the check on the new connection itself, because one name can lead to several servers.
func (l *nodeList) checkingDial(scheme string, dial dnscache.DialFunc) dnscache.DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx = context.WithValue(ctx, pinKey{l}, l.allowed(ctx)) // the node may leave the list during the dial
		ctx, cancel := context.WithTimeout(ctx, 2*connectTimeout)
		defer cancel()
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		keep, closed := context.AfterFunc(ctx, func() { _ = conn.Close() }), false
		err = l.checkCluster(ctx, scheme, address, func(req *http.Request) (resp *http.Response, err error) {
			if err = req.Write(conn); err == nil {
				resp, err = http.ReadResponse(bufio.NewReader(io.LimitReader(conn, 1<<20)), req)
			}
			closed = err == nil && resp.Close
			return resp, err
		})
		switch {
		case err != nil:
			return nil, cmp.Or(ctx.Err(), err)
		case closed: // by a node that is draining, or by a load balancer without keep-alive
			return dial(ctx, network, address)
		case !keep():
			return nil, ctx.Err()
		}
		return conn, nil
	}
}

// checkCluster fails unless the node at address belongs to the Location's cluster, or to a descendant of that cluster.
// It never returns an *Error, which a Guard could mistake for a refusal by its own cluster.
func (l *nodeList) checkCluster(ctx context.Context, scheme, address string, send func(*http.Request) (*http.Response, error)) error {
	nodes, want := l.allowed(ctx), l.clusterUUID()
	i := slices.IndexFunc(nodes, func(node *url.URL) bool { return node.Scheme == scheme && hostPort(node) == address })
	if i < 0 || want == "" { // the address of an HTTP proxy is not listed
		return nil
	}
	req, _ := http.NewRequestWithContext(ctx, http.MethodGet, nodes[i].String()+"/_jeton/login/info", nil) // parseNode has accepted the URL
	resp, err := send(req)
	for err == nil && resp.Header[overloadedHeader] != nil && sleep.For(ctx, retryPause) { // a new connection would add load
		_ = resp.Body.Close()
		resp, err = send(req)
	}
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	var stated struct {
		UUID     string   `json:"cluster_uuid"`
		Previous []string `json:"former_cluster_uuids"`
	}
	if json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&stated) != nil || stated.UUID == "" {
		return fmt.Errorf("GET %s responds with status %d and no cluster UUID, so no credential was sent", req.URL.Path, resp.StatusCode)
	}
	for uuid := range strings.SplitSeq(want, ",") {
		if uuid == stated.UUID || slices.Contains(stated.Previous, uuid) {
			return nil
		}
	}
	return fmt.Errorf("a different cluster, %.64q, responds at this address, so no credential was sent; "+
		"correct the address, or move to that cluster with 'jeton enroll --replace' or 'jeton login'", stated.UUID)
}
