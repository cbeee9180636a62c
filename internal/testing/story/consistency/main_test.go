// Stories of what nodes accept during revocations, restores and partitions.
package consistency_test

import (
	"testing"

	"jeton/internal/testing/story"
)

func TestMain(m *testing.M) { story.Main(m) }
