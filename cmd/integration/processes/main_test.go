// Stories of clusters whose nodes are processes: crashes, copies, machines and the README's commands.
package processes_test

import (
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
)

func TestMain(m *testing.M) {
	testkit.Parallel = 6 // these wait for real timeouts
	commandtest.Main(m)
}
