// Stories of the commands that edit a node's files: users, service tokens, the join secret and password resets.
package files_test

import (
	"testing"

	"jeton/cmd/internal/commandtest"
)

func TestMain(m *testing.M) { commandtest.Main(m) }
