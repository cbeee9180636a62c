package guards

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"mime/multipart"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/testing/testkit"
)

// waiter responds at once, except below /wait. There it reports the request, and ignores its context.
func waiter(t *testing.T, waiting chan<- struct{}) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.URL.Path, "/wait") {
			return
		}
		if r.URL.Path == "/wait/begun" { // the server keeps this in its buffer
			w.Header().Set("Content-Length", "100")
			fmt.Fprint(w, "a beginning")
		}
		waiting <- struct{}{}
		<-t.Context().Done()
	})
}

// fetch returns a channel for the status and the body of a response, or for the error in its place.
func fetch(t *testing.T, transport *http.Transport, url string, a account) <-chan string {
	result := make(chan string, 1)
	r := must(http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil))
	r.Header = a.header()
	go func() {
		response, err := transport.RoundTrip(r)
		if err != nil {
			result <- err.Error()
			return
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		result <- fmt.Sprintf("%d %s", response.StatusCode, body)
	}()
	return result
}

func wantRuling(t *testing.T, got, status string) {
	t.Helper()
	if !strings.HasPrefix(got, status) || !strings.Contains(got, "may have been carried out") {
		t.Errorf("the waiting request gets %q, want a %s that says that it may have been carried out", got, status)
	}
}

// startNginx returns the URL of an nginx that balances the sites' guards with its default settings.
func startNginx(t *testing.T, sites ...*site) string {
	nginx, err := exec.LookPath("nginx")
	if err != nil {
		t.Skip("nginx is not installed")
	}
	dir, address := t.TempDir(), testkit.FreeAddress(t)
	config := "daemon off; master_process off; pid nginx.pid; events {} http { access_log off;"
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		config += kind + "_temp_path temp;"
	}
	config += "upstream guards {"
	for _, s := range sites {
		config += "server " + s.address + ";"
	}
	config += "} server { listen " + address + "; location / { proxy_pass " + strings.TrimSuffix(sites[0].url, sites[0].address) + "guards; } } }"
	if err := os.WriteFile(filepath.Join(dir, "nginx.conf"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), nginx, "-p", dir, "-c", "nginx.conf", "-e", "stderr")
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	testkit.Eventually(t, "nginx listens", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
	return "http://" + address
}

func TestARevocationDoesNotMakeNginxGiveUpOnItsGuards(t *testing.T) {
	behindEachGuard(t, func(t *testing.T, s *site) {
		waiting, second := make(chan struct{}), *s
		second.address = testkit.FreeAddress(t)
		own := s.serve("", waiter(t, waiting))
		second.startGuard(own, waiter(t, waiting))
		url, web, kept := startNginx(t, s, &second), s.transport(false), s.account("kept")

		for i, path := range []string{"/wait", "/wait/begun"} {
			revoked := s.account(fmt.Sprint("revoked", i))
			var results []<-chan string
			for range 2 { // one for each guard
				results = append(results, fetch(t, web, url+path, revoked))
				await(t, "a waiting request", waiting)
			}
			s.revoke(revoked)
			for _, result := range results {
				if got := await(t, "the end of the request", result); path == "/wait" {
					wantRuling(t, got, "403")
				}
			}
			if got := await(t, "the other caller's response", fetch(t, web, url, kept)); got != "200 " {
				t.Fatalf("after a revocation during %s, the other caller gets %q", path, got)
			}
		}
	})
}

func TestARequestThatNoNodeConfirmsIsNeitherRefusedNorRepeatable(t *testing.T) {
	behindEachGuard(t, func(t *testing.T, s *site) {
		t.Parallel() // each waits for the grace period
		waiting := make(chan struct{})
		own, caller := s.serve("", waiter(t, waiting)), s.account("caller")
		var results []<-chan string
		for _, http2 := range versions {
			results = append(results, fetch(t, s.transport(http2), s.url+"/wait", caller))
			await(t, "a waiting request", waiting)
		}
		s.revoke(own)
		for _, result := range results {
			wantRuling(t, await(t, "the end of the request", result), "500")
		}
	})
}

// upload sends all of a large request before it reads the response, as Python's http.client does. It returns
// a channel for the status or the error.
func (s *site) upload(path string, a account) <-chan string {
	const size = 16 << 20
	conn := must(net.Dial("tcp", s.address))
	if s.tls {
		conn = tls.Client(conn, &tls.Config{RootCAs: s.roots, ServerName: "127.0.0.1"})
	}
	s.t.Cleanup(func() { conn.Close() })
	result := make(chan string, 1)
	go func() {
		fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: service\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n", path, a.token, size)
		if _, err := io.CopyN(conn, endless{}, size); err != nil {
			result <- err.Error()
		} else if response, err := http.ReadResponse(bufio.NewReader(conn), nil); err != nil {
			result <- err.Error()
		} else {
			result <- response.Status
		}
	}()
	return result
}

func TestALargeUploadGetsItsResponseInsteadOfABrokenPipe(t *testing.T) {
	behindEachGuard(t, func(t *testing.T, s *site) {
		waiting := make(chan struct{})
		mux := http.NewServeMux()
		mux.Handle("/", waiter(t, waiting))
		mux.HandleFunc("/small", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusRequestEntityTooLarge) })
		s.serve("", mux)
		caller := s.account("caller")
		want := func(result <-chan string, status string) {
			t.Helper()
			if got := await(t, "the response", result); !strings.HasPrefix(got, status) {
				t.Errorf("the upload gets %q, want %s", got, status)
			}
		}
		want(s.upload("/", account{token: "wrong"}), "401")
		if s.process { // the middleware leaves a handler's responses to its server
			want(s.upload("/small", caller), "413")
		}
		open := s.upload("/wait", caller)
		await(t, "the upload", waiting)
		s.revoke(caller)
		want(open, "403")
	})
}

func TestTheMiddlewareRemovesTheFilesOfAForm(t *testing.T) {
	behindEachGuard(t, func(t *testing.T, s *site) {
		if s.process || s.tls {
			t.Skip("one run behind the middleware is enough")
		}
		files := make(chan string, 1)
		handler := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			_ = r.ParseMultipartForm(0)
			file := must(r.MultipartForm.File["report"][0].Open())
			defer file.Close()
			files <- file.(*os.File).Name()
		})
		s.serve("", handler)
		protected := s.startUpstream(must(client.New(client.Config{URL: s.cluster.Leader().URL()})).Protect(handler, "account="+s.namespace+"/*"))
		caller := s.account("caller")
		for name, url := range map[string]string{"Guard": s.url, "Protect": protected} {
			var body bytes.Buffer
			form := multipart.NewWriter(&body)
			fmt.Fprint(must(form.CreateFormFile("report", "report.txt")), "confidential")
			_ = form.Close()
			r := must(http.NewRequestWithContext(testkit.Within(t, patience), http.MethodPost, url, &body))
			r.Header = caller.header()
			r.Header.Set("Content-Type", form.FormDataContentType())
			must(s.transport(false).RoundTrip(r)).Body.Close()
			if file := await(t, "the form", files); os.Remove(file) == nil {
				t.Errorf("%s leaves %s", name, file)
			}
		}
	})
}

// Like gunicorn, this service keeps a connection for two seconds. It closes it at the worst moment, which
// is when the next request has just been sent.
func TestAPostDoesNotMeetTheEndOfTheUpstreamsKeepAlive(t *testing.T) {
	const keepAlive = 2 * time.Second
	behindEachGuard(t, func(t *testing.T, s *site) {
		if !s.process || s.tls {
			t.Skip("one run behind the program is enough")
		}
		var used sync.Map
		s.serve("", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if last, reused := used.Swap(r.RemoteAddr, time.Now()); reused && time.Since(last.(time.Time)) >= keepAlive {
				panic(http.ErrAbortHandler)
			}
		}))
		caller := s.account("caller")
		for _, pause := range []time.Duration{0, keepAlive} {
			time.Sleep(pause)
			r := must(http.NewRequestWithContext(testkit.Within(t, patience), http.MethodPost, s.url, strings.NewReader("an order")))
			r.Header = caller.header()
			response := must(s.transport(false).RoundTrip(r))
			if response.Body.Close(); response.StatusCode != http.StatusOK {
				t.Errorf("after a pause of %v, the status is %d", pause, response.StatusCode)
			}
		}
	})
}
