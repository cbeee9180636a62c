package record

import (
	"context"
	"fmt"

	"jeton/cmd/internal/cli"
)

// GuardCount counts the guards at all nodes but the missing ones.
type GuardCount struct {
	Total        int      `json:"total"`
	WithLease    int      `json:"with_lease"`
	MissingNodes []string `json:"missing_nodes,omitempty"`
	// Outages has the outage time of each service that has chosen one.
	Outages map[string]string `json:"outages,omitempty"`
}

// String returns a line for jeton status.
func (n GuardCount) String() string {
	line := fmt.Sprintf("guards that hold a lease: %d of %d", n.WithLease, n.Total)
	if n.MissingNodes != nil {
		line += ", not counting those at " + someOf(n.MissingNodes)
	}
	return line
}

// GuardStatus counts the guards, and returns what needs attention among them. The count is nil if the
// user may not see guards, or the node does not report them. explained is client.Fleet.Warned.
func GuardStatus(ctx context.Context, c *cli.Client, explained []string) (count *GuardCount, attention []string) {
	list, err := c.API.Guards(ctx)
	if err != nil {
		if err := unlessUnavailable(c.Explained(err)); err != nil {
			attention = append(attention, "the guards are not shown: "+err.Error())
		}
		return nil, attention
	}
	count = &GuardCount{Total: len(list.Guards), MissingNodes: list.MissingNodes}
	count.Outages, attention = outageStatus(list.Outages, explained)
	var suspended, without []string
	for _, g := range list.Guards {
		if g.HasLease {
			count.WithLease++
		}
		switch name := fmt.Sprintf("%q of %s at %s", g.Name, g.Service, g.Node); {
		case !g.SuspendedUntil.IsZero():
			suspended = append(suspended, name)
		case !g.HasLease:
			without = append(without, name)
		}
	}
	if suspended != nil {
		attention = append(attention, "guards whose leases are suspended, because a guard of their service or namespace has delayed revocations: "+someOf(suspended)+
			"; the node's log names that guard: check whether it crashed, hangs or is cut off")
	}
	if without != nil {
		attention = append(attention, "guards without a lease, which ask a node about every request: "+someOf(without)+
			"; check that they run, and read the reason in their logs")
	}
	return count, attention
}
