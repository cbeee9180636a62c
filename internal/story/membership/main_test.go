// Stories of nodes that join, restart and leave.
package membership_test

import (
	"testing"

	"jeton/internal/story"
)

func TestMain(m *testing.M) { story.Main(m) }
