package peer

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"jeton/internal/system/logthrottle"
	"jeton/internal/system/sockets"
)

// The cluster port is one TCP port for several protocols, selected by ALPN. The first two
// need a certificate of the cluster's CA on both sides. The others are for a new node,
// which has no certificate yet, but a token or the join secret.
const (
	protoRaft = "jeton-raft/1"
	protoPeer = "jeton-peer/1"
	protoJoin = "jeton-join/1"
	protoForm = "jeton-form/1"
	// protoCallBack has no questions: see CallBack.
	protoCallBack = "jeton-callback/1"

	// askedByRemoved is the queue of connections for protoPeer that removed nodes open.
	askedByRemoved = protoPeer + " of a removed node"
)

const (
	handshakeTimeout = 5 * time.Second
	// What strangers can make this node hold at the same time: handshakes, and
	// connections of new nodes.
	maxHandshakes = 1024
	maxNewNodes   = 64
)

// Config is what a Port needs. Dial, Secret, WrongSecret and OtherCluster may be nil.
type Config struct {
	ID       string       // of this node
	Dir      string       // for the list of members
	Listener net.Listener // plain TCP; the port closes it
	// Dial opens plain TCP connections; nil is net.Dialer's.
	Dial DialFunc
	// Addresses returns the possible addresses of a member, the most likely first.
	Addresses func(id string) []string
	// Certificate is this node's own, and Roots are the CAs of the others. Both are called
	// for each connection.
	Certificate func() *tls.Certificate
	Roots       func() *x509.CertPool
	// Secret admits new nodes that prove it; nil admits none this way. WrongSecret is
	// called for each connection whose other side failed to prove it.
	Secret      *JoinSecret
	WrongSecret func(address string)
	// OtherCluster is called for each contact with a node of a different cluster.
	OtherCluster func(OtherCluster)
	// Gone reports whether every question of a removed node is answered with ErrNotMember.
	// Such a node may still ask, to learn of its removal.
	Gone func(id string) bool
	// Disconnected is called when a member's last connection for Raft to this node was closed.
	Disconnected func()
	// Waits are the questions whose answer may take as long as a lease. Repeatable are
	// those that may be sent twice.
	Waits, Repeatable []string
	Logger            *slog.Logger
}

// DialFunc opens a plain TCP connection.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// Port is a member's cluster port. It accepts the connections of other nodes and opens
// those to them.
type Port struct {
	acceptor *acceptor
	peers    *peers
	dialer   *dialer
	client   *client
	servers  []*server
	log      *slog.Logger
}

// NewPort returns a port that accepts connections from Serve on.
func NewPort(cfg Config) (*Port, error) {
	list, err := openMemberList(cfg.Dir)
	if err != nil {
		return nil, fmt.Errorf("read the list of members: %w", err)
	}
	if cfg.Dial == nil {
		cfg.Dial = new(net.Dialer).DialContext
	}
	if cfg.OtherCluster == nil {
		cfg.OtherCluster = func(OtherCluster) {}
	}
	peers := &peers{id: cfg.ID, own: cfg.Certificate, roots: cfg.Roots, list: list, gone: cfg.Gone, disconnected: cfg.Disconnected, met: cfg.OtherCluster, log: cfg.Logger, open: map[*memberConn]tls.ConnectionState{}}
	a := newMemberAcceptor(&cfg, peers)
	d := &dialer{peers: peers, addresses: cfg.Addresses, reached: a.seen, tcp: cfg.Dial}
	return &Port{acceptor: a, peers: peers, dialer: d, client: newClient(d, &cfg), log: cfg.Logger}, nil
}

// Serve begins to answer questions: those of members, of new nodes with a join token, and
// of nodes that have proven the join secret.
func (p *Port) Serve(members, newNodes, proven map[string]Handler) {
	p.servers = []*server{
		serve(p.acceptor.by[protoPeer], memberLimits, members, p.log),
		serve(p.acceptor.by[askedByRemoved], newNodeLimits, members, p.log),
		serve(p.acceptor.by[protoJoin], newNodeLimits, newNodes, p.log),
		serve(p.acceptor.by[protoForm], newNodeLimits, proven, p.log),
	}
	go func() {
		defer p.acceptor.close()
		p.acceptor.accept()
	}()
}

// Close returns when no question is being answered.
func (p *Port) Close() {
	p.acceptor.close()
	for _, s := range p.servers {
		s.close()
	}
	p.client.close()
}

// Raft accepts the connections that members open for Raft.
func (p *Port) Raft() net.Listener { return p.acceptor.by[protoRaft] }

// DialRaft connects to the member for Raft. On Linux, the connection ends if the member's machine vanishes: Raft's
// deadline for a large snapshot is many minutes, and Raft sends that member no entries meanwhile.
func (p *Port) DialRaft(ctx context.Context, id string) (net.Conn, error) {
	d := *p.dialer
	d.tcp = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := p.dialer.tcp(ctx, network, address)
		if err == nil {
			sockets.FailIfVanished(conn, func() { _ = conn.Close() }) // the watch ends with the connection
		}
		return conn, err
	}
	return d.dial(ctx, id, protoRaft)
}

// Ended reports whether the member's process has ended: it has no connection for Raft to
// this node, and its addresses refuse new ones. If only its connections were closed, it
// accepts new ones; if a proxy in front of it was restarted, those that it has opened
// itself remain.
func (p *Port) Ended(ctx context.Context, id string) bool {
	return !p.peers.callsForRaft(id) && p.dialer.refused(ctx, id)
}

// Call asks the member a question and decodes its answer. Beside the member's own errors
// it returns ErrUnreached if the question was certainly not sent, and ErrLost if it may
// have been.
func (p *Port) Call(ctx context.Context, id, name string, body []byte, answer any) error {
	return p.client.call(ctx, id, name, body, answer)
}

// CallAt is Call for a member at one address, whatever Config.Addresses says.
func (p *Port) CallAt(ctx context.Context, address, id, name string, body []byte, answer any) error {
	data, err := askOnce(ctx, name, body, func(ctx context.Context) (net.Conn, error) {
		return p.dialer.dialAddress(ctx, address, id, protoPeer)
	})
	if err != nil {
		return err
	}
	return json.Unmarshal(data, answer)
}

// MemberAt returns the id of the member that answers at the address.
func (p *Port) MemberAt(ctx context.Context, address string) (id string, err error) {
	d := *p.dialer
	d.reached = func(string, net.Conn) {}
	conn, err := d.dialAddress(ctx, address, "", protoPeer)
	if err != nil {
		return "", err
	}
	return connID(conn), conn.Close()
}

// acceptor accepts connections and passes them on by protocol.
type acceptor struct {
	listener   net.Listener
	config     *tls.Config
	log        *slog.Logger
	by         map[string]*connQueue // by protocol
	handshakes *sockets.Limiter
	newNodes   *sockets.Limiter
	members    sync.Map    // id of a member → source address where it was last seen
	secret     *JoinSecret // nil: protoForm is not spoken
	peers      *peers      // nil: the members' protocols are not spoken
	unproven   logthrottle.Throttle
	forged     logthrottle.Throttle
	failed     logthrottle.Throttle
	ctx        context.Context // ends when the port is closed
	cancel     context.CancelFunc
	done       sync.WaitGroup

	refused func(address string) // as Config.WrongSecret
}

// newAcceptor returns an acceptor without its TLS configuration.
func newAcceptor(l net.Listener, secret *JoinSecret, refused func(string), log *slog.Logger, protocols ...string) *acceptor {
	a := &acceptor{listener: l, log: log, by: map[string]*connQueue{}, secret: secret, refused: refused,
		handshakes: sockets.NewLimiter(maxHandshakes),
		newNodes:   sockets.NewLimiter(maxNewNodes),
	}
	a.ctx, a.cancel = context.WithCancel(context.Background())
	for _, proto := range protocols {
		a.by[proto] = newConnQueue(l.Addr())
	}
	return a
}

func newMemberAcceptor(cfg *Config, peers *peers) *acceptor {
	a := newAcceptor(cfg.Listener, cfg.Secret, cfg.WrongSecret, cfg.Logger, protoRaft, protoPeer, askedByRemoved, protoJoin, protoForm)
	a.peers = peers
	base := &tls.Config{
		MinVersion:             tls.VersionTLS13,
		SessionTicketsDisabled: true, // a resumed session would skip the checks
		GetCertificate:         func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return cfg.Certificate(), nil },
	}
	members := base.Clone()
	members.NextProtos = []string{protoRaft, protoPeer}
	members.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return peers.certificate(), nil }
	members.ClientAuth = tls.RequireAnyClientCert
	members.VerifyConnection = func(cs tls.ConnectionState) error {
		id, err := peers.verify(cs)
		if peers.mayAsk(id, cs.NegotiatedProtocol, err) {
			return nil
		}
		if name, found := peers.otherCluster(cs.PeerCertificates, err); found {
			return &OtherClusterError{Cluster: name}
		}
		return err
	}
	newNodes := base.Clone()
	newNodes.NextProtos = []string{protoJoin}
	strangers := base.Clone()
	strangers.NextProtos = []string{protoForm}
	a.config = &tls.Config{
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			if slices.Contains(hello.SupportedProtos, protoJoin) {
				return newNodes, nil
			}
			if cfg.Secret != nil && slices.Contains(hello.SupportedProtos, protoForm) {
				return strangers, nil
			}
			return members, nil
		},
	}
	return a
}

// accept never waits for room: too many handshakes end the oldest ones, except those of
// members.
func (a *acceptor) accept() {
	for {
		conn, err := a.listener.Accept()
		if err != nil {
			if errors.Is(err, net.ErrClosed) || a.ctx.Err() != nil {
				return
			}
			if a.failed.Due(logthrottle.Own) {
				a.log.Warn("cluster port: accept failed; trying again", "error", err)
			}
			time.Sleep(50 * time.Millisecond) // out of file descriptors, most likely
			continue
		}
		from := sourceOf(conn)
		place := a.handshakes.Enter(from, func() { _ = conn.Close() })
		if a.knows(from) {
			place.Hold()
		}
		a.done.Go(func() {
			defer place.Leave()
			a.handshake(conn)
		})
	}
}

func sourceOf(c net.Conn) string { return sockets.Source(c.RemoteAddr().String()) }

// seen records a member's source address, on a connection in either direction.
func (a *acceptor) seen(id string, conn net.Conn) { a.members.Store(id, sourceOf(conn)) }

// knows reports whether a member was last seen at the source.
func (a *acceptor) knows(source string) (known bool) {
	a.members.Range(func(_, at any) bool {
		known = at == source
		return !known
	})
	return known
}

func (a *acceptor) handshake(conn net.Conn) {
	ctx, cancel := context.WithTimeout(a.ctx, handshakeTimeout)
	defer cancel()
	secure := tls.Server(conn, a.config)
	if err := secure.HandshakeContext(ctx); err != nil {
		a.log.Debug("cluster port: connection refused", "from", conn.RemoteAddr().String(), "error", err)
		if other, found := errors.AsType[*OtherClusterError](err); found {
			a.peers.met(OtherCluster{Name: other.Cluster, Incoming: true, Host: sourceOf(conn)})
		}
		if errors.Is(err, errForged) && a.forged.Due(logthrottle.Others) {
			a.log.Warn("cluster port: a node was refused although the cluster's CA has signed its certificate; if it is none of yours, somebody has the CA's key: replace it with `jeton ca rotate`", "from", conn.RemoteAddr().String(), "reason", err)
		}
		_ = conn.Close()
		return
	}
	proto := secure.ConnectionState().NegotiatedProtocol
	var accepted net.Conn
	if proto == protoRaft || proto == protoPeer {
		member, err := a.peers.track(secure, true)
		switch {
		case err == nil:
			a.seen(member.id, conn)
			accepted = member
		case a.peers.mayAsk(member.id, proto, err):
			proto = askedByRemoved
		default:
			_ = secure.Close()
			return
		}
	}
	if accepted == nil {
		accepted = &sockets.LimitedConn{Conn: secure, Place: a.newNodes.Enter(sourceOf(conn), func() { _ = conn.Close() })}
	}
	if proto == protoForm && !a.proven(ctx, secure) {
		_ = accepted.Close()
		return
	}
	queue, ok := a.by[proto]
	if !ok || !queue.put(accepted) {
		_ = accepted.Close()
	}
}

// proven reports whether the other side has the join secret. Nothing else that it sends
// is read before that.
func (a *acceptor) proven(ctx context.Context, conn *tls.Conn) bool {
	err := a.secret.answer(ctx, conn)
	if errors.Is(err, errUnproven) && a.refused != nil {
		a.refused(conn.RemoteAddr().String())
	}
	if errors.Is(err, errUnproven) && a.unproven.Due(logthrottle.Others) {
		a.log.Warn("cluster port: a node that does not have this cluster's join secret was refused; are cluster.join_secret and cluster.name the same there?", "from", conn.RemoteAddr().String())
	}
	return err == nil
}

func (a *acceptor) close() {
	_ = a.listener.Close()
	a.closeQueues()
}

func (a *acceptor) closeQueues() {
	a.cancel()
	for _, q := range a.by {
		_ = q.Close()
	}
}

// connQueue is a net.Listener of connections that were accepted elsewhere.
type connQueue struct {
	addr   net.Addr
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func newConnQueue(addr net.Addr) *connQueue {
	return &connQueue{addr: addr, conns: make(chan net.Conn), closed: make(chan struct{})}
}

func (q *connQueue) put(c net.Conn) bool {
	select {
	case q.conns <- c:
		return true
	case <-q.closed:
		return false
	}
}

// Accept implements net.Listener.
func (q *connQueue) Accept() (net.Conn, error) {
	select {
	case c := <-q.conns:
		return c, nil
	case <-q.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (q *connQueue) Close() error {
	q.once.Do(func() { close(q.closed) })
	return nil
}

// Addr implements net.Listener.
func (q *connQueue) Addr() net.Addr { return q.addr }
