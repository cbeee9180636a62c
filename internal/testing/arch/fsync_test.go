package arch

import (
	"strings"
	"testing"
)

// A program that skipped its syncs would lose acknowledged changes in a power cut.
func TestOnlyTestkitCanSkipSyncs(t *testing.T) {
	for _, name := range files(t, repository) {
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") || name == "internal/testing/testkit/tune.go" {
			continue
		}
		if strings.Contains(read(t, repository, name), ".TestSkipsSyncs") {
			t.Errorf("%s uses machine.TestSkipsSyncs", name)
		}
	}
}
