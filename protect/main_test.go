package protect

import (
	"testing"

	"jeton/internal/testing/testkit"
)

func TestMain(m *testing.M) {
	testkit.Tune()
	m.Run()
}
