package main

import (
	"bufio"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestAGuardCompletesAResponseWhileTheCallerStillUploads(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		picky := testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_ = http.NewResponseController(w).EnableFullDuplex()
			_, _ = bufio.NewReader(r.Body).ReadString('\n')
			http.Error(w, "a bad line", http.StatusUnprocessableEntity)
		}))
		for upstream, want := range map[string]int{picky.URL: http.StatusUnprocessableEntity, "http://" + testkit.FreeAddress(t): http.StatusBadGateway} {
			w := s.guard("--upstream", upstream).dial()
			fmt.Fprintf(w, "POST / HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer %s\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nx\n\r\n", s.web)
			response, err := http.ReadResponse(w.in, nil)
			if err != nil {
				t.Fatalf("no response with status %d: %v", want, err)
			}
			if _, err := io.ReadAll(response.Body); err != nil || response.StatusCode != want {
				t.Errorf("status %d, want %d; its body ends with %v", response.StatusCode, want, err)
			}
			_ = response.Body.Close()
		}
	})
}

// Like gunicorn, this service closes the connection as soon as it has responded.
func TestAGuardPassesOnTheServicesRefusalOfALargeUpload(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		abrupt := testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			conn, _, _ := http.NewResponseController(w).Hijack()
			defer conn.Close()
			fmt.Fprint(conn, "HTTP/1.1 413 Content Too Large\r\nConnection: close\r\nContent-Length: 2\r\n\r\nno")
		}))
		g, large := s.guard("--upstream", abrupt.URL), strings.Repeat("x", 4<<20)
		for range 10 {
			if status, body := g.dial().ask(t, "POST /", s.web, fmt.Sprintf("Content-Length: %d\n\n%s", len(large)+2, large)); body != "no" {
				t.Fatalf("the upload gets %d %s", status, body)
			}
		}
	})
}

func TestAGuardKeepsTheConnectionOfAnUploadAndBlamesABrokenOneOnItsCaller(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		w := s.guard().dial()
		for range 2 {
			if status, _ := w.ask(t, "POST /", s.web, "Transfer-Encoding: chunked\n\n1\nx\n0\n"); status != http.StatusOK {
				t.Errorf("a complete upload: %d", status)
			}
		}
		if status, _ := w.ask(t, "POST /", s.web, "Transfer-Encoding: chunked\n\nzz"); status != http.StatusBadRequest {
			t.Errorf("a malformed chunk: %d", status)
		}
	})
}

// The record names the guard if a gateway stands in front of it.
func TestAGuardDoesNotFollowItsRecordToItself(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		g := s.guard()
		s.jeton("service", "create", "shop/orders", "--replace", "--upstream", "http://"+strings.Replace(g.address, "127.0.0.1", "localhost", 1))
		answers(t, "http://"+g.address, s.web, http.StatusBadGateway, "")
		g.WaitLogged("the guard's own address: give that of the service with --upstream")
	})
}

func TestAGuardVerifiesAnUpstreamWithTLS(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only on Linux can a test replace the system's CAs")
	}
	t.Parallel()
	s := newShop(t)
	secure := httptest.NewTLSServer(http.HandlerFunc(orders))
	t.Cleanup(secure.Close)
	g := s.guardProcess(nil, "--upstream", secure.URL)
	answers(t, "http://"+g.address, s.web, http.StatusBadGateway, "")
	g.WaitLogged("put the service's CA into the file of --upstream-cacert")

	ca := filepath.Join(t.TempDir(), "ca.pem")
	writeFile(t, ca, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})))
	trusting := s.guardProcess([]string{"SSL_CERT_FILE=" + ca}, "--upstream", secure.URL)
	answers(t, "http://"+trusting.address, s.web, http.StatusOK, "Remote-User: shop/web")
}
