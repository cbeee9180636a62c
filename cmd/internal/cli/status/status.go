// Package status has the commands that say how a cluster is doing: status, health and ready.
package status

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/fleet"
	"jeton/cmd/internal/cli/record"
	"jeton/cmd/internal/cli/tokens"
)

// clusterStatus is the output of status -o json.
type clusterStatus struct {
	ClusterName string               `json:"cluster_name"`
	Status      string               `json:"status"`
	Leader      string               `json:"leader"` // "" if there is none
	Nodes       []jetonclient.Member `json:"nodes"`
	Attention   []string             `json:"attention"`       // what to look at
	Expiring    []tokens.TokenInfo   `json:"expiring_tokens"` // the next first, at most maxExpiring
	// ExpiringTotal also counts the tokens that Expiring leaves out.
	ExpiringTotal int `json:"expiring_tokens_total"`
	// Guards is nil if they are not known.
	Guards *record.GuardCount `json:"guards,omitempty"`
	// Files is nil if the nodes' files were not compared.
	Files *jetonclient.FileComparison `json:"file_comparison,omitempty"`
	// Notes need no attention.
	Notes []string `json:"notes,omitempty"`
}

const (
	// How many expiring tokens are shown: a table is for people, JSON for programs.
	maxExpiringRows = 1000
	maxExpiring     = 150_000
	// maxExpiredNamed is how many expired tokens get a separate warning.
	maxExpiredNamed = 10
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
	h, err := c.API.Health(ctx, jetonclient.HealthOptions{})
	if cli.IsStatus(err, http.StatusServiceUnavailable) {
		// Without a leader the node cannot check most credentials. Its readiness needs none, and names the missing voters.
		if why := c.API.Ready(ctx); cli.IsStatus(why, http.StatusServiceUnavailable) {
			return s, notReady(c, c.Explained(why))
		}
	}
	if err != nil {
		return s, c.Explained(err)
	}
	list, err := c.API.Members(ctx)
	if err != nil {
		return s, c.Explained(err)
	}
	s.ClusterName, s.Status, s.Nodes = h.ClusterName, h.Status, list.Nodes
	for _, n := range list.Nodes {
		if n.Leader {
			s.Leader = n.Name
		}
	}
	if h.Jeton.Reason != "" {
		s.Attention = append(s.Attention, strings.Split(h.Jeton.Reason, ". ")...) // a sentence for each node
	}
	s.Attention = append(s.Attention, list.Warnings...)
	s.Attention = append(s.Attention, providerStatus(c, list.Nodes)...)
	s.compareFiles(ctx, c)
	var processes fleet.Status
	if h.Status == "red" { // each list would wait for a leader until its request times out
		s.Attention = append(s.Attention, "the tokens are not shown, nor trusts, services and budgets, because the cluster has no leader")
	} else {
		processes = fleet.StatusOf(ctx, c)
		s.Attention, s.Notes = append(s.Attention, processes.Attention...), append(s.Notes, processes.Notes...)
		if err := tokenStatus(ctx, c, &s, limit); err != nil {
			s.Attention = append(s.Attention, "the tokens are not shown, so some may be unused or about to expire: "+err.Error())
		}
		s.Attention = append(s.Attention, slices.Concat(record.TrustStatus(ctx, c), record.ServiceStatus(ctx, c), record.RoleMappingStatus(ctx, c, list.Nodes), record.BudgetStatus(ctx, c), disabledStatus(ctx, c))...)
	}
	guards, aboutGuards := record.GuardStatus(ctx, c, processes.Warned)
	s.Guards, s.Attention = guards, append(s.Attention, aboutGuards...)
	return s, nil
}

// tokenStatus adds what concerns tokens. The user may be allowed to see nodes, but not tokens.
// If the list is cut off, it still reports what it has seen.
func tokenStatus(ctx context.Context, c *cli.Client, s *clusterStatus, limit int) error {
	keepNext := func() {
		slices.SortFunc(s.Expiring, func(a, b tokens.TokenInfo) int {
			return cmp.Or(cmp.Compare(a.Expires, b.Expires), cmp.Compare(a.ServiceAccount, b.ServiceAccount), cmp.Compare(a.Name, b.Name))
		})
		s.Expiring = s.Expiring[:min(len(s.Expiring), limit)]
	}
	now, unused, expired := time.Now(), 0, 0
	var old tokens.OldValues
	err := tokens.IndexTokens(ctx, c, "", func(t tokens.TokenInfo) error {
		if t.ExpiredInUse {
			if expired++; expired <= maxExpiredNamed {
				s.Attention = append(s.Attention, t.ExpiredWarning(c))
			}
		}
		if t.Expired {
			return nil
		}
		old.Add(t)
		if now.Sub(t.LastTouched()) >= cli.UnusedDays*24*time.Hour {
			unused++
		}
		if t.ExpiresWithin(tokens.ExpiresSoon) {
			s.ExpiringTotal++
			if s.Expiring = append(s.Expiring, t); len(s.Expiring) > limit+limit/2 {
				keepNext()
			}
		}
		return nil
	})
	keepNext()
	if expired > maxExpiredNamed {
		s.Attention = append(s.Attention, fmt.Sprintf("more expired tokens that are still being sent: %d; they are marked in: %s", expired-maxExpiredNamed, c.Command("jeton token list", "")))
	}
	s.Attention = append(s.Attention, old.Warnings(c)...)
	if unused > 0 {
		days := fmt.Sprint(cli.UnusedDays, "d")
		s.Attention = append(s.Attention, fmt.Sprintf("tokens that were not used for %s: %d; list them with: %s", days, unused, c.Command("jeton token list", "--unused "+days)))
	}
	if s.ExpiringTotal > limit {
		s.Attention = append(s.Attention, fmt.Sprintf("tokens that expire within 30 days: %d, of which the next %d are shown; list them all with: %s", s.ExpiringTotal, limit, c.Command("jeton token list", "--expiring 30d")))
	}
	return err
}

func (s clusterStatus) write(w io.Writer) error {
	fmt.Fprintf(w, "cluster %s is %s, and its leader is %s\n\n", cli.Visible(s.ClusterName), cli.Visible(s.Status), cli.Visible(cmp.Or(s.Leader, "unknown")))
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
	noteAuditOff(w, s.Nodes)
	if len(s.Notes) > 0 {
		fmt.Fprintln(w)
	}
	for _, note := range s.Notes {
		fmt.Fprintf(w, "note: %s\n", cli.Visible(note))
	}
	if len(s.Attention) > 0 {
		fmt.Fprint(w, "\nneeds attention:\n")
	}
	for _, what := range s.Attention {
		fmt.Fprintf(w, "  %s\n", cli.Visible(what))
	}
	if len(s.Expiring) == 0 {
		return nil
	}
	fmt.Fprint(w, "\ntokens that expire within 30 days:\n")
	t = cli.Table{Header: tokens.TokenHeader}
	for _, token := range s.Expiring {
		t.Rows = append(t.Rows, token.QualifiedRow())
	}
	return t.Write(w)
}

// noteAuditOff names the nodes that have no audit log. That may be intended, so it is not among
// the things that need attention.
func noteAuditOff(w io.Writer, nodes []jetonclient.Member) {
	var off []string
	for _, n := range nodes {
		if n.AuditEnabled != nil && !*n.AuditEnabled {
			off = append(off, cli.Visible(n.Name))
		}
	}
	if len(off) > 0 {
		fmt.Fprintf(w, "\nthe audit log is off on %s; turn it on with xpack.security.audit.enabled=true\n", strings.Join(off, ", "))
	}
}
