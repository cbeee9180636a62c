package forward

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"jeton/internal/testing/testkit"
)

// vanish makes the kernel drop all packets of the service's present connections, as if their machine had lost
// power and a different one had taken its place.
func (s *service) vanish(t *testing.T) {
	s.each(func(c *serviceConn) {
		raw, err := c.Conn.(*net.TCPConn).SyscallConn()
		if err == nil {
			_ = raw.Control(func(fd uintptr) {
				// The service would otherwise keep retransmitting, which is a sign of life.
				testkit.Eventually(t, "the response to be acknowledged", func() bool {
					info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
					return err == nil && info.Unacked == 0
				})
				dropAll := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
				err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, dropAll)
			})
		}
		if err != nil {
			t.Fatal(err)
		}
	})
}

// These stories need the kernel's TCP, and so the real clock. They only wait, and therefore all run at once.
// Their limit is above the promised 30 seconds, for a busy machine; Linux alone would take 15 minutes.
func TestAVanishedServiceIsNoticed(t *testing.T) {
	testkit.Long(t)
	testkit.OnlyIn(t, testkit.Slow)
	t.Parallel()
	call := func(http2 bool, contentType string) func(*testing.T) {
		return func(t *testing.T) {
			s, ctx := newService(t, http2, quiet), testkit.Within(t, testkit.Patience)
			if err := s.call(ctx, contentType); err != nil {
				t.Fatal(err)
			}
			s.vanish(t)
			t.Log(s.call(ctx, contentType))
			if err := s.call(ctx, contentType); err != nil {
				t.Errorf("the next call fails too: %v", err)
			}
		}
	}
	var stories sync.WaitGroup
	for name, story := range map[string]func(*testing.T){
		"by a request over HTTP/1": call(false, "text/plain"),
		"by a request over HTTP/2": call(true, "text/plain"),
		"by a gRPC call":           call(true, "application/grpc"),
		"by a quiet gRPC stream":   quietStream,
		"but a slow reader is not": slowReader,
	} {
		stories.Go(func() { t.Run(name, story) })
	}
	stories.Wait()
}

func quietStream(t *testing.T) {
	s, ctx := newService(t, true, quiet), testkit.Within(t, testkit.Patience)
	stream, err := s.post(ctx, "/stream", "application/grpc", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Body.Close()
	s.vanish(t)
	if _, err := io.ReadAll(stream.Body); err == nil || ctx.Err() != nil {
		t.Errorf("the stream ends with %v", err)
	}
}

// TCP_USER_TIMEOUT would end this upload.
func slowReader(t *testing.T) {
	s := newService(t, false, func(_ http.ResponseWriter, r *http.Request) {
		time.Sleep(28 * time.Second)
		_, _ = io.Copy(io.Discard, r.Body)
	})
	response, err := s.post(context.Background(), "/", "text/plain", bytes.NewReader(make([]byte, 32<<20)))
	if err != nil {
		t.Fatal(err)
	}
	_ = response.Body.Close()
}
