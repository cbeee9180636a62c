package node_test

import (
	"testing"

	"jeton/internal/testing/story"
)

func TestMain(m *testing.M) { story.Main(m) }
