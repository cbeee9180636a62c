package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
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

// zeros is an endless body that counts what is read from it.
type zeros struct{ sent *atomic.Int64 }

func (z zeros) Read(p []byte) (int, error) {
	clear(p)
	z.sent.Add(int64(len(p)))
	return len(p), nil
}

// upload starts a request of uploadSize, and returns where its result will be.
func (s slowShop) upload(transport *http.Transport, path, token string, sent *atomic.Int64) <-chan error {
	request, _ := http.NewRequestWithContext(s.t.Context(), http.MethodPost, "http://"+s.guard.address+path, io.LimitReader(zeros{sent}, uploadSize))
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

// floodOfUploads has strangers fill the windows of three connections, which would be 192 MiB. It returns once
// nothing moves.
func (s slowShop) floodOfUploads() (sent int64, results []<-chan error) {
	var total atomic.Int64
	for range 3 {
		transport := newTransport(s.t, 2)
		s.guard.echo(transport, "/public/echo", "none", "application/grpc") // opens the connection
		for range 16 {
			results = append(results, s.upload(transport, "/public/slow", "none", &total))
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
		const limit, network = 64 * mib, 3 * 4 * mib
		sent, results := s.floodOfUploads()
		if sent > limit+network+4*mib {
			t.Errorf("strangers have sent %d MiB that the service has not read", sent/mib)
		}

		var byCaller atomic.Int64
		results = append(results, s.upload(newTransport(t, 2), "/slow", s.web, &byCaller))
		testkit.Eventually(t, "a whole window of the caller's upload", func() bool { return byCaller.Load() >= 4*mib })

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
		shared := newTransport(t, 2) // as a load balancer's
		call := s.guard.echo(shared, "/echo", s.web, "application/grpc")
		s.floodOfUploads()

		if err := <-s.upload(shared, "/public/slow", "none", new(atomic.Int64)); err == nil {
			t.Error("the stranger's upload has succeeded")
		}
		if !call.echoes() {
			t.Error("the caller's stream has ended")
		}
	})
}
