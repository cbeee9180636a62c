package peer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"jeton/internal/system/sockets"
)

// The members' questions to each other are HTTP/1.1 requests over the cluster port's
// mutual TLS. Errors travel as codes.

// limits bound what one question may cost.
type limits struct {
	body      int64         // bytes of a question
	read      time.Duration // for reading a question
	keepAlive bool          // whether a connection may carry more than one
}

// maxBody bounds a request between members and a response to a new node, in bytes.
const maxBody = 4 << 20

// maxResponse bounds a member's response, in bytes. The longest one lists the tokens of a
// service_tokens file of 16 MiB, in base64.
const maxResponse = 24 << 20

var (
	memberLimits = limits{body: maxBody, read: 30 * time.Second, keepAlive: true}
	// A new node's question is read before the node has proven anything.
	newNodeLimits = limits{body: 64 << 10, read: handshakeTimeout}
)

// maxPeerConns bounds a node's connections for questions to another.
const maxPeerConns = 128

// Handler answers a question of the member with the id, which is "" for a new node.
type Handler func(ctx context.Context, from string, body []byte) (any, error)

// server answers questions from a queue's connections.
type server struct {
	http      *http.Server
	answering sync.WaitGroup // the handlers that run

	mu     sync.Mutex
	closed bool
}

func serve(queue *connQueue, lim limits, handlers map[string]Handler, log *slog.Logger) *server {
	s := &server{}
	mux := http.NewServeMux()
	for name, h := range handlers {
		mux.HandleFunc("POST /"+name, func(w http.ResponseWriter, r *http.Request) {
			body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, lim.body))
			if err != nil {
				reply(w, nil, err)
				return
			}
			if !s.begin() {
				return
			}
			defer s.answering.Done()
			if conn, limited := r.Context().Value(connKey{}).(*sockets.LimitedConn); limited {
				held, _ := conn.Hold() // a new node may wait for as long as a lease
				defer held.Release()
			}
			caller, _ := CallerOf(r.Context())
			answer, err := h(r.Context(), caller.ID, body)
			reply(w, answer, err)
		})
	}
	s.http = &http.Server{
		Handler:        mux,
		ReadTimeout:    lim.read,
		IdleTimeout:    2 * time.Minute,
		MaxHeaderBytes: 8 << 10,
		ErrorLog:       slog.NewLogLogger(log.Handler(), slog.LevelDebug),
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			ctx = context.WithValue(ctx, connKey{}, c.(peerConn).Conn)
			return WithCaller(ctx, Caller{ID: c.(peerConn).id, Address: c.RemoteAddr().String()})
		},
	}
	s.http.SetKeepAlivesEnabled(lim.keepAlive)
	go func() { _ = s.http.Serve(peerListener{queue}) }()
	return s
}

// close interrupts the questions in progress and returns when no handler runs. Shutdown
// of http.Server would also wait for connections without a question.
func (s *server) close() {
	_ = s.http.Close()
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.answering.Wait()
}

// begin counts a handler that is about to run, unless the server is closed.
func (s *server) begin() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.closed {
		s.answering.Add(1)
	}
	return !s.closed
}

// Decode reads a question. Its error is a *Refusal.
func Decode[T any](body []byte) (T, error) {
	var v T
	if err := json.Unmarshal(body, &v); err != nil {
		return v, &Refusal{Reason: "malformed question: " + err.Error()}
	}
	return v, nil
}

func reply(w http.ResponseWriter, answer any, err error) {
	w.Header().Set("Content-Type", "application/json")
	if err != nil {
		w.WriteHeader(http.StatusConflict)
		_ = json.NewEncoder(w).Encode(toWire(err))
		return
	}
	_ = json.NewEncoder(w).Encode(answer)
}

// Caller is the node that has asked a question at the cluster port.
type Caller struct {
	ID      string // of the member that has asked, or has passed on a new node's question; "" for a new node
	Address string // host:port that the question came from
}

type (
	callerKey struct{}
	connKey   struct{}
)

// WithCaller makes CallerOf return the caller.
func WithCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// CallerOf returns the node whose question ctx belongs to, or false if it belongs to
// none.
func CallerOf(ctx context.Context) (Caller, bool) {
	caller, ok := ctx.Value(callerKey{}).(Caller)
	return caller, ok
}

// PassOn returns a new node's question as a member sends it to the leader: with the
// address that it came from, and with all its fields, even those that this release does
// not know.
func PassOn(ctx context.Context, question []byte) ([]byte, error) {
	fields, err := Decode[map[string]json.RawMessage](question)
	if err != nil || fields == nil { // null is no error
		return nil, &Refusal{Reason: "malformed question: it must be an object"}
	}
	caller, _ := CallerOf(ctx)
	if fields["from"], err = json.Marshal(caller.Address); err != nil {
		return nil, err
	}
	return json.Marshal(fields)
}

// PassedOn makes CallerOf return the address that PassOn has added.
func PassedOn(ctx context.Context, question []byte) context.Context {
	caller, _ := CallerOf(ctx)
	if q, err := Decode[struct{ From string }](question); err == nil && q.From != "" {
		caller.Address = q.From
	}
	return WithCaller(ctx, caller)
}

// peerListener hides the TLS connection from net/http, which would look for its own
// protocol in it, and keeps the id that the connection proved.
type peerListener struct{ *connQueue }

type peerConn struct {
	net.Conn
	id string
}

// Accept implements net.Listener.
func (l peerListener) Accept() (net.Conn, error) {
	c, err := l.connQueue.Accept()
	if err != nil {
		return nil, err
	}
	return peerConn{Conn: c, id: connID(c)}, nil
}

// client asks members.
type client struct {
	repeatable, waits []string // as in Config

	quick *http.Client
	// waiting is for the questions that wait. Its connections are its own, so that rounds
	// and creates never wait for them.
	waiting *http.Client
}

func newClient(d *dialer, cfg *Config) *client {
	return &client{repeatable: cfg.Repeatable, waits: cfg.Waits, quick: newHTTPClient(d), waiting: newHTTPClient(d)}
}

func newHTTPClient(d *dialer) *http.Client {
	return &http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			id, _, err := net.SplitHostPort(address)
			if err != nil {
				return nil, err
			}
			conn, err := d.dial(ctx, id, protoPeer)
			if err != nil {
				return nil, fmt.Errorf("%w: %w", ErrUnreached, err)
			}
			return conn, nil
		},
		MaxIdleConnsPerHost: maxPeerConns,
		MaxConnsPerHost:     maxPeerConns,
		IdleConnTimeout:     time.Minute,
		DisableCompression:  true,
	}}
}

// call asks the member a question and decodes its answer. Beside the member's own errors
// it returns ErrUnreached if the question was certainly not sent, and ErrLost if it may
// have been.
func (c *client) call(ctx context.Context, id, name string, body []byte, answer any) error {
	var connected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }})
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+id+"/"+name, bytes.NewReader(body))
	if err != nil {
		return err
	}
	if slices.Contains(c.repeatable, name) {
		// net/http tries again if the connection was closed, which happens when members or
		// CAs change.
		req.Header["Idempotency-Key"] = nil
	} else {
		req.GetBody = nil // net/http must never send it twice
	}
	client := c.quick
	if slices.Contains(c.waits, name) {
		client = c.waiting
	}
	res, err := client.Do(req)
	var failed *url.Error
	if errors.As(err, &failed) {
		err = failed.Err // without the address, which is made up
	}
	if errors.Is(err, ErrUnreached) {
		return err
	}
	if err != nil && !connected.Load() { // ctx has ended during the dial
		return fmt.Errorf("%w: %w", ErrUnreached, err)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrLost, err)
	}
	defer res.Body.Close()
	data, err := io.ReadAll(io.LimitReader(res.Body, maxResponse+1))
	if err != nil {
		return fmt.Errorf("%w: %w", ErrLost, err)
	}
	if len(data) > maxResponse {
		return fmt.Errorf("%w: the response is larger than %d MiB", ErrLost, maxResponse>>20)
	}
	switch res.StatusCode {
	case http.StatusOK:
		if err := json.Unmarshal(data, answer); err != nil {
			return fmt.Errorf("%w: %w", ErrLost, err)
		}
		return nil
	case http.StatusConflict:
		var e wireError
		if err := json.Unmarshal(data, &e); err != nil {
			return fmt.Errorf("%w: %w", ErrLost, err)
		}
		return e.toError()
	case http.StatusNotFound:
		return &Refusal{Reason: "the node that was asked runs a release that does not know [" + name + "]: upgrade every node first"}
	default:
		return fmt.Errorf("%w: status %s", ErrLost, res.Status)
	}
}

func (c *client) close() {
	c.quick.CloseIdleConnections()
	c.waiting.CloseIdleConnections()
}

// askOnce sends one question over a connection of its own.
func askOnce(ctx context.Context, rpc string, body []byte, dial func(context.Context) (net.Conn, error)) ([]byte, error) {
	transport := &http.Transport{
		DialContext:       func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
		DisableKeepAlives: true,
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://cluster/"+rpc, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	res, err := (&http.Client{Transport: transport}).Do(req)
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		return nil, wrapped.Err // the URL is made up
	}
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	data, err := io.ReadAll(io.LimitReader(res.Body, maxBody))
	if err != nil {
		return nil, err
	}
	if res.StatusCode != http.StatusOK {
		var e wireError
		if err := json.Unmarshal(data, &e); err != nil {
			return nil, fmt.Errorf("status %d %s", res.StatusCode, http.StatusText(res.StatusCode))
		}
		return nil, e.toError()
	}
	return data, nil
}
