// Stories of roles and SSO users: how they sign in, how they call services, and how they are offboarded.
package people_test

import (
	"testing"

	"jeton/cmd/internal/commandtest"
)

func TestMain(m *testing.M) { commandtest.Main(m) }
