// Stories of client.Guard and `jeton guard`, and of guards and proxies as a fleet.
package guards_test

import (
	"testing"

	"jeton/cmd/internal/commandtest"
)

func TestMain(m *testing.M) { commandtest.Main(m) }
