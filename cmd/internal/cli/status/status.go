// Package status has the commands that say how a cluster is doing: status, health and ready.
package status

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/record"
	"jeton/cmd/internal/cli/tokens"
	"jeton/internal/finding"
)

// clusterStatus is the output of status -o json.
type clusterStatus struct {
	ClusterName string               `json:"cluster_name"`
	Status      string               `json:"status"`
	Leader      string               `json:"leader"` // "" if there is none
	Nodes       []jetonclient.Member `json:"nodes"`
	Attention   []string             `json:"attention"`       // a sentence for each finding that is not a notice
	Expiring    []tokens.TokenInfo   `json:"expiring_tokens"` // the next first, at most maxExpiring
	// ExpiringTotal also counts the tokens that Expiring leaves out.
	ExpiringTotal int `json:"expiring_tokens_total"`
	// Guards is nil if they are not known.
	Guards *record.GuardCount `json:"guards,omitempty"`
	// Files is nil if the nodes' files were not compared.
	Files *jetonclient.FileComparison `json:"file_comparison,omitempty"`
	// Notes need no attention.
	Notes    []string                   `json:"notes,omitempty"`
	Findings finding.List               `json:"findings"`
	Services map[string]finding.Verdict `json:"services"`
}

const (
	// How many expiring tokens are shown: a table is for people, JSON for programs.
	maxExpiringRows = 1000
	maxExpiring     = 150_000
)

func StatusCommand(p *cli.Program) *cobra.Command {
	var f cli.ClientFlags
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the nodes, the cluster's health, and what needs attention",
		Long: `Show the nodes, the cluster's health, what needs attention, and the tokens that expire
within 30 days.

The exit code is 0 whatever the status is. Use 'jeton health' in scripts.`,
		Args: cobra.NoArgs,
	}
	output := cli.OutputFlag(cmd.Flags())
	f.Register(cmd.Flags())
	cmd.RunE = p.WithClient(&f, func(ctx context.Context, c *cli.Client, _ []string) error {
		limit := maxExpiringRows
		if output.Value == "json" {
			limit = maxExpiring
		}
		s, err := getStatus(ctx, c, limit)
		if err != nil {
			return err
		}
		return p.Print(output, s, s.write)
	})
	return cmd
}

// getStatus lists at most limit expiring tokens.
func getStatus(ctx context.Context, c *cli.Client, limit int) (clusterStatus, error) {
	s := clusterStatus{Attention: []string{}, Expiring: []tokens.TokenInfo{}}
	g, err := getFacts(ctx, c)
	if err != nil {
		return s, err
	}
	s.ClusterName, s.Status, s.Nodes, s.Files = g.Members.ClusterName, g.Facts.Status, g.Members.Nodes, g.Files
	for _, n := range s.Nodes {
		if n.Leader {
			s.Leader = n.Name
		}
	}
	if g.Facts.Has(finding.OfTokens) {
		if err := s.readTokens(ctx, c, &g, limit); cli.IsStatus(err, http.StatusForbidden) {
			g.Facts.Forbidden = append(g.Facts.Forbidden, finding.OfTokens)
		} else if err != nil {
			g.Facts.Failed(finding.OfTokens, err.Error())
		}
	}
	report := c.Assess(g.Facts)
	s.Findings, s.Services, s.Guards = report.Findings, report.Services, record.CountGuards(g.Facts.Guards)
	for _, f := range s.Findings {
		if f.Severity == finding.Notice {
			s.Notes = append(s.Notes, f.Sentence())
		} else {
			s.Attention = append(s.Attention, f.Sentence())
		}
	}
	return s, nil
}

// readTokens lists the expiring tokens. It reads all tokens only if the node cannot select them.
// If the list is cut off, it still reports what it has seen.
func (s *clusterStatus) readTokens(ctx context.Context, c *cli.Client, g *gathered, limit int) error {
	keepNext := func() {
		slices.SortFunc(s.Expiring, func(a, b tokens.TokenInfo) int {
			return cmp.Or(cmp.Compare(a.Expires, b.Expires), cmp.Compare(a.ServiceAccount, b.ServiceAccount), cmp.Compare(a.Name, b.Name))
		})
		s.Expiring = s.Expiring[:min(len(s.Expiring), limit)]
	}
	defer keepNext()
	add := func(t tokens.TokenInfo) error {
		if g.byCommand {
			g.Facts.Tokens.Add(t.Facts(), time.Now())
		}
		if t.ExpiresWithin(tokens.ExpiresSoon) {
			s.ExpiringTotal++
			if s.Expiring = append(s.Expiring, t); len(s.Expiring) > limit+limit/2 {
				keepNext()
			}
		}
		return nil
	}
	if !g.byCommand {
		// During an upgrade, a load balancer may send this request to a node that refuses the parameter.
		if err := tokens.ExpiringTokens(ctx, c, add); !cli.IsStatus(err, http.StatusBadRequest) {
			return err
		}
	}
	return tokens.IndexTokens(ctx, c, "", add)
}

func (s clusterStatus) write(w io.Writer) error {
	subject, tally := "cluster "+cli.Visible(s.ClusterName), s.Findings.Tally()
	if s.Status == "green" && len(s.Findings.Of(finding.Critical)) > 0 {
		subject, tally = subject+" has "+tally+"; the health of its nodes", ""
	}
	fmt.Fprintf(w, "%s is %s, and its leader is %s\n", subject, cli.Visible(s.Status), cli.Visible(cmp.Or(s.Leader, "unknown")))
	if tally != "" {
		fmt.Fprintf(w, "it has %s\n", tally)
	}
	fmt.Fprintln(w)
	t := cli.Table{Header: []string{"NODE", "ROLE", "STATE", "VERSION", "HTTP"}}
	for _, n := range s.Nodes {
		t.Rows = append(t.Rows, []string{n.Name, n.Role, n.State, n.Version, n.HTTPAddress})
	}
	if err := t.Write(w); err != nil {
		return err
	}
	if s.Guards != nil && s.Guards.Total > 0 {
		fmt.Fprintf(w, "\n%s\n", s.Guards)
	}
	if s.Guards != nil && len(s.Guards.Outages) > 0 {
		fmt.Fprintf(w, "\n%s\n", s.Guards.OutageLine())
	}
	cli.WriteFindings(w, s.Findings)
	if len(s.Expiring) == 0 {
		return nil
	}
	fmt.Fprint(w, "\ntokens that expire within 30 days:")
	if s.ExpiringTotal > len(s.Expiring) {
		fmt.Fprintf(w, " %d, of which the next %d are shown; 'jeton token list --expiring 30d' lists them all", s.ExpiringTotal, len(s.Expiring))
	}
	fmt.Fprintln(w)
	t = cli.Table{Header: tokens.TokenHeader}
	for _, token := range s.Expiring {
		t.Rows = append(t.Rows, token.QualifiedRow())
	}
	return t.Write(w)
}
