package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

const (
	mib = 1 << 20
	// uploadSize is more than fits into a guard's window.
	uploadSize = 5 * mib
)

// slowShop has a guard whose service reads no upload to /slow until proceed is closed.
type slowShop struct {
	*shop
	guard   guardCommand
	proceed chan struct{}
}

func newSlowShop(t *testing.T) slowShop {
	t.Helper()
	s := slowShop{shop: newShop(t), proceed: make(chan struct{})}
	service := testkit.Server(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "/slow") {
			orders(w, r)
			return
		}
		select {
		case <-s.proceed:
		case <-r.Context().Done():
		}
		received, _ := io.Copy(io.Discard, r.Body)
		fmt.Fprint(w, received)
	}))
	// With narrow windows behind the guard, whatever a client has sent is in the guard, or on its way there.
	service.Config.HTTP2 = &http.HTTP2Config{MaxReceiveBufferPerStream: 16 << 10, MaxReceiveBufferPerConnection: 3 * mib}
	service.Config.Protocols = new(http.Protocols)
	service.Config.Protocols.SetUnencryptedHTTP2(true)
	service.Start()
	s.guard = s.shop.guard("--upstream", service.URL)
	return s
}

// queuedConn is a connection whose writes never wait. net/http would hold a mutex meanwhile, and
// virtual time would stand still.
type queuedConn struct {
	net.Conn
	queue chan []byte
}

func (c queuedConn) Write(p []byte) (int, error) {
	c.queue <- bytes.Clone(p)
	return len(p), nil
}

// connect returns a transport with one connection to the guard, whose bytes it counts, and an open stream on it.
func (s slowShop) connect(path, token string, sent *atomic.Int64) (*http.Transport, stream) {
	conn := queuedConn{testkit.Dial(s.t, s.guard.address), make(chan []byte, 1<<16)}
	go func() {
		for {
			select {
			case p := <-conn.queue:
				n, _ := conn.Conn.Write(p)
				sent.Add(int64(n))
			case <-s.t.Context().Done():
				return
			}
		}
	}()
	transport := newTransport(s.t, 2)
	transport.DialContext = func(context.Context, string, string) (net.Conn, error) { return conn, nil }
	return transport, s.guard.echo(transport, path, token, "application/grpc")
}

var uploaded = make([]byte, uploadSize)

// upload starts a request of uploadSize, and returns where its result will be.
func (s slowShop) upload(transport *http.Transport, path, token string) <-chan error {
	request, _ := http.NewRequestWithContext(s.t.Context(), http.MethodPost, "http://"+s.guard.address+path, bytes.NewReader(uploaded))
	request.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/grpc"}}
	result := make(chan error, 1)
	go func() {
		response, err := transport.RoundTrip(request)
		if err == nil {
			defer response.Body.Close()
			if body, _ := bufio.NewReader(response.Body).ReadString('\n'); body != fmt.Sprint(uploadSize) {
				err = errors.New("the service has received " + body)
			}
		}
		result <- err
	}()
	return result
}

// floodOfUploads has strangers fill the windows of two connections, which would be 128 MiB. It returns once
// nothing moves.
func (s slowShop) floodOfUploads() (sent int64, results []<-chan error) {
	var total atomic.Int64
	for range 2 {
		transport, _ := s.connect("/public/echo", "none", &total)
		for range 16 {
			results = append(results, s.upload(transport, "/public/slow", "none"))
		}
	}
	time.Sleep(time.Second)
	return total.Load(), results
}

func TestStrangersCannotFillTheWindowsThatAGuardHasForCallers(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		s := newSlowShop(t)
		const limit, network = 64 * mib, 2 * 4 * mib
		sent, results := s.floodOfUploads()
		if sent > limit+network+4*mib {
			t.Errorf("strangers have sent %d MiB that the service has not read", sent/mib)
		}

		var byCaller atomic.Int64
		caller, _ := s.connect("/echo", s.web, &byCaller)
		for range 3 { // more than the network holds
			results = append(results, s.upload(caller, "/slow", s.web))
		}
		testkit.Eventually(t, "a whole window of each of the caller's uploads", func() bool { return byCaller.Load() >= 3*4*mib })

		close(s.proceed)
		for _, result := range results {
			if err := <-result; err != nil {
				t.Errorf("an upload has not only waited: %v", err)
			}
		}
	})
}

func TestACallerDoesNotWaitForAStrangersUploadOnItsConnection(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		s := newSlowShop(t)
		shared, call := s.connect("/echo", s.web, new(atomic.Int64)) // as a load balancer's
		s.floodOfUploads()

		if err := <-s.upload(shared, "/public/slow", "none"); err == nil {
			t.Error("the stranger's upload has succeeded")
		}
		if !call.echoes() {
			t.Error("the caller's stream has ended")
		}
	})
}
