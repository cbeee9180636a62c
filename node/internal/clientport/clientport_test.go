package clientport

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime/debug"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"jeton/internal/overload"
	"jeton/internal/system/sockets"
)

// limitedServer allows few requests. It never finishes the answer to /endless.
func limitedServer(t *testing.T, places int) *httptest.Server {
	limits := &clientLimits{connections: sockets.NewLimiter(places), requests: sockets.NewLimiter(places)}
	s := httptest.NewUnstartedServer(limits.limit(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusOK)
		for r.URL.Path == "/endless" {
			if _, err := w.Write(make([]byte, 1<<20)); err != nil {
				return
			}
		}
	})))
	s.Listener = limitedListener{s.Listener, limits.connections, overload.New()}
	s.Config.ConnContext = connContext
	t.Cleanup(s.Close)
	return s
}

func TestAnAnswerThatItsClientDoesNotReadMakesRoom(t *testing.T) {
	for _, proto := range []string{"HTTP/1.1", "HTTP/2.0"} {
		t.Run(proto, func(t *testing.T) {
			s := limitedServer(t, 3)
			s.EnableHTTP2 = proto == "HTTP/2.0"
			s.StartTLS()
			var answers []*http.Response
			for range 4 {
				res, err := s.Client().Get(s.URL + "/endless")
				if err != nil {
					t.Fatal(err)
				}
				defer res.Body.Close()
				answers = append(answers, res)
			}
			if got := answers[0].Proto; got != proto {
				t.Fatalf("the client speaks %s", got)
			}
			if _, err := io.Copy(io.Discard, answers[0].Body); err == nil {
				t.Error("the first answer has ended as if it were whole")
			}
			if _, err := io.ReadFull(answers[3].Body, make([]byte, 10<<20)); err != nil {
				t.Error("the last answer:", err)
			}
		})
	}
}

func TestTheLongestIdleConnectionMakesRoom(t *testing.T) {
	s := limitedServer(t, 2)
	s.Start()
	var idle []net.Conn
	for range 2 {
		conn, err := net.Dial("tcp", s.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		idle = append(idle, conn)
	}
	res, err := s.Client().Get(s.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	_ = idle[0].SetReadDeadline(time.Now().Add(time.Minute))
	if _, err := idle[0].Read(make([]byte, 1)); err != io.EOF {
		t.Error("the first connection was not closed:", err)
	}
}

func TestANodeWithATinyMemoryLimitServesClients(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(0)) // GOMEMLIMIT=0 is allowed
	newClientLimits().connections.Enter("", func() {}).Leave()
}

// pipes is a listener for in-memory connections.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	if conn, ok := <-p; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (p pipes) Close() error   { return nil }
func (p pipes) Addr() net.Addr { return &net.TCPAddr{} }

func TestALongAnswerIsNotAbortedWhileItsClientReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := limitedServer(t, 1)
		near, far := net.Pipe()
		listener := make(pipes, 1)
		listener <- near
		s.Config.WriteTimeout = time.Minute
		go func() { _ = s.Config.Serve(limitedListener{listener, sockets.NewLimiter(1), overload.New()}) }()
		defer func() {
			close(listener)
			_ = s.Config.Close()
		}()
		_, _ = io.WriteString(far, "GET /endless HTTP/1.1\r\nHost: x\r\n\r\n")
		for range 100 {
			time.Sleep(answerTime / 3)
			if _, err := io.ReadFull(far, make([]byte, answerPart)); err != nil {
				t.Fatal("a slow client:", err)
			}
		}
		time.Sleep(answerTime + time.Second)
		if _, err := io.Copy(io.Discard, far); err != nil {
			t.Error(err) // else the answer has ended
		}
	})
}

// A stopping node announces with its next answer that a keep-alive connection closes, and never
// closes it under a request.
func TestAStoppingNodeAnnouncesThatConnectionsClose(t *testing.T) {
	var d drain
	server := httptest.NewUnstartedServer(d.last(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "answer")
	})))
	server.Config.ConnState = d.track
	server.Start()
	defer server.Close()
	ask := func() (last bool) {
		t.Helper()
		res, err := server.Client().Post(server.URL, "", nil) // which is not sent again by itself
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		if body, err := io.ReadAll(res.Body); err != nil || string(body) != "answer" {
			t.Errorf("answered %q, %v", body, err)
		}
		return res.Close
	}
	if ask() {
		t.Error("the connection is not kept alive while the node runs")
	}
	d.stopping.Store(true)
	waited := make(chan struct{})
	go func() {
		d.wait(t.Context())
		close(waited)
	}()
	if !ask() {
		t.Error("the answer does not say that it was the connection's last one")
	}
	<-waited
}

// Two files are replaced one after the other; in between they do not match.
func TestFilesThatMismatchForAMomentAreNotReported(t *testing.T) {
	var log bytes.Buffer
	var wrong error
	f := &tlsFiles{load: func() error { return wrong }, grace: time.Hour, log: slog.New(slog.NewTextHandler(&log, nil))}
	defer f.close()
	wrong = errors.New("private key does not match public key")
	f.changed()
	if bad, failures := f.health(); bad || failures != 0 {
		t.Error("it is reported at once")
	}
	wrong = nil
	f.changed()
	f.report() // the timer had fired already
	if bad, failures := f.health(); bad || failures != 0 || log.Len() > 0 {
		t.Errorf("it is reported although it was fixed: %s", &log)
	}
}

func TestInvalidFilesAreReportedOnceUntilTheyAreFixed(t *testing.T) {
	var log bytes.Buffer
	wrong := errors.New("rubbish")
	f := &tlsFiles{what: "the pair", load: func() error { return wrong }, grace: time.Hour, log: slog.New(slog.NewTextHandler(&log, nil))}
	defer f.close()
	for range 3 {
		f.changed()
	}
	f.report()
	f.changed() // the same again
	if bad, failures := f.health(); !bad || failures != 1 || strings.Count(log.String(), "level=ERROR") != 1 {
		t.Errorf("bad %v, %d failures, log:\n%s", bad, failures, &log)
	}
	wrong = errors.New("other rubbish")
	f.changed()
	f.report()
	if bad, failures := f.health(); !bad || failures != 2 {
		t.Errorf("another error: bad %v, %d failures", bad, failures)
	}
	wrong = nil
	f.changed()
	if bad, failures := f.health(); bad || failures != 2 || strings.Count(log.String(), "level=INFO") != 1 {
		t.Errorf("fixed: bad %v, %d failures, log:\n%s", bad, failures, &log)
	}
}
