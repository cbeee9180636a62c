// Stories of every kind of credential at every entrance.
package conformance_test

import (
	"testing"

	"jeton/internal/testing/story"
)

func TestMain(m *testing.M) { story.Main(m) }
