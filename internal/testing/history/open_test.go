package history

import (
	"testing"
	"time"
)

func TestOpenRequestsEndWithTheirKeyAndNotBefore(t *testing.T) {
	const late = 30 + CloseWithin
	made, revoked := op(Create, "k", 0, 10, OK), op(Delete, "k", 20, 30, OK)
	outage := func(start, end time.Duration) Op { return op(Outage, "", start, end, OK) }
	check(t, []story{
		{"closed in time", "", []Op{made, revoked, op(Open, "k", 15, late-1, Refused)}},
		{"closed too late", "closing", []Op{made, revoked, op(Open, "k", 15, late, Refused)}},
		{"never closed", "closing", []Op{made, revoked, op(Open, "k", 15, late, OK)}},
		{"admitted late, and closed soon", "", []Op{made, revoked, op(Open, "k", late, late+5, Refused)}},
		{"its guard died", "", []Op{made, revoked, op(Open, "k", 15, late, Unknown)}},
		{"late because of an outage", "", []Op{made, revoked, outage(25, 40), op(Open, "k", 15, late, Refused)}},
		{"late even after the outage", "closing", []Op{made, revoked, outage(25, 40), op(Open, "k", 15, late+11, Refused)}},
		{"open while valid", "", []Op{made, op(Open, "k", 15, late, OK)}},
		{"closed while valid", "creation", []Op{made, op(Open, "k", 15, 50, Refused)}},
		{"closed while valid, in an outage", "", []Op{made, outage(20, 60), op(Open, "k", 15, 50, Refused)}},
		{"closed before the outage", "creation", []Op{made, outage(51, 60), op(Open, "k", 15, 50, Refused)}},
		{"closed by a revocation in progress", "", []Op{made, revoked, op(Open, "k", 15, 25, Refused)}},
	})
}
