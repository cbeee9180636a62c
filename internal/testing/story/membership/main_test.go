// Stories of nodes that join, restart and leave.
package membership_test

import (
	"testing"

	"jeton/internal/testing/story"
)

func TestMain(m *testing.M) { story.Main(m) }
