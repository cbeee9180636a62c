package console

import (
	"maps"
	"slices"
	"time"

	"jeton/security/service"
)

// pendingNotice returns what the page says after a revocation that may not hold yet at some services.
func pendingNotice(pending map[string]time.Time) (notice string) {
	for _, name := range slices.Sorted(maps.Keys(pending)) {
		until := pending[name].UTC().Format("2006-01-02 15:04:05 UTC")
		if name == "*" {
			name = "another service"
		}
		notice += " Warning: a node or a guard of " + name + " is unreachable, and may admit the caller until " + until + "."
	}
	return notice
}

// aboutOutages returns what needs attention among the outage times of services.
func aboutOutages(outages []service.Outage, now time.Time) (list []attention) {
	for _, o := range outages {
		a := attention{Link: "service?service=" + o.Service, Button: "Review"}
		switch until := max(o.NodeUntil, o.GuardUntil); {
		case len(list) == pageSize:
			return append(list, attention{Text: "The outage times of further services need attention too."})
		case until != 0 && o.Service == "*":
			a = attention{Text: "Revocations warn, because a guard or a node that this cluster does not know may run on an outage time, as after a recovery " +
				"or a restore into a new cluster. That ends " + distance(now, time.UnixMilli(until)) + "."}
		case until != 0:
			a.Text = o.Service + " may run on its outage time, because a node or one of its guards is unreachable. That time ends " + distance(now, time.UnixMilli(until)) + "."
		case o.NoEffect:
			a.Text = "The outage time of " + o.Service + " has no effect, because auth.consistency is quorum."
		default:
			continue
		}
		list = append(list, a)
	}
	return list
}
