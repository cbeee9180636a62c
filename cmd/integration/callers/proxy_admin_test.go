//go:build unix

package callers_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

func TestTheAdminPort(t *testing.T) {
	t.Parallel()
	tellEach(t, testkit.Virtual, map[string]func(shop){
		"the metrics describe each port":            portMetrics,
		"a revoked proxy is not ready":              revokedProxy,
		"a proxy is ready once any port has a rule": noRule,
	})
}

func portMetrics(s shop) {
	good, dead := s.record(s.serve(describe), ""), s.record("http://"+testkit.FreeAddress(s.T), "")
	admin, at := testkit.FreeAddress(s.T), map[string]string{}
	args := []string{"--token-file", s.tokenFile, "--admin-listen", admin}
	for _, service := range []string{good, dead, "shop/none"} {
		at[service] = testkit.FreeAddress(s.T)
		args = append(args, service+"="+at[service])
	}
	s.start(args...).Ready()
	for _, address := range at {
		s.get("http://" + address)
	}
	s.get("http://"+at[good], "Host", "rebound.example")
	sample := func(name, service, rest string) string {
		return fmt.Sprintf("\njeton_proxy_%s{service=%q,listen=%q%s\n", name, service, "http://"+at[service], rest)
	}
	s.get("http://"+admin+"/readyz").want(http.StatusOK, "")
	metrics := s.get("http://"+admin+"/metrics").want(http.StatusOK, "", "\njeton_proxy_ready 1\n",
		sample("port_ready", good, "} 1"), sample("port_ready", dead, "} 1"), sample("port_ready", "shop/none", "} 0"),
		sample("port_failing", good, "} 0"), sample("port_failing", dead, "} 1"),
		sample("requests_total", good, `,result="forwarded"} 1`), sample("requests_total", good, `,result="foreign_host"} 1`),
		sample("requests_total", dead, `,result="service_unreachable"} 1`), sample("requests_total", dead, `,result="forwarded"} 0`),
		sample("requests_total", "shop/none", `,result="login_failed"} 1`)).body

	page := testkit.ReadFile(s.T, "../../../docs/reference/metrics.md")
	for _, name := range regexp.MustCompile(`# TYPE (\w+)`).FindAllStringSubmatch(metrics, -1) {
		if !strings.Contains(page, "`"+name[1]+"`") {
			s.Errorf("docs/reference/metrics.md has no %s", name[1])
		}
	}
}

func revokedProxy(s shop) {
	service, _ := s.guarded(describe, "")
	admin := testkit.FreeAddress(s.T)
	local := s.proxy(service, "--admin-listen", admin)
	s.get("http://"+admin+"/readyz").want(http.StatusOK, "")

	s.admin().Must("token", "revoke", "shop/web", "main")
	s.get(local).want(http.StatusBadGateway, "login_failed", "cannot log in as shop/web")
	s.awaitStatus("http://"+admin+"/readyz", http.StatusServiceUnavailable)
	s.get("http://"+admin+"/metrics").want(http.StatusOK, "", "\njeton_proxy_ready 0\n")
	s.get("http://"+admin+"/livez").want(http.StatusOK, "")

	// A pod that is not ready gets no requests, so the recovery must need none.
	testkit.WriteFile(s.T, s.tokenFile, testkit.ReadFile(s.T, s.newToken("shop/web", "next")))
	s.awaitStatus("http://"+admin+"/readyz", http.StatusOK)
}

func noRule(s shop) {
	admin := testkit.FreeAddress(s.T)
	s.start("shop/a=0", "shop/b=0", "--token-file", s.tokenFile, "--admin-listen", admin).WaitLogged("shop/b does not exist")
	s.get("http://"+admin+"/readyz").want(http.StatusServiceUnavailable, "")
	s.move("shop/b", s.serve(describe))
	s.awaitStatus("http://"+admin+"/readyz", http.StatusOK)
}

func TestInAnOutageAProxyIsReadyWhileItsExpiredTokenPasses(t *testing.T) {
	if testkit.RealTime {
		t.Skip("the race detector is on, so the outage would really take minutes")
	}
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		service, _ := s.guarded(describe, `,"outage":"2m"`)
		s.tokenFile = s.newToken("shop/web", "brief", "--expires", "30s")
		admin := testkit.FreeAddress(t)
		local := s.proxy(service, "--admin-listen", admin)
		time.Sleep(2 * time.Second) // until the guard has its outage time
		s.get(local).want(http.StatusOK, "")
		s.node.Drop()
		time.Sleep(time.Minute)
		s.get("http://"+admin+"/readyz").want(http.StatusOK, "")

		time.Sleep(2 * time.Minute)
		s.get(local).want(http.StatusServiceUnavailable, "")
		s.get("http://"+admin+"/readyz").want(http.StatusServiceUnavailable, "")
	})
}
