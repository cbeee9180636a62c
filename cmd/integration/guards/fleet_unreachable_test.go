//go:build unix

package guards_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"jeton/internal/codes"
	"jeton/internal/testing/testkit"
	"jeton/ops/finding"
)

// These stories have a network in memory, so they can use fixed addresses.

const unreached = "proxies cannot reach shop/orders"

var unreachableEstates = []brokenEstate{
	{
		name: "the guard listens on loopback, but the url names the host",
		damage: func(e *estate) {
			e.replaceGuard("8000", e.upstream)
			e.enter("service update shop/orders --service-url http://192.0.2.1:8000")
			e.failThrough(e.proxyOf("shop/web", "--allow-plain-http"))
		},
		severity: finding.Warning, title: unreached, state: finding.Degraded,
		runbook: "listens only on loopback", alert: "JetonProxyPortFailing",
		advice: "--listen 0.0.0.0:8000", repair: func(e *estate) { e.replaceGuard("0.0.0.0:8000", e.upstream, "--allow-plain-http") },
	},
	{
		name: "the url has the wrong port",
		damage: func(e *estate) {
			e.replaceGuard("8000", e.upstream)
			e.enter("service update shop/orders --service-url http://127.0.0.1:8001")
			e.failThrough(e.proxy(orders))
			testkit.WantIn(e.T, e.finding("shop/web"), "the connection is refused", "http://127.0.0.1:8001", "listens on port 8000")
		},
		severity: finding.Warning, title: unreached, state: finding.Degraded,
		runbook: "the wrong port", alert: "JetonProxyPortFailing",
		advice: "--service-url", repair: typing("service update shop/orders --service-url http://127.0.0.1:8000"),
	},
	{
		name: "the url has the wrong scheme",
		damage: func(e *estate) {
			e.replaceGuard("8000", e.upstream)
			e.enter("service update shop/orders --service-url https://127.0.0.1:8000")
			proxy := e.proxy(orders)
			e.failThrough(proxy)
			e.failThrough(proxy)
			testkit.WantIn(e.T, e.finding("shop/web"), "TLS handshake")
		},
		severity: finding.Warning, title: unreached, state: finding.Degraded,
		runbook: "the wrong port or scheme", alert: "JetonProxyPortFailing",
		advice: "url", repair: typing("service update shop/orders --service-url http://127.0.0.1:8000"),
	},
	{
		name: "the last guard with tls auto has shut down",
		damage: func(e *estate) {
			e.enter("service update shop/orders --service-url https://127.0.0.1:8443 --tls auto")
			e.replaceGuard("8443", e.upstream, "--tls", "auto")
			proxy := e.proxy(orders)
			e.callThrough(proxy, 200)
			time.Sleep(warmUp)
			e.entrance.Stop()
			e.wantFirst(finding.Warning, "shop/orders has no guard", finding.NoGuard)
			e.failThrough(proxy)
			testkit.WantIn(e.T, e.finding("tls: auto"), "shop/web", "the connection is refused")
			e.entrance = proxy // the browser does not trust the service's root
		},
		severity: finding.Warning, title: "shop/orders has no guard", state: finding.NoGuard,
		runbook: "with `--tls auto`",
		advice:  "--tls auto", repair: func(e *estate) {
			e.start(orders, "guard", orders, "--listen", "8443", "--upstream", e.upstream, "--tls", "auto")
		},
	},
	{
		name: "the service behind the guard is down",
		damage: func(e *estate) {
			e.entrance.Stop()
			e.entrance = e.start(orders, "guard", orders, "--listen", "8000", "--upstream", "http://127.0.0.1:8080", "--admin-listen", "8001")
			e.failThrough(e.entrance)
			time.Sleep(codes.RefusalRecentTime)
			testkit.WantIn(e.T, e.finding("the guard of shop/orders"), "the connection is refused")
			_, metrics := e.read(e.browser.Get("http://127.0.0.1:8001/metrics"))
			testkit.WantIn(e.T, metrics, "jeton_guard_upstream_failing 1")
		},
		severity: finding.Critical, title: "a guard of shop/orders cannot reach its service", state: finding.Degraded,
		runbook: "Start the service", alert: "JetonGuardUpstreamFailing",
		advice: "start the service", repair: func(e *estate) {
			server, listener := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}, testkit.Listen(e.T, "127.0.0.1:8080")
			e.Cleanup(func() { _ = server.Close() })
			go func() { _ = server.Serve(listener) }()
			time.Sleep(lostAfter)
			e.wantWell() // without a call
		},
	},
	{
		name: "a token is revoked after many others",
		damage: func(e *estate) {
			for i := range 21 {
				if i == 20 {
					time.Sleep(codes.RefusalRecentTime)
				}
				e.call("/", 200)
				e.enter("token revoke shop/web/app")
				e.call("/", 401)
				e.enter("token create shop/web/app")
			}
		},
		severity: finding.Warning, title: "shop/orders refuses calls: unknown_credential", state: finding.Refusing,
		runbook: "give the caller a new token",
		advice:  "a new token", fades: true,
	},
}

func TestEveryViewShowsCallsThatNeverArrive(t *testing.T) { breakAndRepair(t, unreachableEstates) }

func TestEachTeamSeesOnlyItsSideOfAnUnreachableService(t *testing.T) {
	tell(t, 3, func(s *site) {
		e := newEstate(s)
		e.enter("account create billing/report")
		e.enter("service update shop/orders --rule 'report: accounts=billing/report'")
		e.failThrough(e.proxyOf("billing/report"))
		e.failThrough(e.proxy(orders))

		host := e.fleet("billing/report").Instances[0].Host
		if line := e.as("shop").finding("billing/report, shop/web", "listens on port"); line == "" || strings.Contains(line, host) {
			e.Errorf("the owner sees %q", e.as("shop").attention())
		}
		e.as("shop").wantFleet("guard shop/orders connected", "proxy shop/orders connected cannot_reach_service")
		if line := e.as("billing").finding("billing/report", "refused"); line == "" || strings.Contains(line, "shop/web") || strings.Contains(line, "guard") {
			e.Errorf("the caller sees %q", e.as("billing").attention())
		}

		e.enter("service update shop/orders --remove-rule report")
		if line := e.as("shop").finding("billing/report"); line != "" {
			e.Errorf("an account without a rule causes %q", line)
		}
	})
}

func TestAProxyWithAWrongAddressDoesNotDegradeTheService(t *testing.T) {
	tell(t, 1, func(s *site) {
		e := newEstate(s)
		proxy := e.proxyOf("shop/web", "--to", orders+"=http://127.0.0.1:8001")
		e.failThrough(proxy)
		testkit.WantIn(e.T, e.wantFirst(finding.Warning, unreached, finding.Enforced).Remedy, "--to")
		proxy.Stop()
		e.wantWell()
	})
}

func (e *estate) replaceGuard(listen, upstream string, flags ...string) {
	e.entrance.Stop()
	e.entrance = e.start(orders, append([]string{"guard", orders, "--listen", listen, "--upstream", upstream}, flags...)...)
}

func (e *estate) proxyOf(account string, flags ...string) *process {
	return e.start(account, append([]string{"proxy", "--account", account, orders + "=0"}, flags...)...)
}

func (e *estate) callThrough(p *process, want int) {
	e.Helper()
	caller := *e
	caller.entrance = p
	caller.call("/", want)
}

// failThrough makes one call that gets 502, and waits for the report.
func (e *estate) failThrough(p *process) {
	e.Helper()
	e.callThrough(p, http.StatusBadGateway)
	time.Sleep(absentAfter)
}
