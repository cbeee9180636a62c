package guards_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const (
	withAutoTLS   = `{"url":"https://orders.example","tls":"auto"}`
	tlsWithOutage = `{"url":"https://orders.example","tls":"auto","outage":"1m"}`
)

// startAutoTLS starts a guard that asks one node for certificates. It does not wait.
func startAutoTLS(t *testing.T, c *nodetest.Cluster, n *nodetest.Node, token string) *guarded {
	t.Helper()
	options := client.GuardOptions{AutoTLS: true, Clock: testkit.Machine(t).Clock, Logger: slog.New(slog.NewTextHandler(testkit.Output(t, "a guard"), nil))}
	guard, err := newClient(t, client.Config{URL: n.URL(), Token: client.Static(token)}).Guard(guardedName, http.NotFoundHandler(), options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(guard.Close)
	return &guarded{Guard: guard, t: t, c: c}
}

// nextCertificate waits for a certificate with a different key from previous, which may be nil.
func (g *guarded) nextCertificate(previous *tls.Certificate) (next *tls.Certificate) {
	g.t.Helper()
	g.await("a new certificate", func(s client.GuardStatus) bool {
		next, _ = g.GetCertificate(nil)
		return s.Err == nil && (previous == nil || !bytes.Equal(next.Leaf.RawSubjectPublicKeyInfo, previous.Leaf.RawSubjectPublicKeyInfo))
	})
	return next
}

// wantValid verifies a certificate with the service's present root.
func (g *guarded) wantValid(certificate *tls.Certificate, host string, lifetime time.Duration) {
	g.t.Helper()
	roots := testkit.CertPool(fmt.Append(nil, story.Must(g.t, g.c.Leader(), http.MethodGet, guardedPath+"/_root", "").JSON(g.t)["root"]))
	if _, err := certificate.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: host}); err != nil {
		g.t.Error(err)
	}
	if got := certificate.Leaf.NotAfter.Sub(certificate.Leaf.NotBefore) - 24*time.Hour; got != lifetime {
		g.t.Errorf("the certificate lasts for %v, want %v", got, lifetime)
	}
}

func (g *guarded) wantCertificate(want *tls.Certificate) {
	g.t.Helper()
	if got, _ := g.GetCertificate(nil); got != want {
		g.t.Error("the guard has replaced its certificate")
	}
}

// awaitProblem waits until the fleet's list has a problem and a finding about it, or with "" has no problem.
func awaitProblem(c *nodetest.Cluster, problem, finding string) {
	c.Eventually("the problem "+problem, func() error {
		list := c.Leader().Do(http.MethodGet, "/_jeton/fleet", "").Body
		if strings.Contains(list, `"problem":"`+problem) != (problem != "") || !strings.Contains(list, finding) {
			return fmt.Errorf("the fleet is %s", list)
		}
		return nil
	})
}

func TestAGuardReplacesItsCertificateOnlyForANewRootHostOrOutageTime(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 1, `{"url":"http://Orders.example.:8000"}`) // a service that is about to move
		n := c.Nodes[0]
		g := startAutoTLS(t, c, n, accountToken(t, c, guardedName, "t"))
		certificate := g.nextCertificate(nil)
		g.wantValid(certificate, "orders.example", time.Hour)

		story.Must(t, n, http.MethodPut, guardedPath, withAutoTLS)
		g.await("a lease for the new record", func(s client.GuardStatus) bool { return s.Lease && s.URL == "https://orders.example" })
		time.Sleep(3 * time.Second) // a replacement would take two renewals
		g.wantCertificate(certificate)

		for _, step := range []struct {
			method, path, body, host string
			lifetime                 time.Duration
		}{
			{http.MethodPost, "/_jeton/service_roots/_rotate", "", "orders.example", time.Hour},
			{http.MethodPost, guardedPath + "/_root/_rotate", "", "orders.example", time.Hour},
			{http.MethodPut, guardedPath, `{"url":"https://orders.example","tls_hosts":["API2.example."]}`, "api2.example", time.Hour},
			{http.MethodPut, guardedPath, `{"url":"https://[::1]:8443","tls":"auto"}`, "::1", time.Hour},
			{http.MethodPut, guardedPath, `{"url":"https://[::1]:8443","tls":"auto","outage":"24h"}`, "::1", 25 * time.Hour},
		} {
			story.Must(t, n, step.method, step.path, step.body)
			certificate = g.nextCertificate(certificate)
			g.wantValid(certificate, step.host, step.lifetime)
			g.awaitLease()
		}
	})
}

func TestAGuardReplacesItsKeyEveryTenMinutes(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	if testkit.RealTime {
		t.Skip("the race detector is on, so the wait would really take ten minutes")
	}
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 1, withAutoTLS)
		g := startAutoTLS(t, c, c.Nodes[0], accountToken(t, c, guardedName, "t"))
		first := g.nextCertificate(nil)
		time.Sleep(8 * time.Minute)
		g.wantCertificate(first)
		time.Sleep(2 * time.Minute)
		g.wantValid(g.nextCertificate(first), "orders.example", time.Hour)
	})
}

func TestTheFleetReportsTroubleWithCertificatesBeforeCallersNotice(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 1, `{}`)
		n := c.Nodes[0]
		g := startAutoTLS(t, c, n, accountToken(t, c, guardedName, "t"))
		g.await("no certificate", func(s client.GuardStatus) bool { return strings.Contains(fmt.Sprint(s.Err), "--service-url") })

		story.Must(t, n, http.MethodPut, guardedPath, withAutoTLS)
		certificate := g.nextCertificate(nil)
		awaitProblem(c, "", "")
		startGuard(t, c, guardedName, n).awaitLease()
		awaitProblem(c, "no_auto_tls", "restart that guard with --tls auto")

		story.Must(t, n, http.MethodPut, guardedPath, `{}`)
		awaitProblem(c, "no_certificate", "cannot get a new certificate")
		g.await("stayed ready", func(s client.GuardStatus) bool { return s.Err == nil })
		g.wantCertificate(certificate)
	})
}

func TestANodeWithoutALeaseSignsOnlyUntilTheEndOfTheOutageTime(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.OnlyVirtual(t, "auth.timeout is longer than a guard waits")
	for _, mode := range []string{"lease", "available"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				c, _ := withService(t, 3, tlsWithOutage)
				last, token := c.Nodes[0], accountToken(t, c, guardedName, "t")
				story.Must(t, last, http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.consistency":"`+mode+`"}}`)
				before := startAutoTLS(t, c, last, token)
				long := before.nextCertificate(nil)
				before.awaitLease()
				c.Nodes[1].Drop()
				c.Nodes[2].Drop()
				ends := time.Now().Add(time.Minute)
				before.awaitOutage()

				during := startAutoTLS(t, c, last, token)
				short := during.nextCertificate(nil)
				if short.Leaf.NotAfter.After(ends) {
					t.Errorf("the certificate lasts until %v, and the outage time until %v", short.Leaf.NotAfter, ends)
				}
				time.Sleep(time.Until(ends))
				after := startAutoTLS(t, c, last, token)
				time.Sleep(15 * time.Second)
				before.wantCertificate(long)
				after.wantCertificate(nil)
				if during.Status().Err == nil {
					t.Error("a guard is ready with an expired certificate")
				}

				c.Nodes[1].RestartAtSameAddress()
				c.Nodes[2].RestartAtSameAddress()
				c.WaitReady()
				during.await("the usual lifetime", func(s client.GuardStatus) bool { return time.Until(s.CertificateExpires) > time.Hour/2 })
			})
		})
	}
}

func TestAGuardGetsCertificatesInQuorumMode(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 1, withAutoTLS)
		story.Must(t, c.Nodes[0], http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.consistency":"quorum"}}`)
		g := startAutoTLS(t, c, c.Nodes[0], accountToken(t, c, guardedName, "t"))
		first := g.nextCertificate(nil)
		story.Must(t, c.Nodes[0], http.MethodPost, "/_jeton/service_roots/_rotate", "")
		g.wantValid(g.nextCertificate(first), "orders.example", time.Hour)
	})
}

func TestTheClusterPortRefusesAGuardsCertificate(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 1, `{"url":"https://127.0.0.1:8443","tls":"auto"}`) // the node's own host
		certificate := startAutoTLS(t, c, c.Nodes[0], accountToken(t, c, guardedName, "t")).nextCertificate(nil)
		for _, protocol := range []string{"jeton-raft/1", "jeton-peer/1"} {
			config := &tls.Config{InsecureSkipVerify: true, NextProtos: []string{protocol}, Certificates: []tls.Certificate{*certificate}}
			conn, err := testkit.DialTLS(t, c.Nodes[0].TransportAddress(), config)
			if err == nil { // in TLS 1.3, the refusal follows the client's handshake
				_ = conn.SetDeadline(time.Now().Add(nodetest.Patience))
				_, err = conn.Read(make([]byte, 1))
				_ = conn.Close()
			}
			if !strings.Contains(fmt.Sprint(err), "bad certificate") {
				t.Errorf("%s: %v", protocol, err)
			}
		}
	})
}
