// Stories of somebody who may only read: what changed, who has access, and how services are called.
package review_test

import (
	"testing"

	"jeton/internal/testing/story"
)

func TestMain(m *testing.M) { story.Main(m) }
