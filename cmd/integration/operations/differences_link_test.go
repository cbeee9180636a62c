package operations_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const slowLink = 2_000_000 // bits per second

func startWithGates(t *testing.T, nodes int) *world {
	return &world{t: t, Cluster: nodetest.StartWith(t, nodes, nodetest.Options{Gates: true})}
}

// storeLargestRoles commits entries of nearly 1 MiB each, which leave at most six roles.
func (w *world) storeLargestRoles(entries int) {
	for i := range entries {
		story.Must(w.t, w.Nodes[0], http.MethodPut, fmt.Sprint("/_security/role/large", i%6), story.RoleOfSize(mib-2000))
	}
}

// changeUntilCaughtUp creates a token every second, until the node accepts the newest token.
func (w *world) changeUntilCaughtUp(n *nodetest.Node) {
	w.t.Helper()
	for i := range 180 {
		token := story.Create(w.t, w.Nodes[0], fmt.Sprint("small", i))
		if a, err := n.Try(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(token)); err == nil && a.Status == http.StatusOK {
			return
		}
		time.Sleep(time.Second) // the pace of the changes
	}
	w.t.Fatalf("%s has not caught up", n.Name)
}

func TestAReplicaCatchesUpOverASlowLink(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := startWithGates(t, 2)
		leader, replica := w.Nodes[0], w.Nodes[1]
		story.Vote(t, leader, replica.Name, "_demote")
		replica.Stop()
		w.storeLargestRoles(8)
		replica.Throttle(slowLink)
		replica.Restart()

		w.prints(leader, "status", "catching_up", "warning: node1 is catching up")
		w.changeUntilCaughtUp(replica)
		w.prints(leader, "status -o json", `"attention": []`)
	})
}

func TestAMemberJoinsOverASlowLink(t *testing.T) {
	t.Parallel()
	testkit.OnlyIn(t, testkit.Slow)
	testkit.Virtual(t, func(t *testing.T) {
		w := startWithGates(t, 1)
		w.storeLargestRoles(40) // the member needs a snapshot, and at least eight entries after it
		token, member := w.JoinToken(), w.Prepare("node1")
		member.Throttle(slowLink)
		if err := member.TryStart(token); err != nil {
			t.Fatal(err)
		}

		w.prints(w.Nodes[0], "status", "is yellow", "node1 is catching up")
		w.changeUntilCaughtUp(member)
		w.health(member, "green")
	})
}
