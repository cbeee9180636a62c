package status

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/tokens"
	"jeton/ops/finding"
)

const (
	// maxLines bounds the text without --all.
	maxLines = 60
	// maxNodeRows leaves room for the findings, if the text has to be shortened.
	maxNodeRows = 15
)

// shortText is text within maxLines. The findings get their room before the expiring tokens do.
func (s clusterStatus) shortText(c *cli.Client) string {
	shown := selection{nodes: s.Nodes, findings: s.Findings}
	spareLines := func() int { return maxLines - strings.Count(s.text(c, shown), "\n") }
	if spareLines() < 0 && len(s.Nodes) > maxNodeRows {
		healthy := func(n jetonclient.Member) bool { return n.State == "ok" }
		others := slices.DeleteFunc(slices.Clone(s.Nodes), healthy)
		shown.nodes = others[:min(len(others), maxNodeRows)]
	}
	shown.findings = s.Findings.Shorten(c.Command("jeton status", "--all"), func(l finding.List) bool {
		shown.findings = l
		return len(l) <= maxLines && spareLines() >= 0
	})
	rows := max(0, spareLines()-1) // the table has a header
	shown.expiring = s.Expiring[:min(len(s.Expiring), rows)]
	return s.text(c, shown)
}

// selection has the parts of a status's lists that a text shows.
type selection struct {
	nodes    []jetonclient.Member
	findings finding.List
	expiring []tokens.TokenInfo
}

func (s clusterStatus) text(c *cli.Client, shown selection) string {
	w := new(strings.Builder)
	s.writeVerdict(w)
	t := cli.Table{Header: []string{"NODE", "ROLE", "STATE", "VERSION", "HTTP"}}
	for _, n := range shown.nodes {
		t.Rows = append(t.Rows, []string{n.Name, n.Role, cli.MemberState(n.State), n.Version, n.HTTPAddress})
	}
	_ = t.Write(w) // a Builder cannot fail
	if more := len(s.Nodes) - len(shown.nodes); more > 0 {
		fmt.Fprintf(w, "and %d more; list them with: %s\n", more, c.Command("jeton node list", ""))
	}
	if s.Guards != nil && s.Guards.Total > 0 {
		fmt.Fprintf(w, "\n%s\n", s.Guards)
	}
	if s.Guards != nil && len(s.Guards.Outages) > 0 {
		fmt.Fprintf(w, "\n%s\n", s.Guards.OutageLine())
	}
	cli.WriteFindings(w, shown.findings)
	if s.ExpiringTotal > 0 {
		s.writeExpiring(w, shown.expiring, c.Command("jeton token list", "--expiring 30d"))
	}
	return w.String()
}

func (s clusterStatus) writeVerdict(w io.Writer) {
	subject, tally := "cluster "+cli.Visible(s.ClusterName), s.Findings.Tally()
	if s.Status == "green" && len(s.Findings.Of(finding.Critical)) > 0 {
		subject, tally = subject+" has "+tally+"; the health of its nodes", ""
	}
	fmt.Fprintf(w, "%s is %s, and its leader is %s\n", subject, cli.Visible(s.Status), cli.Visible(cmp.Or(s.Leader, "unknown")))
	if tally != "" {
		fmt.Fprintf(w, "it has %s\n", tally)
	}
	fmt.Fprintln(w)
}

func (s clusterStatus) writeExpiring(w *strings.Builder, next []tokens.TokenInfo, listAll string) {
	fmt.Fprint(w, "\ntokens that expire within 30 days:")
	if len(next) == 0 {
		fmt.Fprintf(w, " %d; list them with: %s\n", s.ExpiringTotal, listAll)
		return
	}
	if s.ExpiringTotal > len(next) {
		fmt.Fprintf(w, " %d, of which the next %d are shown; list them all with: %s", s.ExpiringTotal, len(next), listAll)
	}
	fmt.Fprintln(w)
	t := cli.Table{Header: tokens.TokenHeader}
	for _, token := range next {
		t.Rows = append(t.Rows, token.QualifiedRow())
	}
	_ = t.Write(w) // a Builder cannot fail
}
