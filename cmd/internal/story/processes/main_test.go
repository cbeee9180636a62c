// Stories of clusters whose nodes are processes: crashes, copies, machines and the README's commands.
package processes_test

import (
	"testing"

	"jeton/cmd/internal/cli/program"
	"jeton/internal/testing/programtest"
)

const exitOK, exitFailed = 0, 1

func TestMain(m *testing.M) {
	programtest.Main(m, func() { program.Main("dev") })
}
