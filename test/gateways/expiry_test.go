//go:build unix

package gateways

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
	"jeton/test/releases"
)

// expirySite is a service whose caller may always use /orders, and may use /admin for a while.
type expirySite struct {
	*processes
	token             string
	node              *gateway // the first node's own check
	entrances, guards []*gateway
}

func TestARuleExpiresAtEveryEnforcementPoint(t *testing.T) {
	slow(t)
	need(t, "nginx")
	i := newExpirySite(t)
	t.Run("in a healthy cluster", func(t *testing.T) {
		i.expireAfter(t, 10*time.Second, http.StatusForbidden, func() {})
	})
	// A node without a majority cannot know whether the expiry was postponed, so it answers 503.
	t.Run("during the outage time", func(t *testing.T) {
		i.expireAfter(t, 30*time.Second, http.StatusServiceUnavailable, func() {
			signal(t, i.nodes[1].Cmd.Process, syscall.SIGKILL)
			signal(t, i.nodes[2].Cmd.Process, syscall.SIGKILL)
			testkit.Eventually(t, "the last node to lose its lease", func() bool {
				return i.node.withURL(i.urls[0]).ask("GET", "/_jeton/auth?account=*", "", bearer(i.token)...).status == http.StatusServiceUnavailable
			})
		})
	})
}

func (g *gateway) withURL(url string) *gateway {
	return &gateway{name: g.name, url: url, client: g.client}
}

func newExpirySite(t *testing.T) expirySite {
	old := programtest.Release(t, releases.Latest)
	i := expirySite{processes: startProcesses(t)}
	i.leader(t)
	tokenOf := func(account string) string {
		i.jeton(t, "account", "create", account)
		return strings.TrimSpace(i.jeton(t, "token", "create", account+"/t"))
	}
	i.token = tokenOf("shop/web")
	i.jeton(t, "service", "create", "shop/orders", "--outage", "1h", "--rule", "web: accounts=shop/web paths=/orders")
	upstream, ca, own := newService(t, guardtest.Service(t.Context().Done())), []byte(i.jeton(t, "ca", "cert")), tokenOf("shop/orders")

	for name, program := range map[string]string{"the guard": i.binary, "the guard of the latest release": old} {
		address := testkit.FreeAddress(t)
		cmd := exec.Command(program, "guard", "shop/orders", "--listen", address, "--upstream", upstream)
		cmd.Env = slices.Concat(i.env[:2], []string{"JETON_TOKEN=" + own})
		i.guards = append(i.guards, &gateway{name: name, url: "http://" + address, log: serve(t, cmd, address), client: newClient(t)})
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	i.node = &gateway{name: "the node", url: i.urls[0] + "/_jeton/check/shop/orders", client: newClient(t)}
	i.node.client.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}
	address := testkit.FreeAddress(t)
	config := i.jeton(t, "gateway", "nginx", "--require", "service=shop/orders", "--upstream", upstream, "--listen", address)
	i.entrances = append([]*gateway{i.node, nginx.run(t, address, config, "", ca)}, i.guards...)
	return i
}

// admitUntil sets the expiry, and waits until both guards cache the caller's permanent access again.
func (i expirySite) admitUntil(t *testing.T, expires time.Time) {
	i.jeton(t, "service", "update", "shop/orders", "--rule", "incident: accounts=shop/web expires="+expires.Format(time.RFC3339Nano))
	testkit.Eventually(t, "two guards with a cache", func() error {
		for _, g := range i.guards {
			g.ask("GET", "/orders", "", bearer(i.token)...)
		}
		if shown := i.jeton(t, "service", "show", "shop/orders", "-o", "json"); strings.Count(shown, `"has_lease": true`) != len(i.guards) || strings.Contains(shown, `"cached_credentials": 0`) {
			return fmt.Errorf("the service is %s", shown)
		}
		return nil
	})
}

// expireAfter opens streams, brings the expiry forward, causes the fault, and then calls until after the expiry.
func (i expirySite) expireAfter(t *testing.T, lifetime time.Duration, refusal int, fault func()) {
	i.admitUntil(t, time.Now().Add(time.Hour))
	var temporary, permanent []guardtest.Stream
	for _, g := range i.guards {
		site := guardtest.Site{T: t, URL: g.url}
		temporary = append(temporary, site.Stream("GET", "/admin", nodetest.Bearer(i.token)))
		permanent = append(permanent, site.Stream("GET", "/orders", nodetest.Bearer(i.token)))
	}
	expires := time.Now().Add(lifetime)
	i.admitUntil(t, expires)
	fault()
	var callers sync.WaitGroup
	for _, g := range i.entrances {
		callers.Go(func() { i.callAcross(t, g, expires, refusal) })
	}
	for n, stream := range temporary {
		callers.Go(func() { awaitClosing(t, i.guards[n], stream, expires) })
	}
	callers.Wait()
	for _, stream := range permanent {
		stream.StaysOpen(t, guardtest.SeveralRechecks)
	}
}

// awaitClosing only logs the delay, which a test in virtual time bounds.
func awaitClosing(t *testing.T, g *gateway, stream guardtest.Stream, expires time.Time) {
	select {
	case err := <-stream:
		if time.Now().Before(expires) {
			t.Errorf("%s closed its stream before the expiry: %v", g.name, err)
		}
		t.Logf("%s closed its stream %v after the expiry", g.name, time.Since(expires).Round(time.Millisecond))
	case <-time.After(time.Until(expires) + nodetest.Patience):
		t.Errorf("%s keeps its stream open", g.name)
	}
}

func (i expirySite) callAcross(t *testing.T, g *gateway, expires time.Time, refusal int) {
	const laterCalls = 5
	before, after := 0, 0
	for pace := time.Tick(20 * time.Millisecond); after < laterCalls && !t.Failed(); <-pace {
		sent := time.Now()
		switch r := g.ask("GET", "/admin", "", bearer(i.token)...); {
		case time.Now().Before(expires):
			before++
			r.has(t, g.name+" before the expiry", http.StatusOK)
		case sent.After(expires):
			after++
			r.has(t, g.name+" after the expiry", refusal)
		}
		g.ask("GET", "/orders", "", bearer(i.token)...).has(t, g.name+" by the permanent rule", http.StatusOK)
	}
	if before == 0 {
		t.Errorf("the rule expired before the first call at %s", g.name)
	}
	t.Logf("%s admitted %d calls before the expiry, and refused %d after it", g.name, before, after)
}
