// Stories of accounts, service tokens, OAuth and workload identity, and of every kind of credential at every
// enforcement point.
package tokens_test

import (
	"testing"

	"jeton/cmd/internal/commandtest"
)

func TestMain(m *testing.M) { commandtest.Main(m) }
