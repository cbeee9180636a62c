// Stories of services and their rules, gateways, teams, `jeton apply`, and access reviews.
package services_test

import (
	"testing"

	"jeton/cmd/internal/commandtest"
)

func TestMain(m *testing.M) { commandtest.Main(m) }
