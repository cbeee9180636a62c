package finding

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"jeton/internal/person"
)

// Cluster has the cluster's health, and its members.
type Cluster struct {
	Status, Reason string
	Nodes          []Node
	Warnings       []string
}

// Leaderless reports whether reading records is pointless, because each request would wait until it times out.
func (c Cluster) Leaderless() bool { return c.Status == "red" }

// Node has the fields of an admin.Node that findings depend on.
type Node struct {
	Name, State        string
	Answers            bool
	CertificateExpires int64
	AuditEnabled       *bool
	Provider           *person.ProviderStatus
}

func (a *assessment) checkNodes() {
	if a.Cluster.Reason != "" {
		for i, sentence := range strings.Split(a.Cluster.Reason, ". ") { // a sentence for each node
			if i == 0 && a.Cluster.Leaderless() {
				a.add(Finding{Severity: Critical, Title: "the cluster has no leader", Cause: sentence,
					Remedy: "start or reconnect the missing voters; until then, the tokens are not shown, nor trusts, services and budgets"})
			} else {
				a.add(a.aboutNode(sentence))
			}
		}
	}
	for _, warning := range a.Cluster.Warnings {
		a.add(a.aboutNode(warning))
	}
	var unaudited []string
	for _, n := range a.Cluster.Nodes {
		if n.CertificateExpires != 0 && a.until(n.CertificateExpires) < Soon {
			a.add(Finding{Severity: Critical, Title: n.Name + " has not renewed its certificate",
				Cause: "the certificate of " + n.Name + " expires " + a.Minute(n.CertificateExpires), Remedy: "read in its log why the renewal fails"})
		}
		if n.AuditEnabled != nil && !*n.AuditEnabled {
			unaudited = append(unaudited, n.Name)
		}
	}
	if len(a.Cluster.Nodes) == 1 {
		a.add(Finding{Severity: Notice, Title: "no redundancy", Cause: "the cluster has one node only, and stops with it",
			Remedy: "add two nodes, which join with a token from", Command: a.Command("jeton node join-token", "")})
	}
	if unaudited != nil {
		a.add(Finding{Severity: Notice, Title: "no audit log", Cause: "the audit log is off on " + someOf(unaudited), Remedy: "turn it on with xpack.security.audit.enabled=true"})
	}
}

// aboutNode returns the finding for a sentence of the cluster's health. A sentence about a node's state begins with
// the node's name.
func (a *assessment) aboutNode(sentence string) Finding {
	f := fromSentence(Warning, "the nodes need attention", sentence)
	i := slices.IndexFunc(a.Cluster.Nodes, func(n Node) bool { return strings.HasPrefix(sentence, n.Name+" ") })
	if i < 0 {
		return f
	}
	switch n := a.Cluster.Nodes[i]; n.State {
	case "silent":
		f.Severity, f.Title = Critical, n.Name+" does not respond"
		if !a.Cluster.Leaderless() {
			f.Dismissal = "if it will not come back, remove it with: " + a.Command("jeton node remove", "", n.Name)
		}
	case "uncallable":
		f.Severity, f.Title = Critical, n.Name+" accepts no connections"
	case "unwell":
		f.Severity, f.Title, f.Remedy = Critical, n.Name+" is unhealthy", cmp.Or(f.Remedy, "read the reason in its log")
	default:
		f.Title = n.Name + " needs attention"
	}
	return f
}

// withProvider returns the first node that has an identity provider.
func (c Cluster) withProvider() (Node, bool) {
	for _, n := range c.Nodes {
		if n.Provider != nil {
			return n, true
		}
	}
	return Node{}, false
}

// checkProvider says what keeps people from signing in through the provider at every node.
func (a *assessment) checkProvider() {
	model, exists := a.Cluster.withProvider()
	if !exists {
		return
	}
	if model.Provider.RedirectURI == "" {
		a.add(Finding{Severity: Warning, Title: "SSO is not set up",
			Cause:  "people cannot sign in through the provider until oauth.issuer is the address at which browsers reach Jeton",
			Remedy: "set it with", Command: a.Command("jeton settings set", "", "oauth.issuer=https://jeton.example")})
	}
	differs := func(cause string) {
		a.add(Finding{Severity: Warning, Title: "the nodes' SSO settings differ", Cause: cause, Remedy: "give all nodes the same settings"})
	}
	for _, n := range a.Cluster.Nodes {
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
			a.add(fromSentence(Critical, "SSO fails at "+n.Name, "people cannot sign in through the provider at "+n.Name+": "+n.Provider.Problem))
		}
	}
}

func (a *assessment) checkFiles() {
	for _, warning := range a.FileWarnings {
		a.add(fromSentence(Warning, "the nodes' files need attention", warning))
	}
	for _, note := range a.FileNotes {
		a.add(fromSentence(Notice, "the nodes' files", note))
	}
}
