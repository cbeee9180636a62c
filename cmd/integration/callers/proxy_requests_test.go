//go:build unix

package callers_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
)

func TestRequests(t *testing.T) {
	t.Parallel()
	tellEach(t, testkit.Virtual, map[string]func(shop){
		"a service gets only a confined token":     onlyAConfinedToken,
		"the token goes into the token_header":     tokenHeader,
		"a web page cannot use the port":           webPages,
		"redirects are rewritten and not followed": redirects,
		"a 401 is repeated once with a small body": repeats,
		"a stream flows until the service ends it": streams,
		"an expired token is explained":            expiry,
		"a rotation needs no restart":              rotation,
		"a workload logs in with its JWT":          workload,
		"the proxy's own errors look different":    ownErrors,
	})
}

func onlyAConfinedToken(s shop) {
	upstream := s.serve(describe)
	service := s.record(upstream, "")
	r := s.get(s.proxy(service)+"/a%2Fb//c?x=1;y", "Authorization", "Bearer the-callers-own", "Connection", "Authorization")
	r.want(http.StatusOK, "", "GET "+upstream+"/a%2Fb//c?x=1;y\n")
	token := r.sent("Authorization")
	if status := s.get(s.url+"/_jeton/auth?service="+service, "Authorization", token).status; status != http.StatusOK {
		s.Errorf("at its own service, the token gets %d", status)
	}
	for _, path := range []string{"/_jeton/auth?service=" + s.record(s.serve(describe), ""), "/_security/_authenticate"} {
		if status := s.get(s.url+path, "Authorization", token).status; status != http.StatusUnauthorized && status != http.StatusForbidden {
			s.Errorf("at %s, the token gets %d", path, status)
		}
	}
}

func tokenHeader(s shop) {
	service, _ := s.guarded(describe, `,"token_header":"api-token"`)
	s.get(s.proxy(service), "Authorization", "Bearer an-end-users", "Api-Token", "wrong").
		want(http.StatusOK, "", "Remote-User: shop/web", "Authorization: Bearer an-end-users")
}

func webPages(s shop) {
	upstream := s.serve(describe)
	local := s.proxy(s.record(upstream, ""), "--allow-host", "orders.local")
	if !strings.HasPrefix(local, "http://127.0.0.1:") {
		s.Fatalf("the proxy listens at %s", local)
	}
	s.get(local, "Host", "rebound.example").want(http.StatusForbidden, "foreign_host", "--allow-host")
	for _, origin := range []string{"https://page.example", "http://127.0.0.1:1", "null"} {
		s.get(local, "Origin", origin).want(http.StatusForbidden, "foreign_origin")
	}
	s.get(local, "Sec-Fetch-Site", "cross-site").want(http.StatusForbidden, "foreign_origin")
	s.call(http.MethodTrace, local, nil).want(http.StatusMethodNotAllowed, "invalid_request")
	s.get(local, "Host", "orders.local").want(http.StatusOK, "")
	s.get(local, "Origin", local).want(http.StatusOK, "", "Origin: "+upstream)
}

func redirects(s shop) {
	upstream := s.serve(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Location", r.FormValue("to"))
		w.WriteHeader(http.StatusTemporaryRedirect)
	})
	other := s.serve(func(http.ResponseWriter, *http.Request) { s.Error("the proxy has followed a redirect") })
	service := s.record("https://orders.example", "")
	second := testkit.FreeAddress(s.T)
	local := "http://" + testkit.FreeAddress(s.T)
	s.start(service+"="+strings.TrimPrefix(local, "http://"), s.record(other, "")+"="+second, "--to", service+"="+upstream, "--token-file", s.tokenFile).Ready()
	_, port, _ := net.SplitHostPort(second)
	for _, to := range []string{"http://" + second + "/refunds", "//127.1:0" + port, `http:\\localhost:` + port + `\refunds`} {
		s.get(local+"?to="+url.QueryEscape(to)).want(http.StatusBadGateway, "foreign_redirect")
	}
	for to, want := range map[string]string{upstream + "/a": local + "/a", "https://orders.example/b": local + "/b", other + "/c": other + "/c"} {
		if got := s.get(local+"?to="+to).want(http.StatusTemporaryRedirect, "").header.Get("Location"); got != want {
			s.Errorf("%s becomes %s, want %s", to, got, want)
		}
	}
}

func repeats(s shop) {
	for size, want := range map[int]int{0: http.StatusOK, 64 << 10: http.StatusOK, 64<<10 + 1: http.StatusUnauthorized} {
		var first atomic.Pointer[string]
		var refusals atomic.Int32
		local := s.proxy(s.record(s.serve(func(w http.ResponseWriter, r *http.Request) {
			token := r.Header.Get("Authorization")
			if first.CompareAndSwap(nil, &token); token == *first.Load() || r.URL.Path == "/never" {
				_, _ = io.Copy(io.Discard, r.Body)
				refusals.Add(1)
				w.WriteHeader(http.StatusUnauthorized)
				return
			}
			describe(w, r)
		}), ""))
		post := func() reply { return s.call(http.MethodPost, local, strings.NewReader(strings.Repeat("x", size))) }
		if r := post().want(want, ""); want == http.StatusOK {
			r.want(want, "", fmt.Sprint("\n", size, " bytes"))
		}
		post().want(http.StatusOK, "") // the proxy has logged in, even if it could not repeat the request
		s.get(local+"/never").want(http.StatusUnauthorized, "")
		if n := refusals.Load(); n > 3 {
			s.Errorf("two requests were refused %d times", n)
		}
	}
}

func (s shop) http2Only() *http.Transport {
	transport := testkit.Transport(s.T)
	transport.Protocols = new(http.Protocols)
	transport.Protocols.SetUnencryptedHTTP2(true)
	return transport
}

// The caller never ends its body, so a proxy that buffers it or waits for its end would hang.
func streams(s shop) {
	service, _ := s.guarded(func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).EnableFullDuplex()
		_, _ = io.CopyN(w, r.Body, 5)
		_ = http.NewResponseController(w).Flush()
	}, "")
	local := s.proxy(service)
	for kind, transport := range map[string]*http.Transport{"text/plain": testkit.Transport(s.T), "application/grpc": s.http2Only()} {
		body, upload := io.Pipe()
		s.Cleanup(func() { _ = upload.Close() })
		go func() { _, _ = io.WriteString(upload, "hello") }()
		s.callWith(transport, http.MethodPost, local, body, "Content-Type", kind).want(http.StatusOK, "", "hello")
	}
}

func rotation(s shop) {
	service, _ := s.guarded(describe, "")
	s.tokenFile = s.newToken("shop/web", "rotated")
	local := s.proxy(service)
	s.get(local).want(http.StatusOK, "")
	s.admin().Must("token", "rotate", "shop/web/rotated", "--grace", "0", "--output-file", s.tokenFile)
	s.get(local).want(http.StatusOK, "", "Remote-User: shop/web")

	s.admin().Must("token", "revoke", "shop/web", "rotated")
	s.get(local).want(http.StatusUnauthorized, "")
}

func expiry(s shop) {
	service := s.record(s.serve(describe), "")
	s.tokenFile = s.newToken("shop/web", "brief", "--expires", "20s")
	local := s.proxy(service)
	testkit.Eventually(s.T, "the proxy's explanation", func() error {
		r := s.get(local)
		if r.status == http.StatusOK {
			return errors.New("the token still works")
		}
		r.want(http.StatusBadGateway, "login_failed", "cannot log in as shop/web", "expired", "jeton token rotate")
		return nil
	})
}

func workload(s shop) {
	const audience = "https://jeton.example"
	issuer, file := testissuer.Offline("https://token.actions.githubusercontent.com", "ES256"), filepath.Join(s.TempDir(), "jwt")
	s.put("/_cluster/settings", `{"persistent":{"oauth.issuer":"`+audience+`"}}`)
	s.put("/_jeton/issuer/github", `{"preset":"github","jwks":`+string(issuer.JWKS())+`}`)
	s.admin().Must("trust", "create", "shop/web/main", "--issuer", "github", "--claim", "repository_id=42", "--claim", "event_name=push", "--claim", "ref=refs/heads/main")
	s.must(os.WriteFile(file, []byte("\ufeff"+issuer.Sign(issuer.GitHub(audience))+"\r\n"), 0o600))
	service, _ := s.guarded(describe, "")
	s.get(s.start(service+"=0", "--jwt-file", file).Ready()).want(http.StatusOK, "", "Remote-User: shop/web")
}

func ownErrors(s shop) {
	s.get(s.proxy(s.record(s.serve(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Jeton-Proxy-Error", "forged")
		w.WriteHeader(http.StatusBadGateway)
	}), ""))).want(http.StatusBadGateway, "")
	relaying, _ := s.guarded(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Jeton-Undecided", "true")
		w.WriteHeader(http.StatusServiceUnavailable)
	}, "")
	if h := s.get(s.proxy(relaying)).want(http.StatusServiceUnavailable, "").header; h["X-Jeton-Undecided"] != nil {
		s.Errorf("a request that the service has received gets %v", h)
	}

	service := s.record("http://"+testkit.FreeAddress(s.T), "")
	local := s.proxy(service)
	s.get(local).want(http.StatusBadGateway, "service_unreachable", service, "connection refused")
	h := s.callWith(s.http2Only(), http.MethodPost, local, nil, "Content-Type", "application/grpc").header
	if h.Get("Grpc-Status") != "14" || !strings.HasPrefix(h.Get("Grpc-Message"), "jeton proxy: no response from") {
		s.Errorf("a gRPC call gets %v", h)
	}

	own := testkit.FreeAddress(s.T)
	s.get(s.start(s.record("http://"+own, "")+"="+own, "--token-file", s.tokenFile).Ready()).want(http.StatusBadGateway, "service_unreachable", "circle")

	s.get(s.proxy(s.record(s.serve(func(w http.ResponseWriter, r *http.Request) {
		conn, _, _ := http.NewResponseController(w).Hijack()
		defer conn.Close()
		fmt.Fprint(conn, strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "), "\r\n\r\n")
	}), ""))).want(http.StatusBadGateway, "service_unreachable", `"[redacted]"`)
}

// The node dies just after a renewal, so the guard has never seen the proxy's latest token.
func TestTheProxyOutlastsAnOutage(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const lifetime = 20 * time.Second
		s := newShop(t, "xpack.security.authc.token.timeout="+lifetime.String())
		service, metrics := s.guarded(describe, `,"outage":"1h"`)
		node, err := url.Parse(s.url)
		s.must(err)
		var logins atomic.Int32
		counter := s.serve((&httputil.ReverseProxy{
			Transport: testkit.Transport(t),
			Rewrite: func(r *httputil.ProxyRequest) {
				if r.SetURL(node); r.Out.Body != nil { // so that the token expires during the outage
					form, _ := io.ReadAll(r.Out.Body)
					r.Out.Body = io.NopCloser(strings.NewReader(strings.Replace(string(form), "outlast=", "ignored=", 1)))
				}
			},
			ModifyResponse: func(r *http.Response) error {
				if r.Request.URL.Path == "/oauth2/token" {
					logins.Add(1)
				}
				return nil
			},
			ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
		}).ServeHTTP)
		local := s.proxy(service, "--url", counter)
		testkit.Eventually(t, "the guard to know the token", func() error {
			s.get(local).want(http.StatusOK, "")
			if text := s.get(metrics).body; strings.Contains(text, `{result="local"} 0`) {
				return errors.New(text)
			}
			return nil
		})
		before := logins.Load()
		testkit.Eventually(t, "a renewal without a request", func() bool { return logins.Load() > before })
		s.node.Drop()

		address, admin := testkit.FreeAddress(t), testkit.FreeAddress(t)
		late := s.start(service+"="+address, "--token-file", s.tokenFile, "--admin-listen", admin)
		late.WaitLogged("the cluster is unavailable")
		s.get("http://"+address).want(http.StatusServiceUnavailable, "jeton_unavailable", "connection refused; the node is down")
		s.get("http://"+admin+"/readyz").want(http.StatusServiceUnavailable, "")
		for expired := time.Now().Add(lifetime); time.Now().Before(expired); time.Sleep(100 * time.Millisecond) {
			s.call(http.MethodPost, local, strings.NewReader("order")).want(http.StatusOK, "", "5 bytes")
		}

		s.node.RestartAtSameAddress()
		late.Ready()
		s.get("http://"+admin+"/readyz").want(http.StatusOK, "")
		testkit.Eventually(t, "the guard to find the node", func() error {
			if r := s.get("http://" + address); r.status != http.StatusOK {
				return errors.New(r.body)
			}
			return nil
		})
		s.get(local).want(http.StatusOK, "")
	})
}
