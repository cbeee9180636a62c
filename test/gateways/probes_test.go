//go:build unix

package gateways

import (
	"crypto/tls"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
	generator "jeton/model/gateway"
	"jeton/node/nodetest"
)

// queueTime is how long a late node can queue a probe or a handshake.
const queueTime = 2 * time.Second

// lateNode is a proxy that adds the delays of a late node to a healthy node.
type lateNode struct {
	handshakeDelay, probeDelay time.Duration
	probes                     atomic.Int64 // of /readyz, including abandoned probes
}

// startGateway starts a gateway whose only node is n.
func (n *lateNode) startGateway(t *testing.T, s *site, p program) *gateway {
	if p.name == "nginx" || p.name == "apache" {
		t.Skip("this gateway sends no probes")
	}
	target, err := url.Parse(s.Nodes[0].URL())
	if err != nil {
		t.Fatal(err)
	}
	node := httputil.NewSingleHostReverseProxy(target)
	front := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/readyz" || r.URL.Path == "/livez" {
			time.Sleep(n.probeDelay)
		}
		node.ServeHTTP(w, r)
		if r.URL.Path == "/readyz" {
			n.probes.Add(1)
		}
	}))
	front.TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		time.Sleep(n.handshakeDelay)
		return nil, nil
	}}
	front.StartTLS()
	t.Cleanup(front.Close)
	o := s.complete(generator.Options{NodeName: "example.com"})
	o.Nodes = []string{front.URL}
	return p.start(t, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw}), o)
}

func TestAGatewayKeepsANodeThatAnswersProbesSlowly(t *testing.T) {
	slow(t)
	s := newSite(t, 1, nodetest.Options{})
	eachProgram(t, func(t *testing.T, p program) {
		node := &lateNode{probeDelay: queueTime}
		g := node.startGateway(t, s, p)
		traffic(t, []*gateway{g}, s.ci, nodetest.Patience, func() {
			testkit.Eventually(t, "three slow probes", func() bool { return node.probes.Load() >= 3 })
		})
	})
}

func TestAProbeWaitsForASlowHandshake(t *testing.T) {
	slow(t)
	s := newSite(t, 1, nodetest.Options{})
	eachProgram(t, func(t *testing.T, p program) {
		node := &lateNode{handshakeDelay: queueTime}
		node.startGateway(t, s, p)
		testkit.Eventually(t, "a probe to reach the node", func() bool { return node.probes.Load() > 0 })
	})
}
