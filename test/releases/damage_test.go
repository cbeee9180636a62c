package releases

import (
	"os"
	"testing"
)

func TestANodeThatFindsDamageAmongNodesOfTheLatestReleaseAsksToBeReplaced(t *testing.T) {
	nodes := newCluster(t, release(t, latestRelease))
	n := nodes[1]
	n.stop()
	must(t, os.Truncate(n.path("data", "raft", "raft.db"), 0))
	n.launch(current(t))
	n.process.WaitLogged("the cluster is below feature level 13, so replace the node")
	n.stop()
	n.process.ForgetLog() // its alarm is not a false one
}
