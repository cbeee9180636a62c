//go:build unix

package callers_test

import (
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"jeton/client"
	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
)

func TestGuardsAndProxiesFollowACARotation(t *testing.T) {
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, "xpack.security.http.ssl.enabled=true", "xpack.security.authc.token.timeout=10s")
		address, lines := testkit.FreeAddress(t), make(chan string, 1)
		service := s.record("http://"+address, "")
		s.admin().Must("account", "create", service)
		renewable := []string{"--renewable", "--expires", "2m"}
		guardToken, proxyToken := s.newToken(service, "guard", renewable...), s.newToken("shop/web", "proxy", renewable...)
		guard := commandtest.Start(t, s.admin().Env, "guard", service, "--token-file", guardToken, "--listen", address,
			"--upstream", s.serve(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/stream" {
					_ = http.NewResponseController(w).Flush()
					_, _ = w.Write([]byte(<-lines))
				}
			}))
		guard.Ready()
		proxy := s.start(service+"=0", "--token-file", proxyToken)
		url := proxy.Ready()
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url+"/stream", nil)
		s.must(err)
		stream, err := s.transport.RoundTrip(req)
		s.must(err)
		defer stream.Body.Close()
		defer close(lines)

		testkit.WriteFile(t, s.caFile, "")
		time.Sleep(20 * time.Second)
		testkit.WriteFile(t, s.caFile, string(s.cluster.CACert()))
		for _, rotate := range [][]string{{"ca", "rotate", "--prepare"}, {"ca", "rotate", "--yes"}} {
			s.admin().Must(rotate...)
			testkit.WriteFile(t, s.caFile, s.admin().Jeton("ca", "cert").Stdout)
		}
		s.cluster.Trust([]byte(testkit.ReadFile(s.T, s.caFile)))
		time.Sleep(20 * time.Second)
		lines <- "x"
		if n, err := stream.Body.Read(make([]byte, 1)); n != 1 {
			t.Errorf("the stream was closed: %v", err)
		}

		s.node.Stop()
		s.node.RestartAtSameAddress()
		time.Sleep(2 * time.Minute) // both tokens need a renewal
		s.get(url).want(http.StatusOK, "")
		for name, process := range map[string]*commandtest.Server{"guard": guard, "proxy": proxy} {
			process.WaitLogged("cannot use the CA file")
			if n := process.Stderr.Count("cannot use the CA file"); n != 1 {
				t.Errorf("the %s has logged the empty file %d times", name, n)
			}
		}
	})
}

// The outage begins at several points in the life of an access token, each time almost the outage time after a call.
func TestAnIdleCallerOutlastsAnOutage(t *testing.T) {
	testkit.Long(t)
	for _, lastCall := range []time.Duration{55 * time.Second, 105 * time.Second} {
		t.Run(lastCall.String(), func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				s := newShop(t, "xpack.security.authc.token.timeout=10s")
				service, _ := s.guarded(describe, `,"outage":"1m"`)
				jeton, err := client.New(client.Config{URL: s.url, Dialer: testkit.Machine(t)})
				s.must(err)
				login := client.Login{Account: "shop/web", Token: client.File(s.tokenFile), Service: service}
				token, err := jeton.Login(t.Context(), login)
				s.must(err)
				proxy, transport := s.proxy(service), jeton.Transport(login, s.transport)
				call := func() {
					s.get(proxy).want(http.StatusOK, "")
					s.callWith(transport, http.MethodGet, token.ServiceURL, nil).want(http.StatusOK, "")
				}
				time.Sleep(2 * time.Second) // until the guard has its outage time
				call()
				time.Sleep(lastCall)
				call()
				time.Sleep(50 * time.Second)
				s.node.Stop()
				time.Sleep(50 * time.Second)
				call()
			})
		})
	}
}

func TestAProxyWithALongLivedTokenFollowsItsServiceAndItsSecret(t *testing.T) {
	if testkit.RealTime {
		t.Skip("the race detector is on, so each of its waits would really take eleven minutes")
	}
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		service, moved := s.record(s.serve(describe), `,"outage":"24h"`), s.serve(describe)
		proxy := s.proxy(service)
		later := func() reply {
			time.Sleep(11 * time.Minute)
			return s.get(proxy).want(http.StatusOK, "")
		}
		first := s.get(proxy).sent("Authorization")
		if later().sent("Authorization") != first {
			t.Error("the token was replaced without a reason")
		}
		s.must(os.Rename(s.newToken("shop/web", "next"), s.tokenFile))
		if later().sent("Authorization") == first {
			t.Error("the token still depends on the previous secret")
		}
		s.put("/_jeton/service/"+service, `{"url":"`+moved+`","outage":"24h","allow":{"web":{"accounts":["shop/web"]}}}`)
		if got := later().body; !strings.Contains(got, moved) {
			t.Errorf("the request did not go to %s: %s", moved, got)
		}
	})
}
