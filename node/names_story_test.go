package node_test

import (
	"fmt"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// A node's name is by default that of its machine, and a certificate can hold only ASCII names.
func TestNodesWithNamesThatAreNoDNSNamesGetAndRenewTheirCertificates(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		var at clock
		names := map[string]string{"node0": "Büro-PC", "node1": "東京"}
		c := nodetest.StartWith(t, 3, nodetest.Options{Tune: func(name string, o *node.Options) {
			at.tune(name, o)
			if own, ok := names[name]; ok {
				o.Settings.NodeName = own
			}
		}})
		c.Nodes[2].Stop()
		names["node2"] = "Ann’s-MacBook"
		c.Nodes[2].Restart()
		c.WaitReady()

		at.pass(300 * 24 * time.Hour)
		for _, n := range c.Nodes {
			c.Eventually("the renewal at "+names[n.Name], func() error {
				numbers := story.Numbers(t, n)
				renewals, failures := numbers["jeton_certificate_renewals_total"], numbers["jeton_certificate_renewal_failures_total"]
				if renewals != 1 || failures != 0 {
					return fmt.Errorf("%v renewals and %v failures", renewals, failures)
				}
				return nil
			})
		}
	})
}
