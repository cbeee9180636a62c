// Stories of every kind of credential at every entrance.
package conformance_test

import (
	"testing"

	"jeton/cmd/internal/cli/program"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

func TestMain(m *testing.M) {
	if testkit.IsProgram() {
		program.Main("test")
	}
	story.Main(m)
}
