package audit

import (
	"cmp"
	"io"
	"strconv"
	"strings"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
)

// maxInColumn keeps the column FROM narrow. The event's sentence has every address.
const maxInColumn = 4

// eventRow is an event in a table or in CSV.
type eventRow jetonclient.AuditEvent

// guardAddresses returns the zero value unless the event is a summary of guards.
func (e eventRow) guardAddresses() jetonclient.GuardAddresses {
	if e.GuardAddresses == nil {
		return jetonclient.GuardAddresses{}
	}
	return *e.GuardAddresses
}

// from returns the column FROM.
func (e eventRow) from() string {
	a := e.guardAddresses()
	listed := strings.Join(a.Claimed[:min(len(a.Claimed), maxInColumn)], ", ")
	incomplete := a.Overflow || a.Unknown || len(a.Claimed) > maxInColumn
	switch {
	case listed != "" && incomplete:
		return listed + " and others (claimed by guards)"
	case listed != "":
		return listed + " (claimed by guards)"
	case incomplete:
		return "unknown"
	case e.Claimed != "":
		return e.Claimed + " (claimed by " + e.Address + ")"
	}
	return e.Address
}

// count returns how many calls or changes the event stands for.
func (e eventRow) count() int64 {
	if e.GuardAddresses != nil || e.Action == "events_dropped" {
		return e.Count
	}
	return 1
}

// Cells implements cli.CSVRow.
func (e eventRow) Cells() cli.Cells {
	a := e.guardAddresses()
	return cli.Cells{
		{"time", cli.CSVTime(e.Time)}, {"node", e.Node}, {"action", e.Action}, {"outcome", e.Outcome},
		{"address", e.Address}, {"claimed_addresses", cmp.Or(e.Claimed, strings.Join(a.Claimed, "\n"))},
		{"addresses_overflow", strconv.FormatBool(a.Overflow)}, {"addresses_unknown", strconv.FormatBool(a.Unknown)},
		{"user", e.User}, {"token_name", e.TokenName}, {"service", e.Service}, {"rule", e.Rule}, {"reason", e.Reason},
		{"count", strconv.FormatInt(e.count(), 10)}, {"sentence", e.Sentence},
	}
}

func writeCSV(w io.Writer, output *cli.Choice, events []jetonclient.AuditEvent) error {
	list := cli.NewListing[eventRow](w, output, "", nil, nil)
	for _, e := range events {
		if err := list.Add(eventRow(e)); err != nil {
			return err
		}
	}
	return list.Finish(nil)
}
