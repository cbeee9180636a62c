package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"jeton/client/dnscache"
	"jeton/client/sleep"
)

// A Location says where a cluster is at one moment.
type Location struct {
	URL, CAFile string // as in [Config]

	// ClusterUUID, if set, makes the default transport treat a node as unreachable unless its cluster has this UUID,
	// or had it before a recovery or a restore. Separate several UUIDs by commas.
	ClusterUUID string
}

// Pin retries for a second, which is enough for another process to replace a few files.
const pinAttempts, pinPause = 20, 50 * time.Millisecond

var errRelocated = errors.New("the nodes' addresses have just changed")

// nodeList has the addresses of the nodes. A Client shares it with its Guards. A node keeps its *url.URL for as
// long as it is listed, so that pointer identifies the node.
type nodeList struct {
	locate func() (Location, error) // nil if the list never changes
	ca     *caFile                  // nil unless the Location names the CA file
	dial   dnscache.DialFunc        // of the default transport, without checkConnections

	allowPlainHTTP bool

	mu      sync.Mutex // keeps an older Location from replacing a newer Location
	latest  atomic.Pointer[[]*url.URL]
	cluster atomic.Pointer[string]
}

// clusterUUID returns the ClusterUUID of the latest Location.
func (l *nodeList) clusterUUID() string { return *l.cluster.Load() }

func listOf(nodes ...*url.URL) *nodeList {
	l := new(nodeList)
	l.latest.Store(&nodes)
	l.cluster.Store(new(string))
	return l
}

// all returns the nodes of the latest Location. The caller must not modify the result.
func (l *nodeList) all() []*url.URL { return *l.latest.Load() }

// set replaces the nodes by addresses that are separated by commas.
func (l *nodeList) set(addresses string) error {
	var nodes []*url.URL
	known := slices.Clone(l.all())
	for address := range strings.SplitSeq(addresses, ",") {
		node, err := parseNode(strings.TrimSpace(address))
		if err == nil {
			err = CheckEncrypted(node, l.allowPlainHTTP)
		}
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(known, func(u *url.URL) bool { return *u == *node }); i >= 0 {
			node = known[i]
			known = slices.Delete(known, i, i+1) // an address may be listed twice
		}
		nodes = append(nodes, node)
	}
	l.latest.Store(&nodes)
	return nil
}

// refresh applies the present Location, and returns its nodes.
func (l *nodeList) refresh() ([]*url.URL, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	at, err := l.locate()
	if err != nil {
		return nil, err
	}
	if l.ca != nil {
		l.ca.switchTo(at.CAFile)
	}
	l.cluster.Store(&at.ClusterUUID)
	err = l.set(at.URL)
	return l.all(), err
}

// hostPorts returns the addresses in the form in which members publish them.
func (l *nodeList) hostPorts() (addresses []string) {
	for _, node := range l.all() {
		addresses = append(addresses, hostPort(node))
	}
	return addresses
}

func hostPort(node *url.URL) string {
	usual := "443"
	if node.Scheme == "http" {
		usual = "80"
	}
	return net.JoinHostPort(node.Hostname(), cmp.Or(node.Port(), usual))
}

// pinKey, in a context, has the nodes of one list that may get the context's requests.
type pinKey struct{ list *nodeList }

// allowed returns the nodes that may get a request with this context.
func (l *nodeList) allowed(ctx context.Context) []*url.URL {
	if pinned, ok := ctx.Value(pinKey{l}).([]*url.URL); ok {
		return pinned
	}
	return l.all()
}

// Pin calls read, and returns a context whose requests go only to the nodes that [Config].Locate has named both
// before and after that call. So a credential that is stored with the addresses never reaches a different cluster.
// Pin calls read again if the addresses have changed meanwhile.
//
// The Client does this for each [Source]. Use Pin if you give [Client.Do] an Authorization header.
func (c *Client) Pin(ctx context.Context, read func() error) (context.Context, error) {
	if c.nodes.locate == nil {
		return ctx, read()
	}
	for attempt := 1; ; attempt++ {
		before, err := c.nodes.refresh()
		if err == nil {
			readErr := read()
			var after []*url.URL
			if after, err = c.nodes.refresh(); err == nil && slices.Equal(before, after) {
				return context.WithValue(ctx, pinKey{c.nodes}, after), readErr
			}
		}
		if errors.Is(err, ErrPlainHTTP) {
			return ctx, err
		}
		if attempt == pinAttempts || !sleep.For(ctx, pinPause) {
			return ctx, fmt.Errorf("%w: %w", ErrUnavailable, cmp.Or(err, errRelocated))
		}
	}
}

// credential reads a Source, and returns the context in which its secret may be sent.
func (c *Client) credential(ctx context.Context, source Source) (pinned context.Context, secret Secret, err error) {
	pinned, err = c.Pin(ctx, func() (err error) {
		secret, err = source.read(ctx)
		return err
	})
	return pinned, secret, err
}

// preferred returns the node to ask first.
func (c *Client) preferred() *url.URL {
	nodes := c.nodes.all()
	return nodes[max(0, slices.Index(nodes, c.current.Load()))]
}

// startingAt returns a copy of nodes, rotated so that it begins with first, if that node is listed.
func startingAt(nodes []*url.URL, first *url.URL) []*url.URL {
	i := max(0, slices.Index(nodes, first))
	return slices.Concat(nodes[i:], nodes[:i])
}
