package spelling

import (
	"strings"
	"testing"
)

func TestALiteralPathIsNotTakenApart(t *testing.T) {
	path := strings.Repeat("/v1-Orders", 50)
	if allocations := testing.AllocsPerRun(10, func() { Path(path) }); allocations > 0 || Path(path) != "" {
		t.Errorf("%v allocations, and the advice %q", allocations, Path(path))
	}
	if Path("/orders/__ID__") == "" {
		t.Error("a placeholder counts as literal")
	}
}
