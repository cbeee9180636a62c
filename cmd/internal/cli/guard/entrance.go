package guard

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"net/netip"
	"sync/atomic"
	"time"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/forward"
	"jeton/internal/system/sockets"
)

// statusHungUp is nginx's status, only for the access log, of a request whose caller has left before the response.
const statusHungUp = 499

// entrance is the handler in front of the Guard. It limits strangers, finds out where a request comes from,
// and writes the access log.
type entrance struct {
	guard              *client.Guard
	trusted            cli.TrustedProxies
	undecided, unnamed *sockets.Limiter       // of HTTP/2 requests: before the decision, and passed on without a caller
	accessLog          *accessLog             // nil without --access-log
	serviceURL         atomic.Pointer[string] // of the service's record
	active             atomic.Int64           // requests that have not been answered and logged
}

func newEntrance(guard *client.Guard, trusted cli.TrustedProxies, log *accessLog) *entrance {
	e := &entrance{guard: guard, trusted: trusted, undecided: sockets.NewLimiter(maxUndecided), unnamed: sockets.NewLimiter(maxStrangers), accessLog: log}
	e.serviceURL.Store(new(string))
	return e
}

// ServeHTTP implements http.Handler.
func (e *entrance) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	e.active.Add(1)
	defer e.active.Add(-1)
	x := &exchange{ResponseWriter: w, entrance: e, request: r, conn: r.Context().Value(connKey{}).(*conn)}
	x.origin = originOf(r, x.conn.secure, e.trusted, *e.serviceURL.Load())
	ctx := context.WithValue(r.Context(), exchangeKey{}, x)
	if r.ProtoMajor > 1 { // with HTTP/1, the limit on connections also limits the requests
		ctx, x.cancel = context.WithCancel(ctx)
		defer x.cancel()
		x.countIn(e.undecided)
		defer func() { x.place.Leave() }()
	}
	x.conn.socket.Received(r)
	inner := r.WithContext(ctx)
	if caller := x.origin.caller; caller.IsValid() {
		inner.RemoteAddr = netip.AddrPortFrom(caller, 0).String() // the Guard tells the node
	}
	if e.accessLog != nil {
		defer e.log(x, time.Now())
	}
	if status, message := forward.Check(r); status != 0 {
		http.Error(x, message, status)
	} else {
		e.guard.ServeHTTP(x, inner)
	}
	if x.returned = true; x.hasBody && x.caller == "" && r.ProtoMajor > 1 {
		// Otherwise the stream would wait for its client after it no longer counts.
		_ = http.NewResponseController(w).Flush()
	}
}

func (e *entrance) log(x *exchange, start time.Time) {
	r, secrets := x.request, x.secrets()
	address := r.RemoteAddr
	if caller := x.origin.caller; caller.IsValid() {
		address = caller.String()
	}
	d := cmp.Or(x.decision, new(client.Decision)) // the Guard decides nothing about a malformed request
	attrs := append(make([]slog.Attr, 0, 13),
		slog.String("caller", d.Account), slog.String("address", address),
		slog.String("method", secrets.redact(r.Method)), slog.String("path", secrets.redact(r.URL.EscapedPath())),
		slog.Int("status", int(cmp.Or(x.status.Load(), statusHungUp))), slog.Bool("aborted", x.unfinished || !x.returned),
		slog.Float64("duration_ms", float64(time.Since(start).Microseconds())/1000))
	for _, field := range [][2]string{
		{"request_id", d.RequestID}, {"token_name", d.TokenName}, {"rule", d.Rule},
		{"reason", d.Reason}, {"fingerprint", d.Fingerprint}, {"claimed", d.Claimed},
	} {
		if field[1] != "" {
			attrs = append(attrs, slog.String(field[0], field[1]))
		}
	}
	// A Logger would look up the calling function, which the log does not show.
	line := slog.NewRecord(time.Now(), slog.LevelInfo, "request", 0)
	line.AddAttrs(attrs...)
	_ = e.accessLog.Handler().Handle(context.Background(), line)
}

type exchangeKey struct{}

func exchangeOf(r *http.Request) *exchange { return r.Context().Value(exchangeKey{}).(*exchange) }

// exchange is a ResponseWriter that records what became of its request.
type exchange struct {
	http.ResponseWriter
	entrance *entrance
	request  *http.Request // as it has arrived
	conn     *conn
	origin   origin

	place  *sockets.Place     // nil with HTTP/1
	cancel context.CancelFunc // likewise

	caller     string
	decision   *client.Decision // only for the access log
	status     atomic.Int32     // the Guard may write a response from another goroutine
	hasBody    bool
	unfinished bool // the proxy has not passed on the whole response
	returned   bool // the Guard has not cut the request off with a panic
}

func (x *exchange) secrets() secrets {
	return secretsOf(x.request.Header, x.entrance.guard.Status().TokenHeader)
}

// countIn gives an HTTP/2 request a place, and ends it if it is pushed out.
func (x *exchange) countIn(limiter *sockets.Limiter) {
	x.place = limiter.Enter(x.conn.place.Source(), func() {
		if x.cancel(); !x.conn.hasCaller.Load() {
			_ = x.conn.socket.Close()
		}
	})
}

// admitted exempts a request with a caller, and its connection, from the limits on strangers.
func (x *exchange) admitted(caller string) {
	x.caller = caller
	if x.place != nil {
		if x.place.Leave(); caller == "" {
			x.countIn(x.entrance.unnamed)
		}
	}
	if caller != "" && !x.conn.hasCaller.Swap(true) {
		x.conn.place.Leave()
		if !x.conn.shared {
			x.conn.widen()
		}
	}
}

// WriteHeader implements http.ResponseWriter.
func (x *exchange) WriteHeader(status int) {
	// The Guard responds with a 503 when it stops waiting for a node because the caller has left.
	hungUp := status == http.StatusServiceUnavailable && x.request.Context().Err() != nil
	if status >= http.StatusOK && !hungUp {
		x.status.Store(int32(status))
	}
	x.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (x *exchange) Write(p []byte) (int, error) {
	x.hasBody = true
	return x.ResponseWriter.Write(p)
}

// Unwrap is for http.ResponseController.
func (x *exchange) Unwrap() http.ResponseWriter { return x.ResponseWriter }
