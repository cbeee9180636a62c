// Stories of nodes that form a cluster, join and leave, and of what nodes accept during revocations, restores
// and partitions.
package cluster_test

import (
	"testing"

	"jeton/cmd/internal/commandtest"
)

func TestMain(m *testing.M) { commandtest.Main(m) }
