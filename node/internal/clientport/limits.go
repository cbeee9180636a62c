package clientport

import (
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"net"
	"net/http"
	"runtime"
	"slices"
	"sync"
	"time"

	"jeton/internal/capacity"
	"jeton/internal/overload"
	"jeton/internal/system/sockets"
)

// Limits of the client port that no setting changes.
const (
	maxClientConnections = 10_000
	minClientConnections = 64       // however little memory there is
	maxClientHeader      = 64 << 10 // bytes; a gateway passes on the cookies of its clients
	// clientMemory is the memory reserved for a connection, in bytes: with TLS and HTTP/2
	// it takes 50 KiB, and each stream another 5 KiB before any limit applies.
	clientMemory     = 256 << 10
	maxClientStreams = 32
	// requestsEach is the request limit divided by the connection limit: HTTP/2 has
	// several requests on one connection.
	requestsEach = 4
	clientBuffer = 64 << 10 // bytes of bodies that HTTP/2 buffers
	// answerTime is how long a client may take to receive each answerPart.
	answerTime = 30 * time.Second
	answerPart = 64 << 10 // bytes
)

// clientLimits bounds the number of connections, and of requests whose answers have not
// been received.
type clientLimits struct{ connections, requests *sockets.Limiter }

// newClientLimits uses at most half of the memory (GOMEMLIMIT) and half of the files that
// the process may open.
func newClientLimits() *clientLimits {
	places := min(maxClientConnections, int64(maxOpenFiles()/2), max(minClientConnections, capacity.ConfiguredMemory()/2/clientMemory))
	return &clientLimits{connections: sockets.NewLimiter(int(places)), requests: sockets.NewLimiter(requestsEach * int(places))}
}

// Stats are the numbers of the metrics about the limits.
type Stats struct {
	Connections, Requests               int
	EvictedConnections, EvictedRequests uint64
}

// Stats returns the present numbers.
func (p *Port) Stats() (s Stats) {
	s.Connections, s.EvictedConnections = p.limits.connections.Stats()
	s.Requests, s.EvictedRequests = p.limits.requests.Stats()
	return s
}

// limitedListener applies the connection limit, and sheds floods of connections.
type limitedListener struct {
	net.Listener
	connections *sockets.Limiter
	gate        *overload.Gate
}

// Accept implements net.Listener.
func (l limitedListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if !l.gate.IsLate() || !l.gate.ShedsConnection(sockets.Source(conn.RemoteAddr().String())) {
			return l.connections.Accept(sockets.WrapRaw(conn)), nil
		}
		_ = conn.Close()
	}
}

var errHandshakeShed = errors.New("this node is overloaded")

// limitHandshakes makes each handshake of a late node wait for its turn, before it costs any cryptography.
func limitHandshakes(config *tls.Config, gate *overload.Gate) {
	next := config.GetConfigForClient
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		// Nothing reads the connection during the wait, so the context does not end when the client disconnects.
		conn := clientConn(hello.Context())
		gone := func() bool { return disconnected(conn.Conn) }
		if gate.IsLate() && !gate.WaitUnless(gone, overload.Handshake, overload.Party{Source: conn.Source()}) {
			return nil, errHandshakeShed
		}
		if next == nil {
			return nil, nil
		}
		return next(hello)
	}
}

type clientConnKey struct{}

// connContext makes the connection available to its requests.
func connContext(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, clientConnKey{}, accepted(conn))
}

// clientConn returns the connection of a request.
func clientConn(ctx context.Context) *sockets.LimitedConn {
	return ctx.Value(clientConnKey{}).(*sockets.LimitedConn)
}

// accepted returns the connection as the listener accepted it, below TLS.
func accepted(conn net.Conn) net.Conn {
	if wrapper, ok := conn.(interface{ NetConn() net.Conn }); ok {
		return accepted(wrapper.NetConn())
	}
	return conn
}

// limit applies the request limit. A request counts until its client has received the
// answer.
func (l *clientLimits) limit(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn := clientConn(r.Context())
		a := &answer{ResponseWriter: w, multiplexed: r.ProtoMajor > 1, conn: conn.Conn}
		l.requests.Fill(&a.place, conn.Source(), func() { go a.abort() })
		defer a.end()
		// A request is served even if its source holds too many places. If the node runs
		// short, the requests that have waited longest are aborted first, so a queue of
		// wrong passwords does not lock out clients with the right one.
		a.held[0], _ = a.place.Hold()
		a.held[1], _ = conn.Hold()
		// Otherwise a client that sends requests without waiting for answers could use a
		// CPU for 10 ms at a time, and the others would wait behind all such clients.
		// Yielding each time would cost the others more than a short wait.
		if rand.N(16) == 0 {
			runtime.Gosched()
		}
		next.ServeHTTP(a, r)
		if a.begun && a.multiplexed {
			// Otherwise the stream would wait for its client after it no longer counts.
			_ = a.control().Flush()
		}
	})
}

// answer is the ResponseWriter of a request that counts toward the limit.
type answer struct {
	http.ResponseWriter
	conn        net.Conn // below TLS
	multiplexed bool     // HTTP/2: the connection may have other requests
	place       sockets.Place
	held        [2]sockets.Held // the place, and that of the connection
	begun       bool

	mu   sync.Mutex
	over bool // the request was aborted, or its handler has returned
}

// abort ends the request, and with HTTP/1.1 its connection. It may have to wait for
// the goroutine that serves an HTTP/2 connection.
func (a *answer) abort() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.over {
		return
	}
	a.over = true
	if !a.multiplexed {
		_ = a.conn.Close()
		return
	}
	past := time.Unix(1, 0)
	_, _ = a.control().SetReadDeadline(past), a.control().SetWriteDeadline(past)
}

func (a *answer) control() *http.ResponseController {
	return http.NewResponseController(a.ResponseWriter)
}

func (a *answer) release() {
	for i := range a.held {
		a.held[i].Release()
	}
}

func (a *answer) end() {
	a.release()
	a.place.Leave()
	a.mu.Lock()
	defer a.mu.Unlock()
	a.over = true // the writer must not be used from now on
}

// proceed sets the deadline for the next part of the answer. From now on the request waits
// for its client and can be aborted.
func (a *answer) proceed() {
	a.release()
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.over {
		_ = a.control().SetWriteDeadline(time.Now().Add(answerTime))
	}
}

// WriteHeader implements http.ResponseWriter.
func (a *answer) WriteHeader(status int) {
	a.proceed()
	a.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (a *answer) Write(p []byte) (n int, err error) {
	a.begun = true
	for part := range slices.Chunk(p, answerPart) {
		a.proceed()
		written, err := a.ResponseWriter.Write(part)
		n += written
		if err != nil {
			return n, err
		}
	}
	return n, nil
}

// Unwrap is for http.ResponseController.
func (a *answer) Unwrap() http.ResponseWriter { return a.ResponseWriter }
