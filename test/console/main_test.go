package console

import (
	"testing"

	"jeton/internal/testing/testkit"
)

func TestMain(m *testing.M) {
	testkit.Parallel = 2 // each story has a browser
	testkit.Main(m)
}
