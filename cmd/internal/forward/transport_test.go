package forward

import (
	"context"
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

// A service remembers its connections, so that a test can disturb them.
type service struct {
	net.Listener
	url       string
	transport *Transport
	received  atomic.Int64 // bytes

	mu    sync.Mutex
	conns []*serviceConn
}

type serviceConn struct {
	net.Conn
	service *service
	deaf    atomic.Bool
}

// newService starts an https service, and makes a Transport for it.
func newService(t *testing.T, http2 bool, handler http.HandlerFunc) *service {
	server := testkit.Server(t, handler)
	s := &service{Listener: server.Listener}
	server.Listener, server.EnableHTTP2 = s, http2
	server.StartTLS()
	t.Cleanup(func() { s.each(func(c *serviceConn) { _ = c.Close() }) })
	cas, roots := new(CAs), x509.NewCertPool()
	roots.AddCert(server.Certificate())
	cas.roots.Store(roots)
	s.url, s.transport = server.URL, NewTransport(testkit.Machine(t), TransportOptions{IdleTimeout: time.Minute, CAs: cas})
	return s
}

func (s *service) Accept() (net.Conn, error) {
	c, err := s.Listener.Accept()
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.conns = append(s.conns, &serviceConn{Conn: c, service: s})
	return s.conns[len(s.conns)-1], nil
}

func (s *service) each(do func(*serviceConn)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.conns {
		do(c)
	}
}

func (c *serviceConn) Read(p []byte) (int, error) {
	for {
		n, err := c.Conn.Read(p)
		if err != nil || !c.deaf.Load() {
			c.service.received.Add(int64(n))
			return n, err
		}
	}
}

// quiet responds at once, and keeps a response to /stream open.
func quiet(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/stream" {
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	}
}

func (s *service) post(ctx context.Context, path, contentType string, body io.Reader) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.url+path, body)
	if err != nil {
		return nil, err
	}
	req.ProtoMajor = 2
	req.Header.Set("Content-Type", contentType)
	return s.transport.RoundTrip(req)
}

func (s *service) call(ctx context.Context, contentType string) error {
	response, err := s.post(ctx, "/", contentType, nil)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

// A TCP load balancer still acknowledges what it cannot deliver, so only a ping shows that the service is gone.
func TestAnHTTP2ConnectionThatLeadsNowhereIsReplaced(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newService(t, true, quiet)
		if err := s.call(t.Context(), "text/plain"); err != nil {
			t.Fatal(err)
		}
		s.each(func(c *serviceConn) { c.deaf.Store(true) })
		testkit.EventuallyWithin(t, 30*time.Second, "a call to pass", func() error {
			return s.call(testkit.Within(t, time.Second), "text/plain")
		})
	})
}

// By default, grpc-go closes a connection after three pings that come less than five minutes after the last.
func TestAQuietGRPCStreamGetsNoPings(t *testing.T) {
	if testkit.RealTime {
		t.Skip("the race detector is on, so the stream would really last an hour")
	}
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newService(t, true, quiet)
		stream, err := s.post(t.Context(), "/stream", "application/grpc", nil)
		if err != nil {
			t.Fatal(err)
		}
		defer stream.Body.Close()
		time.Sleep(time.Second)
		before := s.received.Load()
		time.Sleep(time.Hour)
		if n := s.received.Load() - before; n != 0 {
			t.Errorf("the service has received %d bytes", n)
		}
	})
}
