//go:build unix

package callers_test

import (
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
)

func TestTheWayToTheService(t *testing.T) {
	t.Parallel()
	tellEach(t, testkit.Virtual, map[string]func(shop){
		"guards and proxies follow the service's CA file": upstreamCA,
		"no Content-Type is invented after a 103":         earlyHints,
		"a distant service may send 4 MiB ahead":          wideWindow,
	})
}

// caOf returns a file with the certificate of a server.
func (s shop) caOf(server *httptest.Server) (file string) {
	file = filepath.Join(s.TempDir(), "upstream.crt")
	testkit.WriteFile(s.T, file, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	return file
}

func (s shop) awaitStatus(url string, want int, headers ...string) {
	s.Helper()
	testkit.Eventually(s.T, http.StatusText(want)+" at "+url, func() bool { return s.get(url, headers...).status == want })
}

func upstreamCA(s shop) {
	finish := make(chan struct{})
	server := testkit.Server(s.T, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/stream" {
			_ = http.NewResponseController(w).Flush()
			select {
			case <-finish:
			case <-r.Context().Done():
			}
		}
		_, _ = io.WriteString(w, "done")
	}))
	server.EnableHTTP2, server.Config.ErrorLog = true, log.New(io.Discard, "", 0)
	server.StartTLS()
	file, service := s.caOf(server), s.record(server.URL, "")
	right, wrong := testkit.ReadFile(s.T, file), string(s.cluster.CACert())
	s.admin().Must("account", "create", service)
	guard := []string{"guard", service, "--token-file", s.newToken(service, "guard"), "--listen", "0", "--upstream", server.URL}
	bearer := "Bearer " + strings.TrimSpace(testkit.ReadFile(s.T, s.tokenFile))

	for _, args := range [][]string{guard, proxyArgs([]string{service + "=0", "--token-file", s.tokenFile})} {
		s.admin().Jeton(append(args, "--upstream-cacert", s.tokenFile)...).Expect(s.T, 1, "", "contains no PEM certificate")

		testkit.WriteFile(s.T, file, wrong)
		process := commandtest.Start(s.T, []string{"JETON_URL=" + s.url}, append(args, "--upstream-cacert", file)...)
		url := process.Ready()
		s.awaitStatus(url, http.StatusBadGateway, "Authorization", bearer)
		process.WaitLogged("--upstream-cacert")
		testkit.WriteFile(s.T, file, wrong+right)
		s.awaitStatus(url, http.StatusOK, "Authorization", bearer)

		testkit.WriteFile(s.T, file, wrong+right[:len(right)/2])
		process.WaitLogged("previous certificates stay in use")
		time.Sleep(5 * time.Second) // idle connections are closed
		s.get(url, "Authorization", bearer).want(http.StatusOK, "")

		// The stream keeps its connection open, but no other request may use that once the CA is dropped.
		req, err := http.NewRequestWithContext(s.Context(), http.MethodGet, url+"/stream", nil)
		s.must(err)
		req.Header.Set("Authorization", bearer)
		stream, err := s.transport.RoundTrip(req)
		s.must(err)
		testkit.WriteFile(s.T, file, wrong)
		s.awaitStatus(url, http.StatusBadGateway, "Authorization", bearer)
		finish <- struct{}{}
		if body, err := io.ReadAll(stream.Body); string(body) != "done" {
			s.Errorf("the stream through the %s ends with %q, %v", args[0], body, err)
		}
		s.must(stream.Body.Close())
	}
}

func earlyHints(s shop) {
	untyped := func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusEarlyHints)
		w.Header()["Content-Type"] = nil
		_, _ = io.Copy(w, strings.NewReader("<html>an upload of some user"))
	}
	guarded, _ := s.guarded(untyped, "")
	for _, service := range []string{s.record(s.serve(untyped), ""), guarded} {
		if kind := s.get(s.proxy(service)).want(http.StatusOK, "", "<html>").header["Content-Type"]; kind != nil {
			s.Errorf("the response of %s has become %s", service, kind)
		}
	}
}

func wideWindow(s shop) {
	var sent atomic.Int64
	server := testkit.Server(s.T, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", "100000000") // or else a flush would wait for a mutex, which stops virtual time
		for piece := make([]byte, 16<<10); ; sent.Add(int64(len(piece))) {
			if _, err := w.Write(piece); err != nil {
				return
			}
		}
	}))
	server.EnableHTTP2 = true
	server.StartTLS()
	url := s.proxy(s.record(server.URL, ""), "--upstream-cacert", s.caOf(server))

	caller := s.http2Only() // reads nothing, and buffers next to nothing
	caller.HTTP2 = &http.HTTP2Config{MaxReceiveBufferPerStream: 16 << 10}
	req, err := http.NewRequestWithContext(s.Context(), http.MethodGet, url, nil)
	s.must(err)
	download, err := caller.RoundTrip(req)
	s.must(err)
	defer download.Body.Close()
	testkit.Eventually(s.T, "a whole window", func() bool { return sent.Load() >= 4<<20 })
}
