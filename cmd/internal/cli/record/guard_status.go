package record

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"jeton/cmd/internal/cli"
	"jeton/internal/text/timevalue"
	"jeton/model/service"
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

// CountGuards returns nil if the user may not see guards, or the node does not report them.
func CountGuards(list service.Guards) *GuardCount {
	if list.Guards == nil {
		return nil
	}
	count := &GuardCount{Total: len(list.Guards), MissingNodes: list.MissingNodes, Outages: map[string]string{}}
	for _, g := range list.Guards {
		if g.HasLease {
			count.WithLease++
		}
	}
	for _, o := range list.Outages {
		if o.Length > 0 && o.Service != "*" {
			count.Outages[o.Service] = timevalue.Text(time.Duration(o.Length) * time.Millisecond)
		}
	}
	return count
}

// OutageLine returns a line for jeton status.
func (n GuardCount) OutageLine() string {
	var services []string
	for _, name := range slices.Sorted(maps.Keys(n.Outages)) {
		services = append(services, fmt.Sprintf("%s (%s)", name, n.Outages[name]))
	}
	return cli.Visible("services that outlast an outage: " + someOf(services))
}
