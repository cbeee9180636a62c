package guards

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/h2c" //nolint:staticcheck // net/http has no upgrade to h2c
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/reflection"
	"google.golang.org/grpc/reflection/grpc_reflection_v1"
	"google.golang.org/grpc/status"

	"jeton/internal/testing/testkit"
)

// stream is an open request that is idle until prompt makes the service send one message.
type stream struct {
	prompt, receive func() error
}

func (s stream) works(t *testing.T, when string) {
	t.Helper()
	if err := s.prompt(); err != nil {
		t.Fatalf("%s: %v", when, err)
	}
	if err := s.next(t); err != nil {
		t.Fatalf("%s: %v", when, err)
	}
}

func (s stream) next(t *testing.T) error {
	t.Helper()
	result := make(chan error, 1)
	go func() { result <- s.receive() }()
	return await(t, "a message or the end of the stream", result)
}

// revokeOneOfTwo opens a stream for each of two callers and revokes the first, which it returns.
func (s *site) revokeOneOfTwo(prefix string, open func(account) stream) account {
	t := s.t
	t.Helper()
	revoked, kept := s.account(prefix+"revoked"), s.account(prefix+"kept")
	ofRevoked, ofKept := open(revoked), open(kept)
	ofRevoked.works(t, "before the revocation")
	ofKept.works(t, "before the revocation")
	s.revoke(revoked)
	if err := ofRevoked.next(t); err == nil || errors.Is(err, io.EOF) {
		t.Errorf("the revoked caller's stream does not break off: %v", err)
	}
	ofKept.works(t, "the other caller's stream, after the revocation")
	return revoked
}

func TestARevocationEndsAGRPCStreamButNotItsConnection(t *testing.T) {
	behindEachGuard(t, func(t *testing.T, s *site) {
		server := grpc.NewServer()
		grpc_health_v1.RegisterHealthServer(server, health.NewServer())
		reflection.Register(server)
		s.serve("", server)

		security := insecure.NewCredentials()
		if s.tls {
			security = credentials.NewClientTLSFromCert(s.roots, "")
		}
		var connections atomic.Int32
		conn := must(grpc.NewClient("passthrough:///"+s.address, grpc.WithTransportCredentials(security),
			grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
				connections.Add(1)
				return new(net.Dialer).DialContext(ctx, "tcp", address)
			})))
		defer conn.Close()
		as := func(a account) context.Context {
			return metadata.AppendToOutgoingContext(t.Context(), "authorization", "Bearer "+a.token)
		}
		check := func(a account) error {
			ctx, cancel := context.WithTimeout(as(a), patience)
			defer cancel()
			_, err := grpc_health_v1.NewHealthClient(conn).Check(ctx, &grpc_health_v1.HealthCheckRequest{})
			return err
		}

		revoked := s.revokeOneOfTwo("", func(a account) stream {
			if err := check(a); err != nil {
				t.Fatalf("a unary call fails: %v", err)
			}
			both := must(grpc_reflection_v1.NewServerReflectionClient(conn).ServerReflectionInfo(as(a)))
			list := &grpc_reflection_v1.ServerReflectionRequest{MessageRequest: &grpc_reflection_v1.ServerReflectionRequest_ListServices{}}
			return stream{
				prompt:  func() error { return both.Send(list) },
				receive: func() error { _, err := both.Recv(); return err },
			}
		})
		if err := check(revoked); status.Code(err) != codes.Unauthenticated {
			t.Errorf("the revoked caller's unary call gets %v", err)
		}
		if n := connections.Load(); n != 1 {
			t.Errorf("the callers have used %d connections", n)
		}
	})
}

func TestARevocationEndsAWebSocket(t *testing.T) {
	behindEachGuard(t, func(t *testing.T, s *site) {
		s.serve("", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			conn := must(websocket.Accept(w, r, nil))
			go func() { // outlives the handler and its context
				echo := websocket.NetConn(context.Background(), conn, websocket.MessageText)
				defer func() { _ = conn.CloseNow() }()
				_, _ = io.Copy(echo, echo)
			}()
		}))
		web := &http.Client{Transport: s.transport(false)}
		s.revokeOneOfTwo("", func(a account) stream {
			conn, _, err := websocket.Dial(testkit.Within(t, patience), s.url, &websocket.DialOptions{HTTPClient: web, HTTPHeader: a.header()})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = conn.CloseNow() })
			return stream{
				prompt:  func() error { return conn.Write(t.Context(), websocket.MessageText, []byte("hello")) },
				receive: func() error { _, _, err := conn.Read(t.Context()); return err },
			}
		})
	})
}

// get returns the body of a response with the status 200, and adds its connection to used.
func (s *site) get(transport *http.Transport, a account, used map[net.Conn]bool) io.Reader {
	s.t.Helper()
	trace := &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) { used[c.Conn] = true }}
	r := must(http.NewRequestWithContext(httptrace.WithClientTrace(s.t.Context(), trace), http.MethodGet, s.url, nil))
	r.Header = a.header()
	response, err := transport.RoundTrip(r)
	if err != nil || response.StatusCode != http.StatusOK {
		s.t.Fatalf("the request gets %v, %v", response, err)
	}
	s.t.Cleanup(func() { response.Body.Close() })
	return response.Body
}

var versions = map[string]bool{"http1-": false, "http2-": true}

func TestARevocationEndsServerSentEvents(t *testing.T) {
	behindEachGuard(t, func(t *testing.T, s *site) {
		subscribers := make(chan chan string, 1)
		s.serve("", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			events := make(chan string, 1)
			subscribers <- events
			w.Header().Set("Content-Type", "text/event-stream")
			for { // ignores the request's context
				w.(http.Flusher).Flush()
				select {
				case event := <-events:
					fmt.Fprintf(w, "data: %s\n\n", event)
				case <-t.Context().Done():
					return
				}
			}
		}))
		for prefix, http2 := range versions {
			transport, used := s.transport(http2), map[net.Conn]bool{}
			s.revokeOneOfTwo(prefix, func(a account) stream {
				body, events := s.get(transport, a, used), <-subscribers
				return stream{
					prompt:  func() error { events <- "hello"; return nil },
					receive: func() error { _, err := io.ReadFull(body, make([]byte, len("data: hello\n\n"))); return err },
				}
			})
			if http2 && len(used) != 1 {
				t.Errorf("the callers have used %d connections", len(used))
			}
		}
	})
}

func TestARevocationEndsASlowDownloadWithoutSendingWhatIsBuffered(t *testing.T) {
	const clientBuffer, size = 64 << 10, 1 << 40
	behindEachGuard(t, func(t *testing.T, s *site) {
		ended := make(chan string, 4)
		s.serve("", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Length", fmt.Sprint(size))
			_, _ = io.CopyN(w, endless{}, size)
			ended <- r.Header.Get("Remote-User")
		}))
		for prefix, http2 := range versions {
			transport, used := s.transport(http2), map[net.Conn]bool{}
			transport.HTTP2 = &http.HTTP2Config{MaxReceiveBufferPerStream: clientBuffer}
			transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
				conn, err := new(net.Dialer).DialContext(ctx, network, address)
				if err == nil {
					err = conn.(*net.TCPConn).SetReadBuffer(clientBuffer)
				}
				return conn, err
			}
			revoked, kept := s.account(prefix+"revoked"), s.account(prefix+"kept")
			ofRevoked, ofKept := s.get(transport, revoked, used), s.get(transport, kept, used)
			must(io.CopyN(io.Discard, ofRevoked, 1<<20))

			s.revoke(revoked)
			if caller := await(t, "the end of a download", ended); caller != revoked.name {
				t.Fatalf("the download of %s has ended", caller)
			}
			if n, err := io.CopyN(io.Discard, slow{ofRevoked}, 12*clientBuffer); err == nil || errors.Is(err, io.EOF) {
				t.Errorf("%srevoked receives %d more bytes, and then %v", prefix, n, err)
			}
			if _, err := io.CopyN(io.Discard, ofKept, 16<<20); err != nil {
				t.Errorf("the other caller's download ends with %v", err)
			}
			if http2 && len(used) != 1 {
				t.Errorf("the callers have used %d connections", len(used))
			}
		}
	})
}

// slow reads at most 1.6 MB a second.
type slow struct{ io.Reader }

func (s slow) Read(p []byte) (int, error) {
	time.Sleep(5 * time.Millisecond)
	return s.Reader.Read(p)
}

type endless struct{}

func (endless) Read(p []byte) (int, error) { return len(p), nil }

func TestAnUpgradeToH2CCarriesNoUncheckedRequest(t *testing.T) {
	behindEachGuard(t, func(t *testing.T, s *site) {
		if !s.process {
			t.Skip("a handler behind the middleware decides about its own upgrades")
		}
		// Every proxy removes HTTP2-Settings, so this service upgrades without it.
		strict := h2c.NewHandler(http.NotFoundHandler(), new(http2.Server)) //nolint:staticcheck // see the import
		service := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.Header.Set("Connection", "Upgrade, HTTP2-Settings")
			r.Header.Set("HTTP2-Settings", "AAMAAABk")
			strict.ServeHTTP(w, r)
		})
		s.serve("", service)
		caller := s.account("caller")
		upgrade := func(conn net.Conn, protocols string) (status int, next func(request string) int) {
			t.Cleanup(func() { conn.Close() })
			responses := bufio.NewReader(conn)
			next = func(request string) int {
				fmt.Fprint(conn, request)
				response := must(http.ReadResponse(responses, nil))
				must(io.Copy(io.Discard, response.Body))
				return response.StatusCode
			}
			return next("GET / HTTP/1.1\r\nHost: service\r\nAuthorization: Bearer " + caller.token + "\r\n" +
				"Connection: Upgrade, HTTP2-Settings\r\nUpgrade: " + protocols + "\r\nHTTP2-Settings: AAMAAABk\r\n\r\n"), next
		}
		direct := must(net.Dial("tcp", strings.TrimPrefix(s.startUpstream(service), "http://")))
		if status, _ := upgrade(direct, "h2c"); status != http.StatusSwitchingProtocols {
			t.Fatalf("without a guard, the upgrade gets status %d", status)
		}

		for _, protocols := range []string{"h2c", "websocket, h2c", "websocket\r\nUpgrade: h2c"} {
			conn := must(net.Dial("tcp", s.address))
			if s.tls {
				conn = tls.Client(conn, &tls.Config{RootCAs: s.roots, ServerName: "127.0.0.1"})
			}
			status, next := upgrade(conn, protocols)
			if status != http.StatusNotFound {
				t.Fatalf("the upgrade to %q gets status %d, not the service's ordinary response", protocols, status)
			}
			if status := next("GET / HTTP/1.1\r\nHost: service\r\n\r\n"); status != http.StatusUnauthorized {
				t.Errorf("after the upgrade to %q, a request without a credential gets status %d", protocols, status)
			}
		}
	})
}
