//go:build unix

package callers_test

import (
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// company returns a function that starts clusters, all of which have the same certificate from the company's CA.
func company(t *testing.T) func(nodes int) *site {
	files := testkit.CompanyCertificate(t, "127.0.0.1")
	return func(nodes int) *site {
		c := nodetest.StartWith(t, nodes, nodetest.Options{Settings: []string{story.TokenServiceOn, story.AuditOn,
			"xpack.security.http.ssl.enabled=true", "xpack.security.http.ssl.certificate=" + files.Certificate, "xpack.security.http.ssl.key=" + files.Key}})
		c.Trust([]byte(testkit.ReadFile(t, files.CA)))
		s := &site{T: t, cluster: c, caFile: files.CA}
		s.furnish(c.Nodes[0].URL())
		return s
	}
}

// takeOver forwards the TCP connections of an address to the site's first node, until the listener is closed.
func (s *site) takeOver(address string) net.Listener {
	listener, target := testkit.Listen(s.T, address), s.cluster.Nodes[0].ClientAddress()
	pipe := func(to, from net.Conn) {
		defer to.Close()
		_, _ = io.Copy(to, from)
	}
	go func() {
		for in, err := listener.Accept(); err == nil; in, err = listener.Accept() {
			if out, err := testkit.Machine(s.T).DialContext(s.Context(), "tcp", target); err != nil {
				in.Close()
			} else {
				go pipe(in, out)
				go pipe(out, in)
			}
		}
	}()
	return listener
}

func (s *site) wantNoForeignToken() {
	s.Helper()
	if n := strings.Count(s.admin.Succeeds("jeton audit -o json").Stdout, "authentication_failed"); n > 0 {
		s.Errorf("the cluster has received a different cluster's tokens %d times", n)
	}
}

func TestMachinesSkipADifferentClusterAtTheAddressOfAMember(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		start := company(t)
		production := start(3)
		production.ann.Succeeds(createService)
		guard, proxy := production.enroll("shop/orders/a"), production.enroll("shop/web/a")
		call, _ := production.serve(guard, proxy)

		staging, lost := start(1), production.cluster.Nodes[0]
		lost.Stop()
		defer staging.takeOver(lost.ClientAddress()).Close()
		time.Sleep(2 * time.Minute)
		call()
		production.machine("").Succeeds("jeton token renew --identity " + guard)
		staging.wantNoForeignToken()
	})
}

func TestANewClusterAtTheSameAddressGetsTokensOnlyAfterARestore(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		start, backup := company(t), filepath.Join(t.TempDir(), "backup")
		s := start(1)
		s.ann.Succeeds(createService)
		guard, proxy := s.enroll("shop/orders/a"), s.enroll("shop/web/a")
		call, _ := s.serve(guard, proxy)
		s.admin.Succeeds("jeton backup save " + backup)

		for range 2 { // the second new cluster does not descend from the first new cluster
			lost := s.cluster.Nodes[0]
			lost.Stop()
			s = start(1)
			defer s.takeOver(lost.ClientAddress()).Close()
			time.Sleep(2 * time.Minute)
			s.wantNoForeignToken()
			s.machine("").Exits(1, "jeton token renew --identity "+guard, "a different cluster", "jeton enroll --replace")

			s.admin.Succeeds("jeton backup restore --yes " + backup)
			time.Sleep(2 * time.Minute)
			call()
		}
	})
}
