package conformance_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// guardEachNode runs `jeton guard` once for each node.
func guardEachNode(t *testing.T, c *nodetest.Cluster, service string) map[*nodetest.Node]guardtest.Site {
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	over := make(chan struct{})
	upstream := httptest.NewServer(guardtest.Service(over))
	t.Cleanup(upstream.Close)
	t.Cleanup(func() { close(over) })
	s := &stage{t: t, c: c}
	s.change(http.MethodPut, "/_security/service/"+service, `{"roles":[]}`)
	token := story.BearerOf(t, s.change(http.MethodPost, "/_security/service/"+service+"/credential/token/guard", ""))
	guards := map[*nodetest.Node]guardtest.Site{}
	for _, n := range c.Nodes {
		address := testkit.FreeAddress(t)
		cmd := exec.Command(program, "guard", service, "--url", n.URL(), "--listen", address, "--upstream", upstream.URL)
		cmd.Env, cmd.Stderr = append(os.Environ(), testkit.AsProgram(), "JETON_TOKEN="+token), testkit.Output(t, "the guard at "+n.Name)
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
		guards[n] = guardtest.Site{T: t, URL: "http://" + address}
	}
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
		} else if status != http.StatusServiceUnavailable && !s.hasExpired() {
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
