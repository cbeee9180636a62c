package peer

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

// patience is how long a test waits for what must happen.
const patience = 30 * time.Second

// node is a member with a cluster port and no Raft. It answers the questions "status" of
// members and "join" of new nodes.
type node struct {
	*Port
	id, address string
	ca          CA
	cert        *tls.Certificate
	registry    *registry // shared by all
	log         *testkit.Log
	joins       chan struct{} // while it is not nil, "join" waits for it
}

// registry is a Registry that the test changes.
type registry struct {
	mu      sync.Mutex
	nodes   []Node
	removed []string
}

func (r *registry) Nodes() []Node {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.nodes)
}

func (r *registry) RemovedNodes() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.removed)
}

func (r *registry) remove(id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.nodes = slices.DeleteFunc(r.nodes, func(n Node) bool { return n.ID == id })
	r.removed = append(r.removed, id)
}

// newNodes returns members that know each other.
func newNodes(t *testing.T, size int) []*node {
	t.Helper()
	ca, shared := newCA(t), &registry{}
	var nodes []*node
	for i := range size {
		n := &node{id: fmt.Sprint("id", i), ca: ca, registry: shared, log: new(testkit.Log)}
		n.cert = sign(t, ca, n.id)
		n.listen(t)
		shared.nodes = append(shared.nodes, Node{ID: n.id, TransportAddress: n.address, Key: keyOf(n.cert)})
		nodes = append(nodes, n)
	}
	for _, n := range nodes {
		n.keepMembers(t, 1)
		n.Serve(
			map[string]Handler{"status": func(context.Context, string, []byte) (any, error) { return "well", nil }},
			map[string]Handler{RPCJoin: n.join},
			nil)
	}
	return nodes
}

func (n *node) listen(t *testing.T) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n.address = l.Addr().String()
	n.Port, err = NewPort(Config{
		ID:           n.id,
		Dir:          t.TempDir(),
		Listener:     l,
		Addresses:    n.addressesOf,
		Certificate:  func() *tls.Certificate { return n.cert },
		Roots:        func() *x509.CertPool { return pool(t, n.ca) },
		Gone:         func(id string) bool { return slices.Contains(n.registry.RemovedNodes(), id) },
		Disconnected: func() {},
		Logger:       slog.New(slog.NewTextHandler(n.log, nil)),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Close)
}

func (n *node) addressesOf(id string) []string {
	for _, known := range n.registry.Nodes() {
		if known.ID == id {
			return []string{known.TransportAddress}
		}
	}
	return nil
}

func (n *node) join(ctx context.Context, _ string, _ []byte) (any, error) {
	if n.joins != nil {
		n.joins <- struct{}{}
		<-n.joins
	}
	return Joined{}, ctx.Err()
}

func (n *node) keepMembers(t *testing.T, index uint64) {
	t.Helper()
	if err := n.KeepMembers(index, n.registry, func(string) bool { return false }); err != nil {
		t.Fatal(err)
	}
}

func newCA(t testing.TB) CA {
	t.Helper()
	ca, err := NewCA("test")
	if err != nil {
		t.Fatal(err)
	}
	return ca
}

func newCSR(t testing.TB) (key, csr []byte) {
	t.Helper()
	key, err := NewKey()
	if err != nil {
		t.Fatal(err)
	}
	if csr, err = NewCSR(key, []string{"localhost", "127.0.0.1"}); err != nil {
		t.Fatal(err)
	}
	return key, csr
}

// sign returns a certificate for the id, with its CA.
func sign(t testing.TB, ca CA, id string) *tls.Certificate {
	t.Helper()
	key, csr := newCSR(t)
	issued, err := ca.Sign(csr, id)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(slices.Concat(issued.Certificate, issued.CA), key)
	if err != nil {
		t.Fatal(err)
	}
	return &pair
}

func parse(t *testing.T, data []byte) *x509.Certificate {
	t.Helper()
	cert, err := ParseCertificate(data)
	if err != nil {
		t.Fatal(err)
	}
	return cert
}

// impostor listens with a certificate of its own, and keeps what it receives after the
// handshake.
type impostor struct {
	address  string
	received chan []byte // once for each connection
}

func newImpostor(t testing.TB, cert tls.Certificate) *impostor {
	t.Helper()
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		Certificates: []tls.Certificate{cert},
		NextProtos:   []string{protoRaft, protoPeer, protoJoin},
		ClientAuth:   tls.RequestClientCert,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	i := &impostor{address: listener.Addr().String(), received: make(chan []byte, 16)}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			_ = conn.SetDeadline(time.Now().Add(patience))
			received, _ := io.ReadAll(conn)
			_ = conn.Close()
			i.received <- received
		}
	}()
	return i
}

func isTimeout(err error) bool {
	var timeout net.Error
	return errors.As(err, &timeout) && timeout.Timeout()
}

var (
	eventually = testkit.Eventually[func() bool]
	within     = testkit.Within
	wantError  = testkit.WantError
)
