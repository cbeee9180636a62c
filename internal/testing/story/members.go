package story

import (
	"fmt"
	"log/slog"
	"net/http"
	"path/filepath"
	"testing"

	"jeton/node"
	"jeton/node/nodetest"
)

// Paths that describe the members.
const (
	Members       = "/_jeton/nodes"
	ClusterHealth = "/_cluster/health"
)

// UUID is the cluster's, as the node answers it.
func UUID(t *testing.T, n *nodetest.Node) string {
	t.Helper()
	text, _ := n.Do(http.MethodGet, "/", "").JSON(t)["cluster_uuid"].(string)
	return text
}

// WantOneCluster waits until the nodes are ready and all members vote, and returns
// the cluster's uuid.
func WantOneCluster(t *testing.T, c *nodetest.Cluster, members int) string {
	t.Helper()
	c.WaitReady()
	first := UUID(t, c.Running()[0])
	for _, n := range c.Running() {
		if got := UUID(t, n); got != first || first == "" {
			t.Errorf("%s is of cluster %q, %s of %q", n.Name, got, c.Running()[0].Name, first)
		}
		c.Eventually("all members at "+n.Name, func() error {
			if voters, all := n.Voters(); voters != members || all != members {
				return fmt.Errorf("%d of %d vote, of %d", voters, all, members)
			}
			return nil
		})
	}
	return first
}

// Healthy waits until every running node reports the status and the failure tolerance.
func Healthy(t *testing.T, c *nodetest.Cluster, status string, tolerance int) {
	t.Helper()
	for _, n := range c.Running() {
		c.Eventually(fmt.Sprintf("%s with a tolerance of %d at %s", status, tolerance, n.Name), func() error {
			a := n.Do(http.MethodGet, ClusterHealth, "")
			if h := a.JSON(t); h["status"] != status || h["failure_tolerance"] != float64(tolerance) {
				return fmt.Errorf("%s", a.Body)
			}
			return nil
		})
	}
}

// Vote promotes or demotes a member.
func Vote(t *testing.T, at *nodetest.Node, name, action string) {
	t.Helper()
	WantStatus(t, http.StatusOK, at.Do(http.MethodPost, Members+"/"+name+"/"+action, ""), action+" of "+name)
}

// DataDir is the node's path.data.
func DataDir(n *nodetest.Node) string { return filepath.Join(n.Dir, "data") }

// RecoverOptions recover a cluster from the node, which must be stopped.
func RecoverOptions(n *nodetest.Node) node.RecoverOptions {
	return node.RecoverOptions{Dir: DataDir(n), NodeName: n.Name, Logger: slog.New(slog.DiscardHandler)}
}
