// Package story has the steps that stories with whole nodes share. The stories are the tests of the
// packages below it, and of package node if they look into a node.
package story

import (
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// Main is the TestMain of a package of stories.
func Main(m *testing.M) {
	if testkit.RealTime {
		// With so many clusters in one process, a round with the leader can take over a second.
		nodetest.Defaults = append(nodetest.Defaults, "auth.timeout=15s")
	}
	testkit.Main(m)
}
