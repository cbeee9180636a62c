//go:build unix

package guards_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/dnstest"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// The story has a private network, so it can use the manual's names and ports.
func TestAutoTLSTakesThreeCommandsAndNoFile(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	dnstest.Run(t, func(dns *dnstest.Server) {
		f := newEmptyFarm(t, dns, 1)
		dns.Add("api1.example")
		f.Must("account", "create", "shop/orders")
		f.Must("account", "create", "shop/web")

		f.Must("service", "create", "shop/orders", "--rule", "web: accounts=shop/web", "--service-url", "https://api1.example:8443", "--tls", "auto")
		f.enrolled("shop/orders", "24h", "guard", "shop/orders", "--listen", "0.0.0.0:8443", "--tls", "auto", "--upstream", f.upstream)
		proxy := f.enrolled("shop/web", "24h", "proxy", "shop/orders=8001")

		testkit.Eventually(t, "a call to pass", func() error { return passes(t.Context(), proxy, "/", discard) })
	})
}

func TestAutoTLSSurvivesANewGuardACARotationAndAnOutage(t *testing.T) {
	runLong(t, func(dns *dnstest.Server) {
		const outage = 40 * time.Second
		f := newEmptyFarm(t, dns, 3)
		orders := f.newEncrypted("orders", outage)
		orders.replaceGuard()

		stop := f.keepCalling()
		f.rotateCA()
		f.restartNodes()
		orders.wantSameRoot()

		// The outage time counts from the guard's last lease, and has a margin for slow clocks.
		const margin = 6 * time.Second
		began, before := time.Now(), orders.balancer.connections()
		f.killNodes()
		for ; time.Since(began) < outage-margin; time.Sleep(200 * time.Millisecond) {
			orders.must("a new connection in the outage", orders.openWebSocket())
		}
		stop()
		f.Logf("%d new connections in the outage", orders.balancer.connections()-before)

		// The guard then refuses calls, but its certificate is still valid.
		testkit.Eventually(t, "the outage time to expire", func() bool { return orders.call() != nil })
		f.Logf("calls passed for %.1f s of an outage time of %s", time.Since(began).Seconds(), outage)
		testkit.WantError(t, orders.call(), "503")
		orders.must("a handshake after the outage time", orders.handshake())

		for _, n := range f.nodes {
			n.Start(f.settings...)
		}
		f.awaitGreen()
		orders.wantSameRoot()
	})
}

// Access tokens have their default lifetime here, so no scheduled login brings a proxy the new root.
func TestAutoTLSFollowsNewRootsWithoutARestart(t *testing.T) {
	runLong(t, func(dns *dnstest.Server) {
		f := newEmptyFarm(t, dns, 3)
		services := []*encrypted{f.newEncrypted("payments", 0), f.newEncrypted("orders", time.Hour)}

		// The proxies' rate limit for logins must not delay a second rotation.
		for _, event := range []string{"rotate-roots", "a second rotate-roots"} {
			f.Must("service", "rotate-roots", "--yes")
			wantNewRoots(event, services)
		}

		f.recoverFirstNode()
		for _, s := range services {
			s.wantSameRoot()
		}

		// This follows docs/operate/backup.md. Guards cannot reach the empty cluster, because it has a different CA.
		backup, passphrase := filepath.Join(f.dir, "backup"), filepath.Join(f.dir, "passphrase")
		f.replace(passphrase, "a passphrase for the CA")
		f.Must("backup", "save", backup, "--passphrase-file", passphrase)
		previousCA := testkit.ReadFile(t, f.caFile)
		f.killNodes()
		f.wipe(f.nodes...)
		f.formCluster()
		// Callers keep trying while the administrator works, so the guards and proxies back off.
		for range 30 {
			for _, s := range services {
				_ = s.call()
			}
			time.Sleep(time.Second)
		}
		f.Must("backup", "restore", backup, "--passphrase-file", passphrase)
		f.replace(f.caFile, previousCA)
		wantNewRoots("the restore", services)
	})
}

func (f *farm) killNodes() {
	for _, n := range f.nodes {
		n.Kill()
	}
}

// recoverFirstNode loses the other nodes, and follows docs/operate/recovery.md.
func (f *farm) recoverFirstNode() {
	f.killNodes()
	f.wipe(f.nodes[1:]...)
	survivor := f.nodes[0]
	args := []string{"node", "recover", "--confirm", "--config", filepath.Join(survivor.Dir, "config"), "-E", "path.data=" + filepath.Join(survivor.Dir, "data")}
	if o := programtest.Finish(f.T, programtest.Command(f.T, args...)); o.Code != 0 {
		f.Fatalf("jeton node recover: %+v", o)
	}
	f.startNode(survivor)
	f.joinOthers()
}

// encrypted is a service with --tls auto. Its caller's proxy reaches its guard through a balancer.
type encrypted struct {
	*farm
	name, address string
	root          string // as `jeton service cert` last printed it
	balancer      *balancer
	guard, proxy  *agent
}

func (f *farm) newEncrypted(name string, outage time.Duration) *encrypted {
	host, caller := name+".example", "shop/"+name+"-caller"
	s := &encrypted{farm: f, name: "shop/" + name, address: host + ":8443", balancer: newBalancer(f.T, f.dns.Add(host)+":8443")}
	f.Must("account", "create", s.name)
	f.Must("account", "create", caller)
	f.Must("service", "create", s.name, "--rule", "web: accounts="+caller, "--service-url", "https://"+s.address, "--tls", "auto",
		"--outage", fmt.Sprintf("%.0fs", outage.Seconds()))
	s.startGuard()
	s.proxy = f.enrolled(caller, "24h", "proxy", s.name+"=0")
	f.proxies = append(f.proxies, s.proxy)
	s.must("the first call", s.call())
	s.root = s.currentRoot()
	return s
}

// startGuard starts a guard on a new machine, and gives it the new connections once it is ready.
func (s *encrypted) startGuard() {
	s.guard = s.enrolled(s.name, "24h", "guard", s.name, "--listen", testkit.FreeAddress(s.T), "--tls", "auto", "--upstream", s.upstream)
	s.balancer.sendTo(strings.TrimPrefix(s.guard.url, "https://"))
}

// replaceGuard lets no call fail. A stream through the previous guard lasts until that guard's drain ends, and is
// then aborted, as it is without TLS.
func (s *encrypted) replaceGuard() {
	const drain = 10 * time.Second
	previous := s.guard
	stream, err := http.Get(s.proxy.url + "/stream")
	s.must("a stream", err)
	defer stream.Body.Close()
	ended := make(chan error, 1)
	go func() { ended <- discard(stream.Body) }()

	s.startGuard()
	began := time.Now()
	s.signal(previous, syscall.SIGTERM)
	testkit.Eventually(s.T, "the stream to end", func() bool {
		s.must("a call during the drain", s.call())
		return len(ended) > 0
	})
	if err, lasted := <-ended, time.Since(began); !errors.Is(err, io.ErrUnexpectedEOF) || lasted < drain {
		s.Fatalf("the stream ends after %s with %v, want an abort after %s", lasted, err, drain)
	}
	s.await("the previous guard to exit", previous.HasEnded)
}

func (s *encrypted) must(what string, err error) {
	s.Helper()
	if err != nil {
		s.Fatalf("%s: %s fails: %v", s.name, what, err)
	}
}

func (s *encrypted) currentRoot() string { return s.Printed(0, "service", "cert", s.name) }

func (s *encrypted) call() error {
	return passes(testkit.Within(s.T, testkit.Patience), s.proxy, "/", discard)
}

// openWebSocket makes the proxy open a new connection, and leaves the connection of its streams alone.
func (s *encrypted) openWebSocket() error {
	before := s.balancer.connections()
	req, _ := http.NewRequestWithContext(testkit.Within(s.T, testkit.Patience), http.MethodGet, s.proxy.url, nil) // the URL is valid
	req.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {"websocket"}}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if opened := s.balancer.connections() - before; resp.StatusCode != http.StatusSwitchingProtocols || opened == 0 {
		return fmt.Errorf("%s, with %d new connections", resp.Status, opened)
	}
	return nil
}

// handshake verifies the guard's certificate with s.root.
func (s *encrypted) handshake() error {
	conn, err := tls.Dial("tcp", s.address, &tls.Config{RootCAs: testkit.CertPool(s.root)})
	if err != nil {
		return err
	}
	return conn.Close()
}

func (s *encrypted) wantSameRoot() {
	s.Helper()
	if s.currentRoot() != s.root {
		s.Fatalf("%s has a different root", s.name)
	}
	testkit.Eventually(s.T, "a call on a new connection", s.openWebSocket)
	s.must("a handshake", s.handshake())
}

// wantNewRoots checks that calls use new roots within ten seconds. A call counts only once the guard has replaced its
// certificate, because until then the guard and the proxy still agree on the previous root.
func wantNewRoots(event string, services []*encrypted) {
	began := time.Now()
	for _, s := range services {
		testkit.Eventually(s.T, "a new certificate for "+s.name, func() bool {
			return errors.As(s.handshake(), new(x509.UnknownAuthorityError))
		})
		replaced := time.Since(began)
		s.balancer.closeConnections()
		testkit.Eventually(s.T, "a call of "+s.name, s.call)
		took := time.Since(began)
		s.Logf("after %s, %s has a new certificate within %.1f s, and calls pass within %.1f s", event, s.name, replaced.Seconds(), took.Seconds())
		if took > 10*time.Second {
			s.Error("that is longer than ten seconds")
		}
		s.must("a WebSocket", s.openWebSocket())
	}
	for _, s := range services {
		s.root = s.currentRoot()
		s.must("a handshake with the new root", s.handshake())
	}
}
