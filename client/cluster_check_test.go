package client

import (
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
)

// tunnelTo starts an HTTP proxy that connects every client to one server.
func tunnelTo(t *testing.T, server *httptest.Server) *url.URL {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		out, err := net.Dial("tcp", server.Listener.Addr().String())
		if err != nil {
			t.Error(err)
			return
		}
		in, _, _ := http.NewResponseController(w).Hijack()
		defer in.Close()
		_, _ = io.WriteString(in, "HTTP/1.1 200 OK\r\n\r\n")
		go func() {
			defer out.Close()
			_, _ = io.Copy(out, in)
		}()
		_, _ = io.Copy(in, out)
	}))
	t.Cleanup(proxy.Close)
	return &url.URL{Scheme: "http", Host: proxy.Listener.Addr().String()}
}

func TestOnlyTheLocatedClusterGetsTheToken(t *testing.T) {
	for way, wantChecks := range map[string]int32{"directly": 1, "through a proxy": 1, "without keep-alive": 2, "under overload": 2} {
		t.Run(way, func(t *testing.T) {
			var checks, tokens atomic.Int32
			node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case r.Header.Get("Authorization") != "":
					tokens.Add(1)
				case checks.Add(1) == 1 && way == "under overload":
					w.Header().Set(overloadedHeader, "true")
					http.Error(w, "overloaded", http.StatusServiceUnavailable)
				default:
					_, _ = fmt.Fprintln(w, `{"cluster_uuid":"staging"}`)
				}
			}))
			defer node.Close()
			node.Config.SetKeepAlivesEnabled(way != "without keep-alive")
			at := Location{URL: node.URL, CAFile: filepath.Join(t.TempDir(), "ca.crt"), ClusterUUID: "staging"}
			if err := os.WriteFile(at.CAFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw}), 0o600); err != nil {
				t.Fatal(err)
			}
			c, err := New(Config{Token: Static("secret"), Locate: func() (Location, error) { return at, nil }})
			if err != nil {
				t.Fatal(err)
			}
			if way == "through a proxy" {
				c.transport.(*caTransport).current.Proxy = http.ProxyURL(tunnelTo(t, node))
			}
			change := func() error {
				req, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, "/", nil) // the URL is valid
				resp, err := c.Do(req)
				if err != nil {
					return err
				}
				return resp.Body.Close()
			}

			if err := errors.Join(change(), change()); err != nil || checks.Load() < wantChecks {
				t.Fatalf("two requests cause %d checks, want %d: %v", checks.Load(), wantChecks, err)
			}
			at.ClusterUUID = "production" // the open connection no longer counts
			if err := change(); !errors.Is(err, ErrUnavailable) || tokens.Load() != 2 {
				t.Errorf("staging has received %d tokens, want 2; the request returns %v", tokens.Load(), err)
			}
		})
	}
}
