package finding

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"jeton/internal/integrity"
	"jeton/internal/person"
)

// Cluster has the cluster's health, and its members.
type Cluster struct {
	Status, Reason string
	Nodes          []Node
	Warnings       []string
}

// Leaderless reports whether the cluster has no leader. A request for records then waits until it times out.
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
	sentences := append(strings.Split(a.Cluster.Reason, ". "), a.Cluster.Warnings...)
	if a.Cluster.Leaderless() {
		a.add(Finding{Severity: Critical, Title: "the cluster has no leader", Cause: sentences[0],
			Remedy: "start or reconnect the missing voters; until then, the tokens are not shown, nor trusts, services and budgets"})
		sentences = sentences[1:]
	}
	for _, n := range a.Cluster.Nodes {
		sentences = a.checkState(n, sentences)
	}
	for _, sentence := range sentences {
		if sentence != "" {
			a.add(selfTitled(Warning, sentence))
		}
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
		a.add(Finding{Severity: Notice, Title: "no audit log", Cause: "the audit log is off on " + SomeOf(unaudited), Remedy: "turn it on with xpack.security.audit.enabled=true"})
	}
}

// checkState reports a node that does not work. It returns the sentences of the cluster's health that it has not used.
func (a *assessment) checkState(n Node, sentences []string) []string {
	problem, broken := map[string]string{"silent": "does not respond", "uncallable": "accepts no connections", "unwell": "is unhealthy"}[n.State]
	if !broken {
		return sentences
	}
	title, beginning := n.Name+" "+problem, n.Name+" "
	if n.State == "unwell" { // such a node still sends warnings about other things
		beginning += "is unwell"
	}
	f := fromSentence(Critical, title, title)
	if i := slices.IndexFunc(sentences, func(s string) bool { return strings.HasPrefix(s, beginning) }); i >= 0 {
		f = fromSentence(Critical, title, sentences[i])
		sentences = slices.Delete(sentences, i, i+1)
	}
	f.Remedy = cmp.Or(f.Remedy, "read the reason in its log")
	if strings.Contains(f.Cause, integrity.ErrRollback.Error()) { // a removal would only hide the warning
		f.Title = n.Name + " reports a rollback"
	} else if n.State == "silent" && !a.Cluster.Leaderless() {
		f.Dismissal = "if it will not come back, remove it with: " + a.Command("jeton node remove", "", n.Name)
	}
	a.add(f)
	return sentences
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
		a.add(selfTitled(Notice, note))
	}
}
