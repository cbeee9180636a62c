package console

import (
	"slices"
	"testing"

	"jeton/auth/audit"
)

func TestAChangeFromADifferentAddressDoesNotHideInABatch(t *testing.T) {
	from := func(address string, n int) []audit.Record {
		var change audit.Record
		change.User, change.Address = "elastic", address
		return slices.Repeat([]audit.Record{change}, n)
	}
	rows := inBatches(slices.Concat(from("10.0.0.1", 12), from("10.9.9.9", 1), from("10.0.0.1", 12)), true)
	if len(rows) != 3 || rows[1][0].Address != "10.9.9.9" {
		t.Errorf("got %d rows, want a batch on either side of the change from 10.9.9.9", len(rows))
	}
}
