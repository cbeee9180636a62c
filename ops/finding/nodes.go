package finding

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"jeton/internal/codes"
	"jeton/model/person"
)

// Node has the fields of an ops.Node that findings depend on.
type Node struct {
	Name               string
	Answers            bool
	CertificateExpires int64
	AuditEnabled       *bool
	Provider           *person.ProviderStatus
}

// nodeMissing is the code for a node that did not report, in a view that does not know why.
const nodeMissing = "node_missing"

// checkProblems gives a node that is out of order one finding, which also says what the report lacks without that node.
func (a *assessment) checkProblems() {
	lacking := map[string][]string{}
	for _, p := range mergeHolds(a.Problems) {
		if _, explained := a.ofNode[p.Node]; p.Is(codes.ProblemFilesUncompared) && p.Node != "" && (explained || a.whyMissing(p.Node) != nil) {
			lacking[p.Node] = []string{"file checks"}
			continue
		}
		if p.ExplainsState() {
			a.ofNode[p.Node] = len(a.found)
		}
		a.add(a.fromProblem(p))
	}
	for _, node := range a.Guards.MissingNodes {
		lacking[node] = append(lacking[node], "guards")
	}
	for _, node := range a.Calls.MissingNodes {
		lacking[node] = append(lacking[node], "latest calls")
	}
	for _, node := range slices.Sorted(maps.Keys(lacking)) {
		names := slices.Compact(lacking[node])
		parts := join(" and ", strings.Join(names[:len(names)-1], ", "), names[len(names)-1])
		gap := "this report is incomplete, because that node's " + parts + " are missing"
		if i, explained := a.ofNode[node]; explained {
			a.found[i].Effects = []Effect{{nodeMissing, gap}}
			continue
		}
		if f := a.whyMissing(node); f != nil {
			f.Effects = append(f.Effects, Effect{nodeMissing, "this report is incomplete, because the " + parts + " of " + node + " are missing"})
			continue
		}
		a.ofNode[node] = len(a.found)
		a.add(Finding{Code: nodeMissing, Node: node, Severity: Warning, Title: node + " did not report", Cause: gap, Remedy: "the cluster's operator must start or reconnect that node"})
	}
}

// mergeHolds replaces the clock holds of several nodes with the most urgent hold, because they have one cause.
func mergeHolds(problems []codes.Problem) (merged []codes.Problem) {
	var holds []codes.Problem
	var nodes []string
	for _, p := range problems {
		if p.Is(codes.ProblemClockLeap) {
			holds, nodes = append(holds, p), append(nodes, p.Node)
		} else {
			merged = append(merged, p)
		}
	}
	if len(holds) < 2 {
		return problems
	}
	hold := slices.MinFunc(holds, func(p, q codes.Problem) int { return p.Severity.Compare(q.Severity) })
	hold.Node, hold.Cause = "", hold.Cause+" (nodes on hold: "+SomeOf(nodes)+")"
	if hold.Severity != Notice {
		hold.Title = "the nodes doubt the date"
	}
	return append(merged, hold)
}

// fromProblem adds the advice that depends on the view, or on the rest of the cluster.
func (a *assessment) fromProblem(p codes.Problem) Finding {
	f := Finding{Code: p.Code, Node: p.Node, Severity: p.Severity, Title: p.Title, Cause: p.Cause, Remedy: p.Remedy}
	switch {
	case p.Is(codes.ProblemNoLeader):
		f.Remedy = "start or reconnect the missing voters, or make room on full disks; until then, the tokens are not shown, nor trusts, services and budgets"
	case p.Is(codes.ProblemVoterMissing):
		f.Remedy, f.Command = "add a node, which joins with a token from", a.Command("jeton node join-token", "")
	case p.Is(codes.ProblemClockLeap):
		f.Remedy += "; if it is right, you can end the hold by typing today's date in 'jeton node confirm-time YYYY-MM-DD'"
	case p.Is(codes.ProblemUnhealthy):
		f.Remedy = cmp.Or(f.Remedy, "check its disk and its link to the leader")
	case p.Is(codes.ProblemUnreachable, codes.ProblemUnrepaired) && !a.Leaderless(): // a removal would only hide a rollback
		f.Dismissal = "if it will not come back, remove it with: " + a.Command("jeton node remove", "", p.Node)
	}
	return f
}

func (a *assessment) checkNodes() {
	var unaudited []string
	for _, n := range a.Nodes {
		if n.CertificateExpires != 0 && a.until(n.CertificateExpires) < Soon {
			a.add(Finding{Code: "certificate_expiring", Node: n.Name, Severity: Critical, Title: n.Name + " has not renewed its certificate",
				Cause: "the certificate of " + n.Name + " expires " + a.Minute(n.CertificateExpires), Remedy: "read in its log why the renewal fails"})
		}
		if n.AuditEnabled != nil && !*n.AuditEnabled {
			unaudited = append(unaudited, n.Name)
		}
	}
	if len(a.Nodes) == 1 {
		a.add(Finding{Code: "single_node", Severity: Notice, Title: "no redundancy", Cause: "the cluster has one node only, and stops with it",
			Remedy: "add two nodes, which join with a token from", Command: a.Command("jeton node join-token", "")})
	}
	if unaudited != nil {
		a.add(Finding{Code: "audit_off", Severity: Notice, Title: "no audit log", Cause: "the audit log is off on " + SomeOf(unaudited), Remedy: "turn it on with xpack.security.audit.enabled=true"})
	}
}

// withProvider returns the first node that has an identity provider.
func (f *Facts) withProvider() (Node, bool) {
	for _, n := range f.Nodes {
		if n.Provider != nil {
			return n, true
		}
	}
	return Node{}, false
}

// checkProvider says what keeps people from signing in through the provider at every node.
func (a *assessment) checkProvider() {
	model, exists := a.withProvider()
	if !exists {
		return
	}
	if model.Provider.RedirectURI == "" {
		a.add(Finding{Code: "sso_not_set_up", Severity: Warning, Title: "SSO is not set up",
			Cause:  "people cannot sign in through the provider until oauth.issuer is the address at which browsers reach Jeton",
			Remedy: "set it with", Command: a.Command("jeton settings set", "", "oauth.issuer=https://jeton.example")})
	}
	differs := func(cause string) {
		a.add(Finding{Code: "sso_settings_differ", Severity: Warning, Title: "the nodes' SSO settings differ", Cause: cause, Remedy: "give all nodes the same settings"})
	}
	for _, n := range a.Nodes {
		if n.Provider == nil {
			if n.Answers {
				differs(fmt.Sprintf("%s has no identity provider, but %s has one", n.Name, model.Name))
			}
			continue
		}
		differing := slices.DeleteFunc(slices.Sorted(maps.Keys(model.Provider.Settings)), func(name string) bool {
			return n.Provider.Settings[name] == model.Provider.Settings[name]
		})
		if len(differing) > 0 {
			differs(fmt.Sprintf("the provider's settings differ between %s and %s, in %s", model.Name, n.Name, strings.Join(differing, ", ")))
		}
		if n.Provider.Problem != "" {
			a.add(Finding{Code: "sso_fails", Node: n.Name, Severity: Critical, Title: "SSO fails at " + n.Name,
				Cause: "people cannot sign in through the provider at " + n.Name + ": " + n.Provider.Problem, Remedy: "see docs/access/sign-in.md"})
		}
	}
}
