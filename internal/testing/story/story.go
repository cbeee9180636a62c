// Package story has the steps that stories with whole nodes share. The stories are the tests
// below cmd/integration, and of package node if they look into a node.
package story

import (
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// Main is the TestMain of a package of stories that run no commands.
func Main(m *testing.M) {
	RelaxTimeouts()
	testkit.Main(m)
}

// RelaxTimeouts gives nodes more time if stories run on the real clock. Only TestMain may call it.
func RelaxTimeouts() {
	if testkit.RealTime {
		// With so many clusters in one process, a round with the leader can take over a second.
		nodetest.Defaults = append(nodetest.Defaults, "auth.timeout=15s")
	}
}
