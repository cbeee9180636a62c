package client

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

const abortPatience = 20 * time.Second

// setup is a way to serve requests.
type setup struct {
	http2, tls  bool
	connContext bool
	wrap        func(http.ResponseWriter) http.ResponseWriter // middleware in front of the Guard
}

// inEachSetup runs a story with HTTP/1.1 and HTTP/2, with and without TLS and ConnContext.
func inEachSetup(t *testing.T, applies func(setup) bool, story func(*testing.T, setup)) {
	t.Parallel()
	for i := range 8 {
		if s := (setup{http2: i&1 != 0, tls: i&2 != 0, connContext: i&4 != 0}); applies(s) {
			t.Run(fmt.Sprintf("http2=%t,tls=%t,ConnContext=%t", s.http2, s.tls, s.connContext), func(t *testing.T) { story(t, s) })
		}
	}
}

func always(setup) bool      { return true }
func withHTTP1(s setup) bool { return !s.http2 }

// abortable is a server whose requests the test can abort, except those for /other.
type abortable struct {
	*httptest.Server
	t      *testing.T
	opened chan *abortableWriter
	ended  chan struct{} // gets a value when the Guard would forget a request
	logged atomic.Value  // the server's last complaint
}

func (s setup) start(t *testing.T, handler http.HandlerFunc) *abortable {
	a := &abortable{t: t, opened: make(chan *abortableWriter, 1000), ended: make(chan struct{}, 1000)}
	a.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/other" {
			_, _ = io.Copy(io.Discard, r.Body)
			fmt.Fprint(w, r.Context().Err())
			return
		}
		if s.wrap != nil {
			w = s.wrap(w)
		}
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		writer := &abortableWriter{ResponseWriter: w, ctx: ctx, cancel: cancel, http1: r.ProtoMajor == 1}
		a.opened <- writer
		writer.serve(handler, r.WithContext(ctx), func() { a.ended <- struct{}{} })
	}))
	protocols := new(http.Protocols)
	protocols.SetHTTP1(!s.http2)
	protocols.SetHTTP2(s.http2)
	protocols.SetUnencryptedHTTP2(s.http2)
	a.Config.Protocols, a.EnableHTTP2, a.Config.ErrorLog = protocols, s.http2, log.New(a, "", 0)
	if s.connContext {
		a.Config.ConnContext = ConnContext
	}
	if s.tls {
		a.StartTLS()
	} else {
		a.Start()
	}
	a.Client().Transport.(*http.Transport).Protocols = protocols
	t.Cleanup(func() {
		a.CloseClientConnections()
		a.Close()
		if line, _ := a.logged.Load().(string); line != "" {
			t.Errorf("the server has logged %s", line)
		}
	})
	return a
}

// Write is for the server's log.
func (a *abortable) Write(line []byte) (int, error) {
	a.logged.Store(string(line))
	return len(line), nil
}

func awaitValue[T any](t *testing.T, what string, c <-chan T) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(abortPatience):
		t.Fatalf("still waiting for %s", what)
		panic("unreachable")
	}
}

// inBackground returns the channel that gets the result of f.
func inBackground(f func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- f() }()
	return result
}

// abort aborts the oldest request, and waits for the abort to return.
func (a *abortable) abort() {
	a.t.Helper()
	w := awaitValue(a.t, "a request", a.opened)
	_ = awaitValue(a.t, "the abort", inBackground(func() error { w.abort(accessRevoked); return nil }))
}

func (a *abortable) get() *http.Response {
	a.t.Helper()
	response, err := a.Client().Get(a.URL)
	if err != nil {
		a.t.Fatal(err)
	}
	a.t.Cleanup(func() { response.Body.Close() })
	return response
}

// post sends a request that the client does not repeat, and reads its response.
func (a *abortable) post(body io.Reader) error {
	response, err := a.Client().Post(a.URL, "", body)
	if err == nil {
		defer response.Body.Close()
		if _, err = io.Copy(io.Discard, response.Body); response.StatusCode != http.StatusOK {
			err = statusError(response.StatusCode)
		}
	}
	return err
}

type statusError int

func (s statusError) Error() string { return http.StatusText(int(s)) }

// upgrade returns the client's end of a connection that the handler hijacks.
func (a *abortable) upgrade() io.ReadWriteCloser {
	a.t.Helper()
	r, _ := http.NewRequest(http.MethodGet, a.URL, nil)
	r.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {"lines"}}
	response, err := a.Client().Do(r)
	if err != nil || response.StatusCode != http.StatusSwitchingProtocols {
		a.t.Fatalf("the upgrade gets %v, %v", response, err)
	}
	a.t.Cleanup(func() { response.Body.Close() })
	return response.Body.(io.ReadWriteCloser)
}

func switchProtocols(w http.ResponseWriter) (net.Conn, error) {
	conn, _, err := http.NewResponseController(w).Hijack()
	if err == nil {
		_, err = io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: lines\r\n\r\n")
	}
	return conn, err
}

// other sends a request that is not aborted, and reports whether it has reused a connection.
func (a *abortable) other() (reused bool) {
	a.t.Helper()
	trace := &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) { reused = c.Reused }}
	r, _ := http.NewRequestWithContext(httptrace.WithClientTrace(a.t.Context(), trace), http.MethodPost, a.URL+"/other", strings.NewReader("x"))
	response, err := a.Client().Do(r)
	if err != nil {
		a.t.Fatalf("another request fails: %v", err)
	}
	defer response.Body.Close()
	if body, err := io.ReadAll(response.Body); err != nil || string(body) != "<nil>" {
		a.t.Fatalf("another request fails with %v, and its context with %s", err, body)
	}
	return reused
}

// breaksOff returns the error with which a body ends.
func breaksOff(t *testing.T, body io.Reader) error {
	t.Helper()
	err := awaitValue(t, "the end of the response", inBackground(func() error { _, err := io.Copy(io.Discard, body); return err }))
	if err == nil {
		t.Error("the response has ended like a complete one")
	}
	return err
}

// sleeper writes a line, and then ignores its context until the test ends.
func sleeper(t *testing.T) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, "hello")
		w.(http.Flusher).Flush()
		<-t.Context().Done()
	}
}

// flood writes until that fails. Like many handlers, it extends its deadline before each write.
type flood struct {
	writes atomic.Int64
	failed chan error
}

func (f *flood) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	for chunk := make([]byte, 32<<10); ; f.writes.Add(1) {
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(time.Hour))
		if _, err := w.Write(chunk); err != nil {
			f.failed <- err
			return
		}
	}
}

// awaitStall waits until the handler makes no progress.
func (f *flood) awaitStall() {
	for before := int64(-1); before != f.writes.Load(); time.Sleep(50 * time.Millisecond) {
		before = f.writes.Load()
	}
}

func TestAbortEndsTheResponseOfASleepingHandler(t *testing.T) {
	inEachSetup(t, always, func(t *testing.T, s setup) {
		a := s.start(t, sleeper(t))
		response := a.get()
		if (response.ProtoMajor == 2) != s.http2 {
			t.Fatalf("the response uses %s", response.Proto)
		}
		a.abort()
		_ = breaksOff(t, response.Body)
		if reused := a.other(); reused != s.http2 {
			t.Errorf("the connection is reused: %t", reused)
		}
	})
}

func TestAbortEndsARequestThatHasNoResponseYet(t *testing.T) {
	inEachSetup(t, always, func(t *testing.T, s setup) {
		a := s.start(t, func(w http.ResponseWriter, _ *http.Request) {
			for t.Context().Err() == nil {
				w.Header().Set("Progress", time.Now().String())
				time.Sleep(time.Millisecond)
			}
		})
		result := inBackground(func() error { return a.post(nil) })
		a.abort()
		if err := awaitValue(t, "the end of the request", result); !errors.Is(err, statusError(http.StatusForbidden)) {
			t.Errorf("the request ends with %v", err)
		}
	})
}

func TestAbortSendsTheStatusThatTheServerStillBuffers(t *testing.T) {
	inEachSetup(t, always, func(t *testing.T, s setup) {
		begun := make(chan struct{})
		a := s.start(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusAccepted)
			fmt.Fprint(w, "a few bytes")
			close(begun)
			<-t.Context().Done()
		})
		result := inBackground(func() error { return a.post(nil) })
		awaitValue(t, "the response to begin", begun)
		a.abort()
		if err := awaitValue(t, "the end of the request", result); !errors.Is(err, statusError(http.StatusAccepted)) {
			t.Errorf("the request ends with %v", err)
		}
	})
}

func TestHeadersAndTrailersOfAHandlerArrive(t *testing.T) {
	inEachSetup(t, always, func(t *testing.T, s setup) {
		s.wrap = func(w http.ResponseWriter) http.ResponseWriter {
			w.Header().Set("Kept", "a")
			w.Header().Set("Removed", "b")
			return w
		}
		a := s.start(t, func(w http.ResponseWriter, _ *http.Request) {
			h := w.Header()
			h.Del("Removed")
			w.WriteHeader(http.StatusEarlyHints)
			h.Set("Trailer", "first, second")
			w.(http.Flusher).Flush()
			h.Set("Second", "c")
			h.Set(http.TrailerPrefix+"Undeclared", "d")
		})
		response := a.get()
		_, _ = io.Copy(io.Discard, response.Body)
		h, trailer := response.Header, response.Trailer
		if got := h.Get("Kept") + h.Get("Removed") + trailer.Get("Second") + trailer.Get("Undeclared"); got != "acd" {
			t.Errorf("the headers are %v, and the trailers %v", h, trailer)
		}
	})
}

func TestAbortUnblocksAWriteToAClientThatDoesNotRead(t *testing.T) {
	inEachSetup(t, always, func(t *testing.T, s setup) {
		f := &flood{failed: make(chan error, 1)}
		a := s.start(t, f.ServeHTTP)
		response := a.get()
		f.awaitStall()
		start := time.Now()
		if a.abort(); time.Since(start) >= 5*time.Second {
			t.Error("the abort has waited for the timeout of crypto/tls's Close")
		}
		_ = awaitValue(t, "the handler's write to fail", f.failed)
		// Only a reset discards what the server's system has buffered.
		if err := breaksOff(t, response.Body); s.connContext && !s.http2 && !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("the response ends with %v, not with a reset", err)
		}
	})
}

func TestAbortUnblocksTheReadOfAnUpload(t *testing.T) {
	inEachSetup(t, always, func(t *testing.T, s setup) {
		begun, failed := make(chan struct{}), make(chan error, 1)
		a := s.start(t, func(_ http.ResponseWriter, r *http.Request) {
			_, _ = r.Body.Read(make([]byte, 1))
			close(begun)
			_, err := io.Copy(io.Discard, r.Body)
			_ = r.Body.Close()
			failed <- err
		})
		upload, sender := io.Pipe()
		defer sender.Close()
		result := inBackground(func() error { return a.post(upload) })
		fmt.Fprint(sender, "the beginning")
		awaitValue(t, "the upload", begun)
		a.abort()
		if awaitValue(t, "the handler's read to fail", failed) == nil {
			t.Error("the handler takes the upload for a complete one")
		}
		sender.Close() // Go's client reports nothing while it waits for the body
		if awaitValue(t, "the end of the request", result) == nil {
			t.Error("the request has succeeded")
		}
	})
}

func TestAbortClosesAHijackedConnectionAfterItsHandlerHasReturned(t *testing.T) {
	inEachSetup(t, withHTTP1, func(t *testing.T, s setup) {
		a := s.start(t, func(w http.ResponseWriter, r *http.Request) {
			conn, _ := switchProtocols(w)
			context.AfterFunc(r.Context(), func() {
				defer conn.Close()
				_, _ = io.Copy(conn, conn)
			})
		})
		conn := a.upgrade()
		fmt.Fprintln(conn, "hello")
		if line, err := bufio.NewReader(conn).ReadString('\n'); line != "hello\n" || len(a.ended) != 0 {
			t.Fatalf("the echo is %q, %v, and %d requests have ended", line, err, len(a.ended))
		}
		a.abort()
		_ = breaksOff(t, conn)
		awaitValue(t, "the request to be forgotten", a.ended)
	})
}

func TestAbortDuringAHijackClosesTheConnection(t *testing.T) {
	inEachSetup(t, withHTTP1, func(t *testing.T, s setup) {
		hijacking, aborting := make(chan struct{}), make(chan context.Context, 1)
		s.wrap = func(w http.ResponseWriter) http.ResponseWriter {
			return hijackHook{w, func() { close(hijacking); <-(<-aborting).Done() }}
		}
		a := s.start(t, func(w http.ResponseWriter, r *http.Request) {
			aborting <- r.Context()
			_, _, _ = http.NewResponseController(w).Hijack()
			<-t.Context().Done()
		})
		result := inBackground(func() error { return a.post(nil) })
		awaitValue(t, "the hijack", hijacking)
		a.abort()
		if awaitValue(t, "the end of the request", result) == nil {
			t.Error("the request has succeeded")
		}
	})
}

// hijackHook assumes that the ResponseWriter below can be hijacked, as Gin's does.
type hijackHook struct {
	http.ResponseWriter
	before func()
}

func (h hijackHook) Unwrap() http.ResponseWriter { return h.ResponseWriter }

func (h hijackHook) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	h.before()
	return h.ResponseWriter.(http.Hijacker).Hijack()
}

func TestAbortDoesNotHijackAnHTTP2Stream(t *testing.T) {
	inEachSetup(t, func(s setup) bool { return s.http2 }, func(t *testing.T, s setup) {
		s.wrap = func(w http.ResponseWriter) http.ResponseWriter { return hijackHook{w, func() {}} }
		a := s.start(t, sleeper(t))
		response := a.get()
		a.abort()
		_ = breaksOff(t, response.Body)
	})
}

func TestAbortAsTheHandlerReturnsDoesNotHarmTheNextRequest(t *testing.T) {
	inEachSetup(t, always, func(t *testing.T, s setup) {
		var a *abortable
		var delay atomic.Int64
		aborted := make(chan struct{}, 1)
		a = s.start(t, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, "complete")
			writer, running := <-a.opened, make(chan struct{})
			go func() {
				close(running)
				for start := time.Now(); time.Since(start) < time.Duration(delay.Load()); {
				}
				writer.abort(accessRevoked)
				aborted <- struct{}{}
			}()
			<-running
		})
		for i := range 50 {
			delay.Store(int64(i * i * 100))
			_ = a.post(nil) // either side may win
			a.other()
			awaitValue(t, "the abort", aborted)
		}
	})
}

func TestAbortAfterTheHandlerHasReturnedLeavesTheConnectionAlone(t *testing.T) {
	inEachSetup(t, always, func(t *testing.T, s setup) {
		a := s.start(t, func(http.ResponseWriter, *http.Request) {})
		if err := a.post(nil); err != nil {
			t.Fatal(err)
		}
		a.abort()
		if !a.other() {
			t.Error("the next request needs a new connection")
		}
	})
}

// opaque is the ResponseWriter of middleware that has no Unwrap.
type opaque struct{ http.ResponseWriter }

func (o opaque) Flush() { o.ResponseWriter.(http.Flusher).Flush() }

func hide(w http.ResponseWriter) http.ResponseWriter { return opaque{w} }

func TestAbortBehindAWrapperWithoutUnwrapEndsASleepingHandlersResponseWithConnContext(t *testing.T) {
	inEachSetup(t, func(s setup) bool { return s.connContext && !s.http2 }, func(t *testing.T, s setup) {
		s.wrap = hide
		a := s.start(t, sleeper(t))
		response := a.get()
		a.abort()
		_ = breaksOff(t, response.Body)
	})
}

func TestAbortBehindAWrapperWithoutUnwrapStopsALargeWrite(t *testing.T) {
	large := make([]byte, 64<<20)
	inEachSetup(t, always, func(t *testing.T, s setup) {
		s.wrap = hide
		a := s.start(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(large) })
		response := a.get()
		w := awaitValue(t, "the request", a.opened)
		go w.abort(accessRevoked)
		awaitValue(t, "the end of the context, while the write is blocked", w.ctx.Done())
		if n, err := io.Copy(io.Discard, response.Body); err == nil || n > int64(len(large)/2) {
			t.Errorf("the response ends with %v after %d bytes", err, n)
		}
	})
}

func TestAbortBehindAWrapperWithoutUnwrapStopsAnUpload(t *testing.T) {
	inEachSetup(t, always, func(t *testing.T, s setup) {
		s.wrap = hide
		a := s.start(t, func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) })
		result := inBackground(func() error { return a.post(endless{}) })
		a.abort()
		if awaitValue(t, "the end of the request", result) == nil {
			t.Error("the request has succeeded")
		}
	})
}

type endless struct{}

func (endless) Read(p []byte) (int, error) { return len(p), nil }

func TestALargeWriteArrivesWhole(t *testing.T) {
	t.Parallel()
	for _, size := range []int{0, maxWrite - 1, maxWrite, maxWrite + 1, 2 * maxWrite} {
		body, recorder := strings.Repeat("abcdefg", size)[:size], httptest.NewRecorder()
		w := &abortableWriter{ResponseWriter: recorder}
		if n, err := w.Write([]byte(body)); n != size || err != nil || recorder.Body.String() != body {
			t.Errorf("a write of %d bytes returns %d, %v, and sends %d", size, n, err, recorder.Body.Len())
		}
	}
}

func TestAPanicReachesTheServerAndEndsTheRequest(t *testing.T) {
	inEachSetup(t, always, func(t *testing.T, s setup) {
		a := s.start(t, func(w http.ResponseWriter, r *http.Request) {
			if r.ContentLength > 0 {
				_, _, _ = http.NewResponseController(w).Hijack()
			}
			panic("a bug in the handler")
		})
		for _, body := range []string{"", "hijack first"} {
			if awaitValue(t, "the end of the request", inBackground(func() error { return a.post(strings.NewReader(body)) })) == nil {
				t.Error("the request has succeeded")
			}
			awaitValue(t, "the request to be forgotten", a.ended)
			a.abort()
			for deadline := time.Now().Add(abortPatience); ; time.Sleep(time.Millisecond) {
				if line, _ := a.logged.Swap("").(string); strings.Contains(line, "a bug in the handler") {
					break
				} else if time.Now().After(deadline) {
					t.Fatal("the server has not logged the panic")
				}
			}
		}
	})
}

func TestAReverseProxyPassesOnAHalfClose(t *testing.T) {
	inEachSetup(t, withHTTP1, func(t *testing.T, s setup) {
		received := make(chan string, 1)
		upstream := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			conn, _ := switchProtocols(w)
			defer conn.Close()
			_ = conn.(*net.TCPConn).CloseWrite()
			line, _ := bufio.NewReader(conn).ReadString('\n')
			received <- line
			_, _ = io.Copy(io.Discard, conn)
		}))
		t.Cleanup(upstream.Close)
		target, _ := url.Parse(upstream.URL)
		a := s.start(t, httputil.NewSingleHostReverseProxy(target).ServeHTTP)
		conn := a.upgrade()
		if _, err := io.ReadAll(conn); err != nil {
			t.Fatal(err)
		}
		fmt.Fprintln(conn, "still sending")
		if line := awaitValue(t, "the line", received); line != "still sending\n" {
			t.Errorf("after its half-close, the upstream receives %q", line)
		}
		a.abort()
		awaitValue(t, "the request to be forgotten", a.ended)
	})
}
