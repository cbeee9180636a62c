package guard

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"jeton/internal/cli"
	"jeton/internal/connlimit"
)

// entrance is the handler in front of the Guard. It limits strangers, and writes the access log.
type entrance struct {
	guard     http.Handler
	strangers *connlimit.Limiter
	accessLog *slog.Logger // nil without --access-log
	unlogged  atomic.Int64 // requests whose line is still to come
}

func newEntrance(guard http.Handler, accessLog *slog.Logger) *entrance {
	return &entrance{guard: guard, strangers: connlimit.New(maxStrangers), accessLog: accessLog}
}

// ServeHTTP implements http.Handler.
func (e *entrance) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	x := &exchange{ResponseWriter: w, conn: r.Context().Value(connKey{}).(*conn)}
	ctx := context.WithValue(r.Context(), exchangeKey{}, x)
	if r.ProtoMajor > 1 { // with HTTP/1, the limit on connections also limits the requests
		var cancel context.CancelFunc
		ctx, cancel = context.WithCancel(ctx)
		defer cancel()
		x.place = new(connlimit.Place)
		e.strangers.Fill(x.place, x.conn.place.Source(), func() {
			if cancel(); !x.conn.hasCaller.Load() {
				_ = x.conn.Close()
			}
		})
		defer x.place.Leave()
	}
	aborted := true // an aborted request ends with a panic
	if start := time.Now(); e.accessLog != nil {
		e.unlogged.Add(1)
		defer e.unlogged.Add(-1)
		defer func() {
			e.accessLog.Info("request", "caller", x.caller, "address", r.RemoteAddr, "method", r.Method, "path", r.URL.EscapedPath(),
				"status", x.status, "aborted", aborted, "duration_ms", float64(time.Since(start).Microseconds())/1000)
		}()
	}
	switch {
	case r.Method == http.MethodConnect:
		http.Error(x, "a guard opens no tunnels", http.StatusMethodNotAllowed)
	case !canForward(r.URL):
		http.Error(x, "the request's path is invalid", http.StatusBadRequest)
	default:
		e.guard.ServeHTTP(x, r.WithContext(ctx))
	}
	if aborted = false; x.hasBody && x.caller == "" && r.ProtoMajor > 1 {
		// Otherwise the stream would wait for its client after it no longer counts.
		_ = http.NewResponseController(w).Flush()
	}
}

type exchangeKey struct{}

func exchangeOf(r *http.Request) *exchange { return r.Context().Value(exchangeKey{}).(*exchange) }

// exchange is a ResponseWriter that records what became of its request.
type exchange struct {
	http.ResponseWriter
	conn    *conn
	place   *connlimit.Place // nil with HTTP/1
	upload  *upload          // nil unless a chunked body goes to the upstream
	caller  string
	status  int
	hasBody bool
}

// admitted exempts the request and its connection from the limits on strangers.
func (x *exchange) admitted(caller string) {
	x.caller = caller
	if x.place != nil {
		x.place.Leave()
	}
	if !x.conn.hasCaller.Swap(true) {
		x.conn.place.Leave()
	}
}

// WriteHeader implements http.ResponseWriter.
func (x *exchange) WriteHeader(status int) {
	x.status = status
	if x.upload != nil && status >= http.StatusOK && !x.upload.complete.Load() {
		x.Header().Set("Connection", "close") // the rest of the body may never be read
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

// openAccessLog returns nil without a path. The log drops lines rather than block a request.
func openAccessLog(p *cli.Program, path string) (log *slog.Logger, closeLog func(), err error) {
	output := &cli.Program{Stderr: p.Stdout}
	if path == "" {
		return nil, func() {}, nil
	}
	if path != "-" { // the file stays open until the process exits
		if output.Stderr, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600); err != nil {
			return nil, nil, fmt.Errorf("--access-log: %w", err)
		}
	}
	return output.ServerLogger(slog.LevelInfo, "json"), output.CloseLog, nil
}
