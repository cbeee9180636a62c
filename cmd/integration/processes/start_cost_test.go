package processes_test

import (
	"fmt"
	"strings"
	"testing"

	"jeton/internal/testing/programtest"
)

// Every command pays for the initialization of all packages. Allocations stand in for its time.
func TestPackagesInitializeLittle(t *testing.T) {
	t.Parallel()
	const maxAllocations = 6500
	cmd := programtest.Command(t, "version")
	cmd.Env = append(cmd.Env, "GODEBUG=inittrace=1")
	trace, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, trace)
	}
	var total int
	var counts strings.Builder
	for line := range strings.Lines(string(trace)) {
		var pkg, ignored string
		var allocations int
		_, err := fmt.Sscanf(line, "init jeton/%s %s ms, %s ms clock, %s bytes, %d allocs", &pkg, &ignored, &ignored, &ignored, &allocations)
		if err == nil && !strings.Contains(pkg, "test") {
			total += allocations
			fmt.Fprintln(&counts, allocations, pkg)
		}
	}
	if total == 0 || total > maxAllocations {
		t.Errorf("the packages allocate %d times at the start, want 1 to %d; use lazyregexp.New or sync.OnceValue:\n%s", total, maxAllocations, &counts)
	}
}
