package clients

import (
	"testing"

	"jeton/internal/testing/testkit"
)

func TestMain(m *testing.M) { testkit.Main(m) }
