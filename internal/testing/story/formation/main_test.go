// Stories of nodes that form a cluster from their settings, or recover one.
package formation_test

import (
	"testing"

	"jeton/internal/testing/story"
)

func TestMain(m *testing.M) { story.Main(m) }
