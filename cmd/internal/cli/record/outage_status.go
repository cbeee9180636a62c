package record

import (
	"fmt"
	"maps"
	"slices"
	"time"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/text/timevalue"
)

// outageStatus returns the outage times that services have chosen, and what needs attention among them. It leaves
// out the warnings about the explained services, for which the status names an instance of the fleet.
func outageStatus(outages []jetonclient.Outage, explained []string) (chosen map[string]string, attention []string) {
	chosen = map[string]string{}
	var atNodes, atGuards, withoutEffect []string
	left := func(service string, until time.Time) string {
		return fmt.Sprintf("%s (%s left)", service, time.Until(until).Round(time.Second))
	}
	for _, o := range outages {
		_, named := slices.BinarySearch(explained, o.Service)
		if o.Service == "*" && named {
			continue
		}
		if o.Service == "*" && !o.NodeUntil.IsZero() {
			attention = append(attention, fmt.Sprintf("revocations warn for another %s, because after a recovery or a restore into a new cluster, "+
				"guards and nodes of the previous cluster may still admit callers; if you have stopped or reconnected all of them, you can ignore that warning", time.Until(o.NodeUntil).Round(time.Second)))
			continue
		}
		if o.Length > 0 {
			chosen[o.Service] = timevalue.Text(o.Length)
		}
		if o.NoEffect && o.Length > 0 {
			withoutEffect = append(withoutEffect, o.Service)
		}
		if !o.NodeUntil.IsZero() {
			atNodes = append(atNodes, left(o.Service, o.NodeUntil))
		}
		if !o.GuardUntil.IsZero() && !named {
			atGuards = append(atGuards, left(o.Service, o.GuardUntil))
		}
	}
	if atNodes != nil {
		attention = append(attention, "services that may run on their outage time at a node that is down or cut off: "+someOf(atNodes)+"; start that node, repair its network, or remove it and declare it dead")
	}
	if atGuards != nil {
		attention = append(attention, "services that may run on their outage time at a guard that has crashed or is cut off: "+someOf(atGuards)+"; revocations warn about them until then")
	}
	if withoutEffect != nil {
		attention = append(attention, "services whose outage time has no effect, because auth.consistency is quorum: "+someOf(withoutEffect))
	}
	return chosen, attention
}

// OutageLine returns a line for jeton status.
func (n GuardCount) OutageLine() string {
	var services []string
	for _, name := range slices.Sorted(maps.Keys(n.Outages)) {
		services = append(services, fmt.Sprintf("%s (%s)", name, n.Outages[name]))
	}
	return cli.Visible("services that outlast an outage: " + someOf(services))
}
