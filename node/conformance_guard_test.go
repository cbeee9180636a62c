package node_test

import (
	"net/http"
	"testing"

	jeton "jeton/client"
	"jeton/node/nodetest"
)

func guardEachNode(t *testing.T, c *nodetest.Cluster, service string) map[*nodetest.Node]*guarded {
	guards := map[*nodetest.Node]*guarded{}
	for _, n := range c.Nodes {
		guards[n] = startGuard(t, c, service, n)
		guards[n].await("a lease", func(s jeton.GuardStatus) bool { return s.Lease })
	}
	return guards
}

// atGuards opens a stream at each guard, and returns the guards as an entrance for POST /orders/7.
func (s *stage) atGuards(credential nodetest.Option) []attempt {
	if s.guards == nil {
		return nil
	}
	for _, g := range s.guards {
		if open, status := g.tryStream(http.MethodPost, "/orders/7", credential); open != nil {
			s.streams = append(s.streams, open)
		} else if status != http.StatusServiceUnavailable && !s.hasExpired() {
			s.t.Errorf("a stream at a guard begins with status %d", status)
		}
	}
	return []attempt{{"a guard", func(n *nodetest.Node) int { return s.guards[n].call(http.MethodPost, "/orders/7", credential) }}}
}

func (s *stage) expectStreamsToEnd() {
	s.t.Helper()
	for _, open := range s.streams {
		if s.merelyExpires {
			open.staysOpen(s.t, severalRechecks/3)
		} else {
			open.isAborted(s.t)
		}
	}
	s.streams = nil
}
