package node_test

import (
	"testing"

	"jeton/internal/story"
)

func TestMain(m *testing.M) { story.Main(m) }
