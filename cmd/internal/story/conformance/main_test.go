// Stories of every kind of credential at every entrance.
package conformance_test

import (
	"os"
	"testing"

	"jeton/cmd/internal/cli/program"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

func TestMain(m *testing.M) {
	if testkit.IsProgram() {
		os.Exit(program.Run("test", os.Args, os.Stdin, os.Stdout, os.Stderr, os.Environ()))
	}
	story.Main(m)
}
