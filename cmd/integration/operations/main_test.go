// Stories of the audit log, metrics, scheduled backups and `jeton status`, and of nodes whose clocks, settings
// or files differ.
package operations_test

import (
	"testing"

	"jeton/cmd/internal/commandtest"
)

func TestMain(m *testing.M) { commandtest.Main(m) }
