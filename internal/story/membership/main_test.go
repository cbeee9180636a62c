// Stories of nodes that form, join, leave and recover a cluster.
package membership_test

import (
	"testing"

	"jeton/internal/story"
)

func TestMain(m *testing.M) { story.Main(m) }
