package node_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// clock is a clock that the test sets.
type clock struct{ ahead atomic.Int64 }

func (c *clock) now() time.Time { return time.Now().Add(time.Duration(c.ahead.Load())) }

func (c *clock) pass(d time.Duration) { c.ahead.Add(int64(d)) }

func (c *clock) tune(_ string, o *node.Options) { o.Now = c.now }

// logBook collects the log of nodes.
type logBook struct{ testkit.Log }

func (b *logBook) tune(_ string, o *node.Options) {
	o.Logger = slog.New(slog.NewTextHandler(b, nil))
}

// shown is the certificate that a client sees on a new connection, verified at the given time.
func shown(t *testing.T, n *nodetest.Node, ca []byte, now func() time.Time) *x509.Certificate {
	t.Helper()
	cert, err := tryShown(t, n, ca, now)
	if err != nil {
		t.Fatalf("a client that trusts the CA: %v", err)
	}
	return cert
}

func tryShown(t *testing.T, n *nodetest.Node, ca []byte, now func() time.Time) (*x509.Certificate, error) {
	config := &tls.Config{RootCAs: testkit.CertPool(ca), Time: now}
	conn, err := testkit.DialTLS(t, n.URL()[len("https://"):], config)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates[0], nil
}

func TestCertificatesAreRenewedBeforeTheyExpire(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		var at clock
		c := nodetest.StartWith(t, 2, nodetest.Options{Settings: []string{"xpack.security.http.ssl.enabled=true"}, Tune: at.tune})
		ca := c.CACert()
		for year := range 3 {
			at.pass(300 * 24 * time.Hour) // of 365 days; two thirds are over after 243
			for _, n := range c.Nodes {
				c.Eventually("a certificate for longer", func() error {
					if end := shown(t, n, ca, at.now).NotAfter; end.Before(at.now().Add(364 * 24 * time.Hour)) {
						return fmt.Errorf("%s has one until %s", n.Name, end)
					}
					return nil
				})
			}
			if year == 1 { // new connections between the nodes
				c.Nodes[1].Stop()
				c.Nodes[1].Restart()
				c.WaitReady()
			}
		}
	})
}

// This happens after a bootstrap on a machine whose clock was two years ahead.
func TestACertificateThatIsNotValidYetIsReplaced(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		var at clock
		c := nodetest.StartWith(t, 2, nodetest.Options{Settings: []string{"xpack.security.http.ssl.enabled=true"}, Tune: at.tune})
		ca := c.CACert()
		at.pass(-2 * 365 * 24 * time.Hour)
		for _, n := range c.Nodes {
			c.Eventually("a certificate that clients accept", func() error {
				_, err := tryShown(t, n, ca, at.now)
				return err
			})
		}
	})
}

func TestTheLogWarnsWhenClientsRefuseTheDatesOfAGivenCertificate(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		var at clock
		var log logBook
		dir := t.TempDir()
		writePair(t, dir, "for two hours")
		options := withGivenPair(dir, &log)
		logged := options.Tune
		options.Tune = func(name string, o *node.Options) {
			logged(name, o)
			at.tune(name, o)
		}
		c := nodetest.StartWith(t, 1, options)
		for _, s := range []struct {
			later   time.Duration
			problem string
		}{{-2 * time.Hour, "is not valid yet"}, {2*time.Hour + 55*time.Minute, "expires soon"}, {time.Hour, "has expired"}} {
			at.pass(s.later)
			c.Eventually("the warning", func() error {
				if log.Count("the certificate of xpack.security.http.ssl.certificate "+s.problem) != 1 {
					return errors.New(s.problem)
				}
				return nil
			})
		}
	})
}

func TestAFailedRenewalIsReportedAndTriedAgain(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		var at clock
		var log logBook
		c := nodetest.StartWith(t, 1, nodetest.Options{Tune: func(name string, o *node.Options) {
			at.tune(name, o)
			log.tune(name, o)
		}})
		n := c.Nodes[0]
		const expiry = `jeton_certificate_expiry_timestamp_seconds{kind="node"}`
		before := story.Numbers(t, n)
		if left := before[expiry] - float64(at.now().Unix()); left < 364*24*3600 {
			t.Errorf("the certificate is good for %v s", left)
		}
		restore := obstruct(t, filepath.Join(n.Dir, "data", "node.crt"))
		at.pass(300 * 24 * time.Hour)
		c.Eventually("the failure to be counted", func() error {
			if now := story.Numbers(t, n); now["jeton_certificate_renewal_failures_total"] != 1 || now[expiry] != before[expiry] {
				return fmt.Errorf("%v failures", now["jeton_certificate_renewal_failures_total"])
			}
			return nil
		})
		if log.Count("level=WARN msg=\"cannot renew this node's certificate; trying again\"") != 1 {
			t.Error("there is not one warning")
		}
		restore()
		at.pass(time.Minute)
		c.Eventually("the renewal", func() error {
			now := story.Numbers(t, n)
			if now["jeton_certificate_renewals_total"] != 1 || now[expiry] < before[expiry]+299*24*3600 {
				return fmt.Errorf("%v renewals", now["jeton_certificate_renewals_total"])
			}
			return nil
		})
	})
}

// The other nodes know a node by its key, and would reject another key.
func TestARenewalForAnotherKeyIsRefused(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		var at clock
		c := nodetest.StartWith(t, 1, nodetest.Options{Tune: at.tune})
		n := c.Nodes[0]
		file := filepath.Join(n.Dir, "data", "node.key")
		own, certificate := onDisk(t, n, "node.key"), onDisk(t, n, "node.crt")
		another, _ := keyAndRequest(t)
		count := func(metric string, want float64) {
			t.Helper()
			c.Eventually(metric, func() error {
				if got := story.Numbers(t, n)[metric]; got != want {
					return fmt.Errorf("%v, want %v", got, want)
				}
				return nil
			})
		}
		if err := os.WriteFile(file, another, 0o600); err != nil {
			t.Fatal(err)
		}
		at.pass(300 * 24 * time.Hour)
		count("jeton_certificate_renewal_failures_total", 1)
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
		at.pass(time.Minute)
		count("jeton_certificate_renewal_failures_total", 2)
		if _, err := os.Stat(file); err == nil || onDisk(t, n, "node.crt") != certificate {
			t.Error("the node has made itself another key, or a certificate for one")
		}
		if err := os.WriteFile(file, []byte(own), 0o600); err != nil {
			t.Fatal(err)
		}
		at.pass(time.Minute)
		count("jeton_certificate_renewals_total", 1)
	})
}
