package gateways

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"os/exec"
	"strings"
	"testing"

	"jeton/client"
	"jeton/internal/testing/testkit"
	generator "jeton/model/gateway"
)

// The entrances, as the manual names them.
const (
	atProtect    = "`Protect`"
	atMiddleware = "`client.Guard`"
	atGuard      = "`jeton guard`"
	atNginx      = "nginx"
	atHAProxy    = "HAProxy"
	atCaddy      = "Caddy"
	atApache     = "Apache"
	atTraefik    = "Traefik"
)

// atNewCaddy names the results that differ because Caddy removes headers with an underscore or a
// dot. Caddy 2.11.4 removes only those with an underscore, and the table does not describe it.
const atNewCaddy = "Caddy 2.11.5 or later"

// entrance is something that stands in front of a service, and lets Jeton decide who may pass.
type entrance struct {
	name    string
	isProxy bool // otherwise it is middleware in a Go service
	// start serves the deployment at its address until the test ends.
	start func(*testing.T, *deployment)
}

var entrances = []entrance{
	{atProtect, false, startProtect},
	{atMiddleware, false, startMiddleware},
	{atGuard, true, startGuard},
	gatewayEntrance(atNginx), gatewayEntrance(atHAProxy), gatewayEntrance(atCaddy), gatewayEntrance(atApache), gatewayEntrance(atTraefik),
}

// setup is how an operator has configured the service shop/orders and its entrance.
type setup struct {
	https          bool // the service's url is https, but the entrance has no TLS
	tokenHeader    string
	basic          bool
	preflight      bool
	trustedProxies string
	// server starts the service and returns its URL. If it is nil, the service is mirror.
	server func(*testing.T, *deployment) string
}

// deployment is a setup that runs behind one entrance.
type deployment struct {
	setup
	*site
	*gateway
	address string // of the entrance
	record  generator.Service
	handler http.Handler // the service, for middleware
	// use runs the service's real client, if server has set it.
	use func(address, token string) error
	// want is the result that the table has for the current case. A case may wait for it.
	want string
}

const (
	orders = "shop/orders"
	// rules admit apps/ci everywhere, apps/cron for some methods at one path, and the people who are on call.
	rules = `"public":["/healthz"],"allow":{"ci":{"accounts":["apps/ci"]},"oncall":{"people":["oncall"]},"cron":{"accounts":["apps/cron"],"methods":["GET","POST","PATCH"],"paths":["/orders"]}}`
)

func (s *site) deploy(t *testing.T, e entrance, how setup) *deployment {
	t.Helper()
	d := &deployment{setup: how, site: s, address: testkit.FreeAddress(t), handler: http.HandlerFunc(mirror)}
	d.gateway = &gateway{name: e.name, url: "http://" + d.address, client: newClient(t)}
	var upstream string
	if how.server == nil {
		upstream = newService(t, d.handler)
	} else {
		upstream = how.server(t, d)
		d.handler = proxyTo(t, upstream)
	}
	host, _, _ := net.SplitHostPort(d.address)
	scheme, keys := "http://", fmt.Sprintf(`,"cors_preflight":%t`, how.preflight)
	if how.https {
		scheme = "https://"
	}
	if how.basic {
		keys += `,"challenge":"basic"`
	}
	if how.tokenHeader != "" {
		keys += fmt.Sprintf(`,"token_header":%q`, how.tokenHeader)
	}
	d.record = s.putService(t, orders, scheme+host, upstream, rules+keys)
	d.record.TokenHeader = how.tokenHeader
	e.start(t, d)
	testkit.Eventually(t, e.name+" to be ready", func() bool {
		return d.ask("GET", "/orders", "").status == http.StatusUnauthorized && d.ask("GET", "/healthz", "").status != http.StatusServiceUnavailable
	})
	return d
}

func proxyTo(t *testing.T, upstream string) *httputil.ReverseProxy {
	t.Helper()
	target, err := url.Parse(upstream)
	if err != nil {
		t.Fatal(err)
	}
	return httputil.NewSingleHostReverseProxy(target)
}

func gatewayEntrance(name string) entrance {
	return entrance{name, true, func(t *testing.T, d *deployment) {
		p := programNamed(strings.ToLower(name))
		need(t, append(p.needs, p.binary)...)
		o := services(d.record)
		o.Listen, o.WebSocket = d.address, true
		if d.trustedProxies != "" {
			o.TrustedProxies = []netip.Prefix{netip.MustParsePrefix(d.trustedProxies)}
		}
		d.start(t, p, o)
	}}
}

func startGuard(t *testing.T, d *deployment) {
	cmd := exec.Command(jetonBinary(t), "guard", orders, "--listen", d.address, "--trusted-proxies", d.trustedProxies)
	cmd.Env = []string{"JETON_URL=" + d.Nodes[0].URL(), "JETON_TOKEN=" + d.newToken(t, orders)}
	serve(t, cmd, d.address)
}

func startMiddleware(t *testing.T, d *deployment) {
	guard, err := d.jetonClient(t, d.newToken(t, orders)).Guard(orders, d.handler, client.GuardOptions{Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(guard.Close)
	d.serveInProcess(t, guard)
}

// startProtect states a requirement, because Protect knows nothing of services.
func startProtect(t *testing.T, d *deployment) {
	requirements := []string{"account=apps/ci"}
	if d.basic {
		requirements = append(requirements, "challenge=basic")
	}
	d.serveInProcess(t, d.jetonClient(t, "").Protect(d.handler, requirements...))
}

func (d *deployment) jetonClient(t *testing.T, token string) *client.Client {
	t.Setenv("JETON_URL", d.Nodes[0].URL())
	t.Setenv("JETON_TOKEN", token)
	c, err := client.New(client.FromEnv())
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func (d *deployment) serveInProcess(t *testing.T, h http.Handler) {
	listener, err := net.Listen("tcp", d.address)
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: h, ConnContext: client.ConnContext}}
	server.Start()
	t.Cleanup(server.Close)
}

// mirror is the service. It responds with the headers that it got.
func mirror(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case "/socket":
		echoSocket.ServeHTTP(w, r)
	case "/cookies":
		setCookies(w, r)
	case "/report":
		slowReport(w, r)
	default:
		_ = json.NewEncoder(w).Encode(r.Header)
	}
}
