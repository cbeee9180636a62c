package story

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"jeton/node/nodetest"
)

// Leased waits until every node has a lease.
func Leased(t *testing.T, c *nodetest.Cluster) {
	t.Helper()
	LeasedFor(t, c, time.Hour)
}

// LeasedFor waits until every node has a lease, and none has a longer one.
func LeasedFor(t *testing.T, c *nodetest.Cluster, most time.Duration) {
	t.Helper()
	for _, n := range c.Running() {
		c.Eventually("a lease at "+n.Name, func() error {
			if left := Numbers(t, n)["jeton_lease_remaining_seconds"]; left <= 0 || left > most.Seconds() {
				return fmt.Errorf("%v s are left of it", left)
			}
			return nil
		})
	}
}

// WithGates starts three nodes that can be cut off, with a lease of that length.
func WithGates(t *testing.T, lease time.Duration) *nodetest.Cluster {
	t.Helper()
	c := nodetest.StartWith(t, 3, nodetest.Options{Gates: true, Settings: []string{"auth.timeout=300ms", QuickHashing}})
	Must(t, c.Nodes[0], http.MethodPut, ClusterSettings, fmt.Sprintf(`{"persistent":{"auth.lease":"%dms"}}`, lease.Milliseconds()))
	LeasedFor(t, c, lease)
	return c
}

// Numbers are the metrics of a node, by name and labels.
func Numbers(t *testing.T, n *nodetest.Node, options ...nodetest.Option) map[string]float64 {
	t.Helper()
	a := n.Do(http.MethodGet, "/metrics", "", options...)
	if kind := a.Header.Get("Content-Type"); a.Status != http.StatusOK || !strings.HasPrefix(kind, "text/plain; version=0.0.4") {
		t.Fatalf("metrics of %s: %d %q %s", n.Name, a.Status, kind, a.Body)
	}
	found := map[string]float64{}
	for line := range strings.Lines(a.Body) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		at := strings.LastIndexByte(line, ' ')
		value, err := strconv.ParseFloat(strings.TrimSpace(line[at+1:]), 64)
		if err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		found[line[:at]] = value
	}
	return found
}

// Total sums the series of a metric whose labels contain all of the strings.
func Total(metrics map[string]float64, name string, labels ...string) (total float64) {
	for series, value := range metrics {
		if (series == name || strings.HasPrefix(series, name+"{")) && LineWith(series, labels...) {
			total += value
		}
	}
	return total
}
