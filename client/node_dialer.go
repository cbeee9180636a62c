package client

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"slices"
	"sync/atomic"
	"time"

	"jeton/client/dnscache"
)

// lookUpAllEvery is how often requests look up the names of all nodes. A failover needs the address of a node that
// the Client may never have dialed.
const lookUpAllEvery = time.Minute

// nodeDialer reaches the nodes that have TLS through a DNS cache.
type nodeDialer struct {
	plain    *net.Dialer
	cache    *dnscache.Cache
	nodes    func() []*url.URL
	lookedUp atomic.Pointer[lookedUpNodes]
}

type lookedUpNodes struct {
	nodes []*url.URL
	at    time.Time
}

func newNodeDialer(plain *net.Dialer, config Config, nodes func() []*url.URL) *nodeDialer {
	lookup := dnscache.ConfirmingLookup(cmp.Or(plain.Resolver, net.DefaultResolver))
	return &nodeDialer{plain: plain, nodes: nodes, cache: dnscache.New(lookup, plain.DialContext, config.DNSFile, cmp.Or(config.Logger, slog.Default()))}
}

func (d *nodeDialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	isNode := func(scheme, defaultPort string) bool {
		return slices.ContainsFunc(d.nodes(), func(node *url.URL) bool {
			return node.Scheme == scheme && net.JoinHostPort(node.Hostname(), cmp.Or(node.Port(), defaultPort)) == address
		})
	}
	if !isNode("https", "443") || isNode("http", "80") {
		return d.plain.DialContext(ctx, network, address)
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(d.plain.Timeout, connectTimeout))
	defer cancel()
	return d.cache.DialContext(ctx, network, address)
}

// proxy returns the environment's proxy for a request. Without a proxy, this machine resolves the nodes' names.
// Requests start those lookups, because a Client has no Close that could stop a goroutine.
func (d *nodeDialer) proxy(req *http.Request) (*url.URL, error) {
	proxy, err := http.ProxyFromEnvironment(req)
	if proxy == nil && req.URL.Scheme == "https" {
		d.lookUpAllIfDue()
	}
	return proxy, err
}

func (d *nodeDialer) lookUpAllIfDue() {
	nodes, last := d.nodes(), d.lookedUp.Load()
	if last != nil && time.Since(last.at) < lookUpAllEvery && slices.Equal(last.nodes, nodes) {
		return
	}
	d.lookedUp.Store(&lookedUpNodes{nodes, time.Now()})
	for _, node := range nodes {
		d.cache.Refresh(node.Hostname())
	}
}
