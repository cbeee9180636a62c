package tokens_test

import (
	"errors"
	"net/http"
	"runtime"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// guardEachNode runs `jeton guard` once for each node.
func guardEachNode(t *testing.T, c *nodetest.Cluster, service string) map[*nodetest.Node]guardtest.Site {
	over := make(chan struct{})
	upstream := testkit.Serve(t, guardtest.Service(over))
	s := &stage{t: t, c: c}
	s.change(http.MethodPut, "/_security/service/"+service, `{"roles":[]}`)
	token := story.BearerOf(t, s.change(http.MethodPost, "/_security/service/"+service+"/credential/token/guard", ""))
	guards := map[*nodetest.Node]guardtest.Site{}
	for _, n := range c.Nodes {
		address := testkit.FreeAddress(t)
		commandtest.Start(t, []string{"JETON_TOKEN=" + token}, "guard", service, "--url", n.URL(), "--listen", address, "--upstream", upstream.URL)
		guards[n] = guardtest.Site{T: t, URL: "http://" + address}
	}
	t.Cleanup(func() { close(over) }) // before the guards stop, because they wait for open streams
	c.Eventually("a guard at each node", func() error {
		list, ready := c.Nodes[0].Do(http.MethodGet, "/_jeton/guards", "").Body, `"has_lease":true`
		if runtime.GOOS != "linux" {
			ready = `"has_lease":`
		}
		if strings.Count(list, ready) != len(c.Nodes) {
			return errors.New(list)
		}
		return nil
	})
	return guards
}

// atGuards opens a stream at each guard, and returns the guards as an entrance for POST /orders/7.
func (s *stage) atGuards(credential nodetest.Option) []attempt {
	if s.guards == nil {
		return nil
	}
	for _, g := range s.guards {
		if open, status := g.TryStream(http.MethodPost, "/orders/7", credential); open != nil {
			s.streams = append(s.streams, open)
		} else if !isOverloaded(status) && !s.hasExpired() {
			s.t.Errorf("a stream at a guard begins with status %d", status)
		}
	}
	return []attempt{{"a guard", func(n *nodetest.Node) int { return s.guards[n].Call(http.MethodPost, "/orders/7", credential) }}}
}

func (s *stage) expectStreamsToEnd() {
	s.t.Helper()
	for _, open := range s.streams {
		if s.merelyExpires {
			open.StaysOpen(s.t, guardtest.SeveralRechecks/3)
		} else {
			open.IsAborted(s.t)
		}
	}
	s.streams = nil
}
