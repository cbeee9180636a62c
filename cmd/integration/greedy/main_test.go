// The story of a team that stays within every limit, and takes all that it can at every route.
package greedy_test

import (
	"testing"

	"jeton/internal/testing/story"
)

func TestMain(m *testing.M) { story.Main(m) }
