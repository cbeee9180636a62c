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
	prepared                  = "GET /prepared HTTP/1.1\r\nHost: a\r\n\r\n"
	other                     = "GET /other HTTP/1.1\r\nHost: a\r\n\r\n"
	writeTimeout, idleTimeout = time.Minute, time.Hour
)

// describe answers with what the server has understood.
func describe(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	w.Header().Set("By", fmt.Sprint("handler, TLS ", r.TLS != nil))
	fmt.Fprintf(w, "%s %s%s", r.Method, r.URL.Path, body)
}

func prepare(_ context.Context, b []byte, r *http.Request) []byte {
	if r.URL.Path != "/prepared" {
		return nil
	}
	return append(b, "HTTP/1.1 200 OK\r\nBy: fast path\r\nContent-Length: 13\r\n\r\nGET /prepared"...)
}

func plainServer() *http.Server {
	return &http.Server{Handler: http.HandlerFunc(describe), IdleTimeout: idleTimeout, ReadTimeout: time.Second}
}

func fastServer() *http.Server {
	s := plainServer()
	Install(s, writeTimeout, prepare)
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
		all = append(all, fmt.Sprintf("%s %s, close %t: %s", res.Proto, res.Status, res.Close, body))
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
		by := map[string]string{"/prepared": "fast path", "/other": fmt.Sprint("handler, TLS ", secure)}
		for _, path := range slices.Repeat(append(slices.Repeat([]string{"/prepared"}, minStay), "/other"), 3) {
			res, err := s.Client().Get(url + path)
			if err != nil {
				t.Fatal(err)
			}
			if body, _ := io.ReadAll(res.Body); string(body) != "GET "+path || res.Header.Get("By") != by[path] {
				t.Errorf("%s: %q by %q, want it by %q", path, body, res.Header.Get("By"), by[path])
			}
		}
		if dials.Load() != 1 {
			t.Errorf("%d connections, want one", dials.Load())
		}
	}
}

func TestAConnectionWithMixedRequestsIsSeldomHijacked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, hijacks := fastServer(), 0
		s.ConnState = func(_ net.Conn, state http.ConnState) {
			if state == http.StateHijacked {
				hijacks++
			}
		}
		if got := responses(connect(s, strings.Repeat(prepared+other, backOff))); len(got) != 2*backOff || hijacks != 2 {
			t.Errorf("%d responses with %d hijacks, want %d with 2", len(got), hijacks, 2*backOff)
		}
	})
}

// Whatever a client sends, in whatever pieces, it gets the responses of a server without the fast
// path. So no request can be smuggled in another.
func FuzzTheFastPathChangesNoResponse(f *testing.F) {
	with := func(header string) string { return strings.Replace(prepared, "Host: a", "Host: a\r\n"+header, 1) }
	for _, text := range []string{
		prepared, other, "\r\n", strings.Repeat(strings.Repeat(prepared, minStay)+other, 50),
		with(fmt.Sprint("Content-Length: ", len(other))) + other,
		with(fmt.Sprint("Content-Length : ", len(other))) + other,
		with("Transfer-Encoding: chunked") + "1\r\na\r\n0\r\n\r\n",
		with("Content-Length: 0"), with("Connection: close"), with("Connection: a close"), with("Connection: Keep-Alive"),
		with("Expect: nothing"), with("Host: b"), with("A: \x00"), with("A: b\r\n c"), with("A: " + strings.Repeat("b", maxRequest)),
		"GET /prepared HTTP/1.0\r\nHost: a\r\nConnection: keep-alive\r\n\r\n",
		"GET /prepared HTTP/1.1\r\n\r\n",
		"GET /prepared HTTP/1.1\nHost: a\n\n",
		"GET /prepared HTTP/1.1\r\nHost: a b\r\n\r\n",
		"GET http://a/prepared HTTP/1.1\r\n\r\n",
		"POST /prepared HTTP/1.1\r\nHost: a\r\n\r\n",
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
			parts := []string{strings.Repeat(prepared, minStay), first, second, prepared}
			got, want := responses(connect(fastServer(), parts...)), responses(connect(plainServer(), parts...))
			if !slices.Equal(got, want) {
				t.Errorf("got  %q\nwant %q", got, want)
			}
			time.Sleep(time.Second) // a server lingers after some errors
		})
	})
}

func TestAConnectionOnTheFastPathDoesNotStayForEver(t *testing.T) {
	for name, c := range map[string]struct {
		client func(*http.Server)
		want   time.Duration
	}{
		"idle":            {func(s *http.Server) { responses(connect(s, prepared)) }, idleTimeout},
		"half a request":  {func(s *http.Server) { responses(connect(s, prepared, other[:20])) }, time.Second},
		"unread response": {func(s *http.Server) { connect(s, prepared) }, writeTimeout},
		"shutdown": {func(s *http.Server) {
			go responses(connect(s, prepared))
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
