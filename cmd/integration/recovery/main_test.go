// Stories of backups, damaged disks, states that differ, and `jeton node recover`.
package recovery_test

import (
	"testing"

	"jeton/cmd/internal/commandtest"
)

func TestMain(m *testing.M) { commandtest.Main(m) }
