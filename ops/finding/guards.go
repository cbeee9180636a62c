package finding

import (
	"cmp"
	"fmt"
	"slices"

	"jeton/internal/codes"
)

const outageAtNode, guardStopped = "outage_at_node", "guard_stopped"

func (a *assessment) checkFleet() {
	for _, found := range a.Fleet.Findings {
		f := Finding{Code: found.Code, Severity: Critical, Title: cmp.Or(found.Title, "guards or proxies need attention"),
			Cause: found.Cause, Remedy: found.Advice, Page: "fleet", state: Degraded}
		if found.Note {
			f.Severity = Notice
		}
		if found.Service != "" {
			f.Services, f.Page = []string{found.Service}, servicePage(found.Service)
		}
		if found.Remedy.Command != "" {
			f.Command = a.spell(found.Remedy)
		}
		if found.Dismissal != "" {
			f.Command, f.Dismissal = "", join(": ", found.Dismissal, f.Command)
		}
		if f.Code == outageAtNode {
			a.ofNode["*"] = len(a.found)
		}
		a.add(f)
	}
	if a.Fleet.Truncated != nil {
		a.add(Finding{Code: "fleet_truncated", Severity: Warning, Title: "findings about guards and proxies may be missing", Page: "fleet",
			Cause: "namespaces with more guards and proxy ports than a node tracks: " + SomeOf(a.Fleet.Truncated), Remedy: "stop the proxies that are not needed, or give them fewer services"})
	}
}

// group collects the services that share a finding, with a phrase for each mention.
type group struct{ services, phrases []string }

func (g *group) add(service, phrase string) {
	g.services, g.phrases = append(g.services, service), append(g.phrases, phrase)
}

// addGroup completes the finding's cause with the group's phrases. It adds nothing for an empty group.
func (a *assessment) addGroup(g group, f Finding) {
	if g.services != nil {
		f.Cause += ": " + SomeOf(g.phrases)
		f.Services, f.state, f.Page = slices.Compact(g.services), Degraded, "services"
		a.add(f)
	}
}

func (a *assessment) checkLeases() {
	var lost, suspended, without group
	for _, g := range a.Guards.Guards {
		switch name := fmt.Sprintf("%q of %s at %s", g.Name, g.Service, g.Node); {
		case a.activity[g.Service].hasLost(g):
			lost.add(g.Service, name)
		case a.excusesGuard(g):
		case g.SuspendedUntil != 0:
			suspended.add(g.Service, name)
		case !g.HasLease:
			without.add(g.Service, name)
		}
	}
	a.addGroup(lost, Finding{Code: "guards_lost", Severity: Warning, Title: "guards are lost", Cause: "guards that have just lost contact", Remedy: "start or reconnect them"})
	a.addGroup(suspended, Finding{Code: "leases_suspended", Severity: Warning, Title: "leases are suspended",
		Cause:  "guards whose leases are suspended, because a guard of their service or namespace has delayed revocations",
		Remedy: "the node's log names that guard: check whether it crashed, hangs or is partitioned, or whether the node's link is bad"})
	a.addGroup(without, Finding{Code: "no_lease", Severity: Warning, Title: "guards have no lease",
		Cause:  "guards without a lease, which ask a node about every request",
		Remedy: "check that they run, and their link to that node; a node that is slow or cannot reach the leader has no lease to lend"})
}

// checkOutages leaves out the warnings for which a finding of the fleet names the instance.
func (a *assessment) checkOutages() {
	var atNodes, atGuards, withoutEffect group
	for _, o := range a.Guards.Outages {
		_, named := slices.BinarySearch(a.Fleet.Warned, o.Service)
		if o.Service == "*" {
			if until := max(o.NodeUntil, o.GuardUntil); until != 0 && !named {
				a.add(Finding{Code: "outage_at_cluster", Severity: Critical, Title: "the previous cluster may still admit callers",
					Cause: fmt.Sprintf("revocations warn for another %s, because after a recovery or a restore into a new cluster, "+
						"guards and nodes of the previous cluster may still admit callers", a.until(until)),
					Remedy: "if you have stopped or reconnected all of them, you can ignore that warning"})
			}
			continue
		}
		if o.NoEffect && o.Length > 0 {
			withoutEffect.add(o.Service, o.Service)
		}
		if o.NodeUntil != 0 {
			atNodes.add(o.Service, fmt.Sprintf("%s (%s left)", o.Service, a.until(o.NodeUntil)))
		}
		if o.GuardUntil != 0 && !named {
			atGuards.add(o.Service, fmt.Sprintf("%s (%s left)", o.Service, a.until(o.GuardUntil)))
		}
	}
	a.addOutage(atNodes, a.Guards.OutageNodes, Finding{Code: outageAtNode, Severity: Critical, Title: "a lost node may admit revoked callers",
		Cause:  "services that may run on their outage time at a node that is down or partitioned",
		Remedy: "start that node, repair its network, or remove it and declare it dead"})
	a.addOutage(atGuards, nil, Finding{Code: "outage_at_guard", Severity: Critical, Title: "a lost guard may admit revoked callers",
		Cause:  "services that may run on their outage time at a guard that has crashed or is partitioned",
		Remedy: "reconnect that guard; otherwise, revocations warn about these services for the time that is left"})
	a.addGroup(withoutEffect, Finding{Code: "outage_no_effect", Severity: Warning, Title: "outage times have no effect",
		Cause:  "services whose outage time has no effect, because auth.consistency is quorum",
		Remedy: "remove their outage times, or change that setting"})
}

// addOutage is addGroup, unless other findings already report the cause: the missing leader, or each of the nodes.
// The outage is then an effect of those findings.
func (a *assessment) addOutage(g group, nodes []string, outage Finding) {
	var causes []int
	for _, node := range nodes {
		if i, reported := a.ofNode[node]; reported {
			causes = append(causes, i)
		}
	}
	who := "until that node is back, or removed and declared dead, it"
	if i := slices.IndexFunc(a.found, func(f Finding) bool { return f.Code == codes.ProblemNoLeader.Code }); i >= 0 {
		causes, who = []int{i}, "guards"
		if outage.Code == outageAtNode {
			who = "nodes"
		}
	} else if len(causes) < len(nodes) {
		causes = nil
	}
	if causes == nil || g.services == nil {
		a.addGroup(g, outage)
		return
	}
	for _, i := range causes {
		f := &a.found[i]
		if f.Severity != Critical {
			f.Title += ", and may admit revoked callers"
		}
		f.Severity, f.state = Critical, Degraded
		f.Services = slices.Compact(slices.Sorted(slices.Values(append(f.Services, g.services...))))
		f.Effects = append(f.Effects, Effect{outage.Code, who + " may admit revoked callers to services that run on their outage time: " + SomeOf(g.phrases)})
	}
}
