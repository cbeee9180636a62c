package peer

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"jeton/internal/system/machine"
	"jeton/internal/system/sockets"
)

// peers decides which nodes are members, and tracks the open connections with them, in
// both directions.
type peers struct {
	id           string // this node's
	own          func() *tls.Certificate
	roots        func() *x509.CertPool
	list         *memberList
	gone         func(id string) bool // whether every question of the node is answered with ErrNotMember
	disconnected func()               // as in Config
	met          func(OtherCluster)   // as Config.OtherCluster
	log          *slog.Logger

	mu      sync.Mutex
	open    map[*memberConn]tls.ConnectionState
	trusted *x509.CertPool // at the last check of the open connections
}

// certificate returns this node's own, with its endorsements.
func (p *peers) certificate() *tls.Certificate {
	own := *p.own()
	own.Certificate = slices.Concat(own.Certificate, p.list.known().Endorsements)
	return &own
}

// verify returns the id that the other side proves, and an error if it is no member. It
// is called when a connection is opened, and whenever the members or the CAs change.
func (p *peers) verify(cs tls.ConnectionState) (id string, err error) {
	chain := cs.PeerCertificates
	if id, err = verify(chain, p.roots()); err != nil {
		return "", err
	}
	endorsements := slices.DeleteFunc(slices.Clone(chain[1:]), func(c *x509.Certificate) bool { return c.IsCA })
	return id, p.list.known().check(id, Fingerprint(chain[0].RawSubjectPublicKeyInfo), endorsements)
}

// mayAsk reports whether a node that verify has refused may still ask questions, to learn
// that it was removed.
func (p *peers) mayAsk(id, proto string, refused error) bool {
	return proto == protoPeer && errors.Is(refused, errRemoved) && p.gone(id)
}

// memberConn is an open connection with a member.
type memberConn struct {
	*tls.Conn
	id       string
	peers    *peers
	fromRaft bool // the member opened it for Raft
}

// track adds the connection to those that recheck looks at. It verifies the connection
// again, because the members may have changed since the handshake. After an error the
// connection is open, and not tracked.
func (p *peers) track(conn *tls.Conn, accepted bool) (c *memberConn, err error) {
	cs := conn.ConnectionState()
	c = &memberConn{Conn: conn, peers: p, fromRaft: accepted && cs.NegotiatedProtocol == protoRaft}
	p.mu.Lock()
	p.open[c] = cs
	p.mu.Unlock()
	if c.id, err = p.verify(cs); err != nil {
		p.untrack(c)
	}
	return c, err
}

func (p *peers) untrack(c *memberConn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.open, c)
}

// Close implements net.Conn.
func (c *memberConn) Close() error {
	c.peers.untrack(c)
	if c.fromRaft && !c.peers.callsForRaft(c.id) {
		c.peers.disconnected()
	}
	return c.Conn.Close()
}

// callsForRaft reports whether the member has a connection for Raft to this node.
func (p *peers) callsForRaft(id string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c, cs := range p.open {
		if from, _ := certID(cs.PeerCertificates[0]); c.fromRaft && from == id {
			return true
		}
	}
	return false
}

// recheck closes every connection that would now be refused. It is called when the
// members have changed, and often enough to notice a change of the CAs.
func (p *peers) recheck(changed bool) {
	roots := p.roots()
	p.mu.Lock()
	if !changed && roots.Equal(p.trusted) {
		p.mu.Unlock()
		return
	}
	p.trusted = roots
	open := maps.Clone(p.open)
	p.mu.Unlock()
	closed := 0
	for c, cs := range open {
		if id, err := p.verify(cs); err != nil {
			p.log.Debug("connection closed", "node", id, "address", c.RemoteAddr(), "reason", err)
			_ = c.NetConn().Close() // a close_notify could wait for a peer that reads nothing
			p.untrack(c)            // Raft's pool keeps an idle one until it needs it
			closed++
		}
	}
	if closed > 0 {
		p.log.Debug("the members or the CAs have changed: connections that would be refused now were closed", "connections", closed)
	}
}

// dialer opens connections to members. The node that answers must prove the expected id
// by its certificate.
type dialer struct {
	peers     *peers
	addresses func(id string) []string
	reached   func(id string, conn net.Conn) // before anything is proven
	tcp       DialFunc
}

// ConnectTimeout is how long a connection to another node may take.
const ConnectTimeout = 2 * time.Second

func (d *dialer) dial(ctx context.Context, id, proto string) (net.Conn, error) {
	addresses := d.addresses(id)
	if len(addresses) == 0 {
		return nil, errors.New("no address of node " + id + " is known")
	}
	var errs []error
	for _, address := range addresses {
		conn, err := d.dialAddress(ctx, address, id, proto)
		if err == nil {
			return conn, nil
		}
		errs = append(errs, err)
	}
	return nil, errors.Join(errs...)
}

// dialAddress connects to the member with that id, or to any member if id is empty.
func (d *dialer) dialAddress(ctx context.Context, address, id, proto string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, ConnectTimeout)
	defer cancel()
	var other *OtherClusterError
	config := &tls.Config{
		MinVersion:             tls.VersionTLS13,
		NextProtos:             []string{proto},
		SessionTicketsDisabled: true,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return d.peers.certificate(), nil
		},
		InsecureSkipVerify: true, // by host name; VerifyConnection checks the node id
		VerifyConnection: func(cs tls.ConnectionState) error {
			got, err := d.peers.verify(cs)
			if name, found := d.peers.otherCluster(cs.PeerCertificates, err); found && id != "" {
				// Finish the handshake, so that the other node sees this node's certificate and
				// warns too. The connection is closed before it carries anything.
				other = &OtherClusterError{Cluster: name}
				return nil
			}
			if id != "" && got != "" && got != id {
				err = errors.New("node " + got + " answers at " + address + ", where node " + id + " was expected")
			}
			return err
		},
	}
	conn, err := d.tcp(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	d.reached(id, conn)
	secure := tls.Client(conn, config)
	err = secure.HandshakeContext(ctx)
	if other != nil {
		d.peers.met(OtherCluster{Name: other.Cluster, Host: sourceOf(conn)})
		err = other
	}
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	member, err := d.peers.track(secure, false)
	if err != nil {
		_ = secure.Close()
		return nil, err
	}
	return member, nil
}

// refused reports whether all addresses of the member refuse connections, as a system does
// where no process listens.
func (d *dialer) refused(ctx context.Context, id string) bool {
	addresses := d.addresses(id)
	for _, address := range addresses {
		conn, err := d.tcp(ctx, "tcp", address)
		if err == nil {
			_ = conn.Close()
		}
		if !errors.Is(err, machine.ECONNREFUSED) {
			return false
		}
	}
	return len(addresses) > 0
}

// connID returns the node id that the certificate of a connection proves, or "".
func connID(c net.Conn) string {
	if member, ok := c.(*memberConn); ok {
		return member.id
	}
	if counted, ok := c.(*sockets.LimitedConn); ok {
		c = counted.Conn
	}
	secure, ok := c.(*tls.Conn)
	if !ok {
		return ""
	}
	certs := secure.ConnectionState().PeerCertificates
	if len(certs) == 0 {
		return ""
	}
	id, _ := certID(certs[0])
	return id
}

// Registry is what the replicated state knows of nodes.
type Registry interface {
	// Nodes are the admitted nodes, and RemovedNodes the ids that must never be used again.
	Nodes() []Node
	RemovedNodes() []string
}

// KeepMembers records who is a member, as the registry says, which stands at index or
// later. It closes every connection that would now be refused. inCluster reports whether
// a removed node still takes part in Raft: its vote may be needed for its own removal.
func (p *Port) KeepMembers(index uint64, r Registry, inCluster func(id string) bool) error {
	changed, err := p.peers.list.update(index, r, inCluster)
	p.peers.recheck(changed)
	return err
}

// Introduce returns what a new node needs to recognise the members, and to be recognised
// by members that have not heard of it. issued is its certificate, and nodes are all.
func (p *Port) Introduce(issued Certificate, nodes []Node) (Joined, error) {
	members := p.peers.list.known()
	endorsement, err := endorse(issued, p.peers.id, p.peers.own())
	if err != nil {
		return Joined{}, fmt.Errorf("endorse the new node: %w", err)
	}
	chain := append([][]byte{endorsement}, members.Endorsements...)
	members.Endorsements = chain[:min(len(chain), maxEndorsements)]
	return Joined{Certificate: issued, Nodes: nodes, Members: members}, nil
}
