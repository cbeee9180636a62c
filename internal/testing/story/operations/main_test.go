// Stories of the audit log, metrics and scheduled backups.
package operations_test

import (
	"testing"

	"jeton/internal/testing/story"
)

func TestMain(m *testing.M) { story.Main(m) }
