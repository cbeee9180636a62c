// Stories of users, tokens and OAuth, as Elasticsearch documents them.
package credentials_test

import (
	"testing"

	"jeton/internal/testing/story"
)

func TestMain(m *testing.M) { story.Main(m) }
