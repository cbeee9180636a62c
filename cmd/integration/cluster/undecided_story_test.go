package cluster_test

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// A client behind a TCP load balancer reaches another node only with a new connection.
func TestANodeThatCannotDecideGivesUpItsConnections(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{"auth.timeout=100ms", "xpack.security.http.ssl.enabled=true"}})
		c.Trust(c.CACert())
		n := c.Nodes[0]
		bearer := "Bearer " + story.Create(t, n, "token")
		story.Must(t, n, http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.consistency":"quorum"}}`)
		roots := testkit.CertPool(c.CACert())
		c.Nodes[1].Stop()
		c.Nodes[2].Stop()

		for _, major := range []int{1, 2} {
			var dials atomic.Int32
			transport := &http.Transport{
				TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: major == 2,
				DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
					dials.Add(1)
					return testkit.Machine(t).DialContext(ctx, network, address)
				},
			}
			defer transport.CloseIdleConnections()
			for _, path := range []string{"/_jeton/auth?account=*", story.WhoAmI} {
				before := dials.Load()
				c.Eventually("a new connection", func() error {
					r, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, n.URL()+path, nil)
					r.Header.Set("Authorization", bearer)
					r.Header.Set("Cookie", "large="+strings.Repeat("x", 32<<10))
					res, err := transport.RoundTrip(r)
					if err != nil {
						return err
					}
					_ = res.Body.Close()
					if res.StatusCode != http.StatusServiceUnavailable || res.Header.Get("Retry-After") == "" || res.ProtoMajor != major {
						t.Fatalf("%s over HTTP/%d: %s %s %v", path, major, res.Proto, res.Status, res.Header)
					}
					if dials.Load() < before+2 {
						return errors.New("the node has kept the connection")
					}
					return nil
				})
			}
		}
	})
}
