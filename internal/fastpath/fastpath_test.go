package fastpath

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const (
	check                     = "GET /check HTTP/1.1\r\nHost: a\r\n\r\n"
	other                     = "GET /other HTTP/1.1\r\nHost: a\r\n\r\n"
	writeTimeout, idleTimeout = time.Minute, time.Hour
)

// describe responds with what the server has understood.
func describe(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	_, fast := w.(*response)
	w.Header().Set("By", fmt.Sprintf("fast path %t, TLS %t", fast, r.TLS != nil))
	w.Header().Set("Seen", fmt.Sprintf("%s %q %q %q from %s", r.Method, r.URL, r.Header, body, r.RemoteAddr))
	if r.URL.Query().Has("unavailable") {
		w.Header().Set("Connection", "close")
		w.WriteHeader(http.StatusServiceUnavailable)
	}
}

func plainServer() *http.Server {
	return &http.Server{Handler: http.HandlerFunc(describe), IdleTimeout: idleTimeout, ReadTimeout: time.Second, WriteTimeout: writeTimeout}
}

func fastServer() *http.Server {
	s := plainServer()
	Install(s, func(r *http.Request) bool { return r.URL.Path == "/check" })
	return s
}

// connect opens a connection to the server, and sends each part once the one before it was read.
func connect(s *http.Server, parts ...string) net.Conn {
	client, server := net.Pipe()
	_ = s.Serve(&listener{conn: server})
	go func() {
		for _, part := range parts {
			if part != "" {
				_, _ = io.WriteString(client, part)
			}
		}
	}()
	return client
}

// responses reads until the server closes the connection.
func responses(conn net.Conn) (all []string) {
	defer conn.Close()
	for in := bufio.NewReader(conn); ; {
		res, err := http.ReadResponse(in, nil)
		if err != nil {
			return all
		}
		body, _ := io.ReadAll(res.Body)
		all = append(all, fmt.Sprintf("%s %s, close %t, %s: %s", res.Proto, res.Status, res.Close, res.Header.Get("Seen"), body))
	}
}

func TestOneConnectionChangesBetweenTheFastPathAndTheHandler(t *testing.T) {
	s := httptest.NewTLSServer(nil) // for its certificate and its client
	defer s.Close()
	for _, secure := range []bool{false, true} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		server, url := fastServer(), "http://"+l.Addr().String()
		if secure {
			l, url = tls.NewListener(l, s.TLS), "https://"+l.Addr().String()
		}
		go func() { _ = server.Serve(l) }()
		defer server.Close()
		var dials atomic.Int32
		s.Client().Transport.(*http.Transport).DialContext = func(_ context.Context, network, address string) (net.Conn, error) {
			dials.Add(1)
			return net.Dial(network, address)
		}
		for i, path := range slices.Repeat(append(slices.Repeat([]string{"/check"}, 2*minRun-1), "/other"), 3) {
			res, err := s.Client().Get(url + path)
			if err != nil {
				t.Fatal(err)
			}
			res.Body.Close()
			want := fmt.Sprintf("fast path %t, TLS %t", path == "/check" && i%(2*minRun) >= minRun-1, secure)
			if got := res.Header.Get("By"); got != want {
				t.Errorf("request %d, %s: %s, want %s", i, path, got, want)
			}
		}
		if dials.Load() != 1 {
			t.Errorf("%d connections, want one", dials.Load())
		}
	}
}

func TestAConnectionWithMixedRequestsIsNotHijacked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, hijacks := fastServer(), 0
		s.ConnState = func(_ net.Conn, state http.ConnState) {
			if state == http.StateHijacked {
				hijacks++
			}
		}
		if got := responses(connect(s, strings.Repeat(check+other, minRun))); len(got) != 2*minRun || hijacks != 0 {
			t.Errorf("%d responses with %d hijacks, want %d with none", len(got), hijacks, 2*minRun)
		}
	})
}

// Whatever a client sends, in whatever pieces, it gets the responses of a server without the fast
// path. So no request can be smuggled in another.
func FuzzTheFastPathChangesNoResponse(f *testing.F) {
	with := func(header string) string { return strings.Replace(check, "Host: a", "Host: a\r\n"+header, 1) }
	for _, text := range []string{
		check, other, "\r\n", strings.Repeat(strings.Repeat(check, minRun)+other, 50),
		with(fmt.Sprint("Content-Length: ", len(other))) + other,
		with(fmt.Sprint("Content-Length : ", len(other))) + other,
		with("Transfer-Encoding: chunked") + "1\r\na\r\n0\r\n\r\n",
		with("Content-Length: 0"), with("Connection: close"), with("Connection: a close"), with("Connection: Keep-Alive"),
		with("Expect: nothing"), with("Host: b"), with("A: \x00"), with("A: b\r\n c"), with("A: " + strings.Repeat("b", maxRequest)),
		"GET /check HTTP/1.0\r\nHost: a\r\nConnection: keep-alive\r\n\r\n",
		"GET /check HTTP/1.1\r\n\r\n",
		"GET /check HTTP/1.1\nHost: a\n\n",
		"GET /check HTTP/1.1\r\nHost: a b\r\n\r\n",
		"GET http://a/check HTTP/1.1\r\n\r\n",
		"GET /check?unavailable HTTP/1.1\r\nHost: a\r\n\r\n",
		"POST /check HTTP/1.1\r\nHost: a\r\n\r\n",
	} {
		for _, cut := range []int{0, 1, len(text) - 2, len(text) - 1} {
			f.Add(text[:cut], text[cut:])
		}
	}
	f.Fuzz(func(t *testing.T, first, second string) {
		if strings.Contains(first+second, "HEAD") {
			t.Skip("responses would read the next response as the body")
		}
		synctest.Test(t, func(t *testing.T) {
			parts := []string{strings.Repeat(check, minRun), first, second, check}
			got, want := responses(connect(fastServer(), parts...)), responses(connect(plainServer(), parts...))
			if !slices.Equal(got, want) {
				t.Errorf("got  %q\nwant %q", got, want)
			}
			time.Sleep(time.Second) // a server lingers after some errors
		})
	})
}

func TestAConnectionOnTheFastPathDoesNotStayForEver(t *testing.T) {
	run := strings.Repeat(check, minRun)
	for name, c := range map[string]struct {
		client func(*http.Server)
		want   time.Duration
	}{
		"idle":           {func(s *http.Server) { responses(connect(s, run)) }, idleTimeout},
		"half a request": {func(s *http.Server) { responses(connect(s, run, other[:20])) }, time.Second},
		"unread response": {func(s *http.Server) {
			in := bufio.NewReader(connect(s, run))
			for range minRun - 1 {
				_, _ = http.ReadResponse(in, nil)
			}
		}, writeTimeout},
		"shutdown": {func(s *http.Server) {
			go responses(connect(s, run))
			synctest.Wait()
			_ = s.Shutdown(context.Background())
		}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, began, closed := fastServer(), time.Now(), make(chan time.Duration, 1)
			s.ConnState = func(_ net.Conn, state http.ConnState) {
				if state == http.StateClosed {
					closed <- time.Since(began)
				}
			}
			c.client(s)
			if after := <-closed; after != c.want {
				t.Errorf("%s: closed after %s, want %s", name, after, c.want)
			}
		})
	}
}
