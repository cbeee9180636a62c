package cluster

import (
	"context"
	"net"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/cluster/raftstore"
)

// wire carries the messages of Raft and the questions between this node and the others.
type wire interface {
	// transport is Raft's.
	transport() raftstore.Transport
	// serve begins to answer questions. Raft must be open: before that the term would
	// read 0, and a leader would count that as a confirmation. proven are for nodes that
	// have proven the join secret.
	serve(r *raft.Raft, members, newNodes, proven map[string]peer.Handler)
	// call asks a member and decodes its answer. Beside the member's own errors it
	// returns ErrUnreached if the question was certainly not sent, and ErrLost if it may
	// have been. An answer that comes too late is dropped.
	call(ctx context.Context, id, name string, body []byte, answer any) error
	// callAt is call for a member at one address, whatever the address book says.
	callAt(ctx context.Context, address, id, name string, body []byte, answer any) error
	// ended reports whether the member's process has ended, as far as this node can tell.
	ended(ctx context.Context, id string) bool
	// failFast is on while leadership is handed over: calls then give up soon.
	failFast(on bool)
	// close returns when no question is being answered.
	close()
}

// tlsWire is the cluster port: mutual TLS over TCP.
type tlsWire struct {
	*peer.Port
	stream *stream
	net    *raft.NetworkTransport
}

func newTLSWire(c *Cluster, logger *raftstore.Logger) *tlsWire {
	s := &stream{
		Listener: c.port.Raft(),
		self:     nodeAddr(c.cfg.Self.ID),
		dial:     c.port.DialRaft,
		election: 2 * c.timing.Heartbeat,
		ctx:      c.ctx,
	}
	return &tlsWire{c.port, s, raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream:  s,
		MaxPool: maxPool,
		// No pipelining: with it a leader that meets a follower of a later term
		// can block for ever, and Shutdown with it
		// (docs/internals/decisions.md#no-pipelining).
		MaxRPCsInFlight: 1,
		Timeout:         10 * time.Second,
		Logger:          logger,
	})}
}

func (w *tlsWire) transport() raftstore.Transport { return queued{w.net, w.stream.election} }

// queued is a transport without the fast path for heartbeats. With it, another goroutine
// raises the term of a leader that was replaced while its main loop waits for work. The
// loop then writes its next entry under the new leader's term: two entries with the same
// index and term, and machines that differ
// (docs/internals/decisions.md#no-heartbeat-fast-path).
type queued struct {
	*raft.NetworkTransport
	election time.Duration // how long an election takes
}

// SetHeartbeatHandler implements raft.Transport: heartbeats take the same way as all other messages.
func (queued) SetHeartbeatHandler(func(raft.RPC)) {}

// RequestVote implements raft.Transport.
func (t queued) RequestVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return t.retryStale(func() error { return t.NetworkTransport.RequestVote(id, to, args, resp) })
}

// RequestPreVote implements raft.WithPreVote.
func (t queued) RequestPreVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	return t.retryStale(func() error { return t.NetworkTransport.RequestPreVote(id, to, args, resp) })
}

// TimeoutNow implements raft.Transport. Raft gives up a transfer of leadership after one attempt.
func (t queued) TimeoutNow(id raft.ServerID, to raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return t.retryStale(func() error { return t.NetworkTransport.TimeoutNow(id, to, args, resp) })
}

const maxPool = 4 // unused connections to each member

// retryStale repeats a failed request for a vote or a takeover, for at most two heartbeats. Raft's pool keeps
// the connections that a restart or a new CA has closed, and drops each only when a call fails on it. A
// candidate asks each voter once, so each such connection would cost an election timeout.
func (t queued) retryStale(call func() error) error {
	began := time.Now()
	for stale := 0; ; stale++ {
		if err := call(); err == nil || stale == maxPool || time.Since(began) > t.election {
			return err
		}
	}
}

func (w *tlsWire) serve(r *raft.Raft, members, newNodes, proven map[string]peer.Handler) {
	w.stream.raft.Store(r)
	w.Serve(members, newNodes, proven)
}

func (w *tlsWire) call(ctx context.Context, id, name string, body []byte, answer any) error {
	return w.Call(ctx, id, name, body, answer)
}

func (w *tlsWire) callAt(ctx context.Context, address, id, name string, body []byte, answer any) error {
	return w.CallAt(ctx, address, id, name, body, answer)
}

func (w *tlsWire) ended(ctx context.Context, id string) bool { return w.Ended(ctx, id) }

func (w *tlsWire) failFast(on bool) { w.stream.failFast.Store(on) }

func (w *tlsWire) close() { w.Close() }

// stream is Raft's transport over the cluster port. A server's Raft address is its id, so
// the address in Raft's configuration never changes, and only the node that proves the id
// answers there.
type stream struct {
	net.Listener
	self     nodeAddr
	dial     func(ctx context.Context, id string) (net.Conn, error)
	election time.Duration             // how long an election takes
	raft     atomic.Pointer[raft.Raft] // nil until it is open
	failFast atomic.Bool               // while leadership is handed over
	ctx      context.Context           // ends when the cluster is closed
}

// Accept implements net.Listener.
func (s *stream) Accept() (net.Conn, error) {
	conn, err := s.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &acceptedConn{Conn: s.untilClosed(conn)}, nil
}

// requestSilence is how long the sender of a request may send nothing before the request is complete.
const requestSilence = 30 * time.Second

// acceptedConn may be idle only between a response and the next request. Raft sets no deadline when it receives, so
// a sender that freezes would keep the connection, and the disk space of its snapshot, for good.
type acceptedConn struct {
	net.Conn
	inRequest bool // reads and writes take turns, because a response follows the whole request
}

// Read implements net.Conn. It closes the connection after requestSilence. A deadline would leave the connection
// open, and Raft would take the rest of the request for the next request.
func (c *acceptedConn) Read(p []byte) (int, error) {
	if c.inRequest {
		defer time.AfterFunc(requestSilence, func() { _ = c.Close() }).Stop()
	}
	c.inRequest = true
	return c.Conn.Read(p)
}

// Write implements net.Conn.
func (c *acceptedConn) Write(p []byte) (int, error) {
	c.inRequest = false
	return c.Conn.Write(p)
}

const (
	redialEvery = 100 * time.Millisecond
	// leaderPatience is how long one Dial of a leader keeps trying. After a failed call,
	// Raft's replication waits up to 10 s before it calls again, and a member that comes
	// back would be left behind for that long. A Dial that keeps trying reaches the
	// member within redialEvery.
	leaderPatience = 5 * time.Minute
)

// Dial implements raft.StreamLayer.
func (s *stream) Dial(address raft.ServerAddress, _ time.Duration) (net.Conn, error) {
	began, patience := time.Now(), s.patience()
	for {
		conn, err := s.dial(s.ctx, string(address))
		if err == nil {
			return s.untilClosed(conn), nil
		}
		// Raft's call to a successor outlasts the handover's timer, and blocks all writes until it ends.
		if patience = min(patience, s.patience()); time.Since(began) > patience {
			return nil, err
		}
		select {
		case <-time.After(redialEvery):
		case <-s.ctx.Done():
			return nil, err
		}
	}
}

// patience is short for all but a leader, which has few calls to each member under way. A
// candidate calls all members in every election, and the votes of a past election are
// useless.
func (s *stream) patience() time.Duration {
	if r := s.raft.Load(); r != nil && r.State() == raft.Leader && !s.failFast.Load() {
		return leaderPatience
	}
	return s.election
}

// untilClosed makes the connection end with the cluster. Raft's shutdown waits for calls
// under way, and one to an unreachable node would take its whole timeout.
func (s *stream) untilClosed(conn net.Conn) net.Conn {
	stop := context.AfterFunc(s.ctx, func() { _ = conn.Close() })
	return &streamConn{Conn: conn, stop: stop}
}

type streamConn struct {
	net.Conn
	stop func() bool
}

// Close implements net.Conn.
func (c *streamConn) Close() error {
	c.stop()
	return c.Conn.Close()
}

// Addr implements net.Listener. Raft takes its text for this node's address.
func (s *stream) Addr() net.Addr { return s.self }

type nodeAddr string

func (nodeAddr) Network() string  { return "jeton" }
func (a nodeAddr) String() string { return string(a) }
