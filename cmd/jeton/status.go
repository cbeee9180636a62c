package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"jeton/httpapi/response"
)

// clusterStatus is the output of status -o json.
type clusterStatus struct {
	ClusterName string            `json:"cluster_name"`
	Status      string            `json:"status"`
	Leader      string            `json:"leader"` // "" if there is none
	Nodes       []response.Member `json:"nodes"`
	Attention   []string          `json:"attention"`       // what to look at
	Expiring    []tokenInfo       `json:"expiring_tokens"` // the next first, at most maxExpiring
	// ExpiringTotal also counts the tokens that Expiring leaves out.
	ExpiringTotal int `json:"expiring_tokens_total"`
}

const (
	expiresSoon = 30 * 24 * time.Hour
	unusedDays  = 90

	// How many expiring tokens are shown: a table is for people, JSON for programs.
	maxExpiringRows = 1000
	maxExpiring     = 150_000
)

func (p *program) statusCommand() *cobra.Command {
	var f clientFlags
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the nodes, the cluster's health, and what needs attention",
		Long: `Show the nodes, the cluster's health, what needs attention, and the tokens that expire
within 30 days.

The exit code is 0 whatever the status is. Use 'jeton health' in scripts.`,
		Args: cobra.NoArgs,
	}
	output := outputFlag(cmd.Flags(), "table", "json")
	f.register(cmd.Flags())
	cmd.RunE = p.withClient(&f, func(ctx context.Context, c *client, _ []string) error {
		limit := maxExpiringRows
		if output.value == "json" {
			limit = maxExpiring
		}
		s, err := c.status(ctx, limit)
		if err != nil {
			return err
		}
		return p.print(output, s, s.write)
	})
	return cmd
}

// status lists at most limit expiring tokens.
func (c *client) status(ctx context.Context, limit int) (clusterStatus, error) {
	s := clusterStatus{Attention: []string{}, Expiring: []tokenInfo{}}
	h, err := c.health(ctx, waitFor{}, 0)
	if err != nil {
		return s, err
	}
	list, err := c.members(ctx)
	if err != nil {
		return s, err
	}
	s.ClusterName, s.Status, s.Nodes = h.ClusterName, h.Status, list.Nodes
	for _, n := range list.Nodes {
		if n.Leader {
			s.Leader = n.Name
		}
	}
	if h.Jeton.Reason != "" {
		s.Attention = append(s.Attention, h.Jeton.Reason)
	}
	if err := c.tokenStatus(ctx, &s, limit); err != nil {
		s.Attention = append(s.Attention, "the tokens are not shown, so some may be unused or about to expire: "+err.Error())
	}
	s.Attention = append(s.Attention, c.trustStatus(ctx)...)
	return s, nil
}

// tokenStatus adds what concerns tokens. The user may be allowed to see nodes, but not tokens.
// If the list is cut off, it still reports what it has seen.
func (c *client) tokenStatus(ctx context.Context, s *clusterStatus, limit int) error {
	keepNext := func() {
		slices.SortFunc(s.Expiring, func(a, b tokenInfo) int {
			return cmp.Or(cmp.Compare(a.Expires, b.Expires), cmp.Compare(a.ServiceAccount, b.ServiceAccount), cmp.Compare(a.Name, b.Name))
		})
		s.Expiring = s.Expiring[:min(len(s.Expiring), limit)]
	}
	now, unused := time.Now(), 0
	var old oldValues
	err := c.indexTokens(ctx, "", func(t tokenInfo) error {
		if t.Expired {
			return nil
		}
		old.add(t)
		if now.Sub(t.lastTouched()) >= unusedDays*24*time.Hour {
			unused++
		}
		if t.expiresWithin(expiresSoon) {
			s.ExpiringTotal++
			if s.Expiring = append(s.Expiring, t); len(s.Expiring) > limit+limit/2 {
				keepNext()
			}
		}
		return nil
	})
	keepNext()
	s.Attention = append(s.Attention, old.warnings(c)...)
	if unused > 0 {
		days := fmt.Sprint(unusedDays, "d")
		s.Attention = append(s.Attention, fmt.Sprintf("tokens that were not used for %s: %d; list them with: %s", days, unused, c.command("jeton token list", "--unused "+days)))
	}
	if s.ExpiringTotal > limit {
		s.Attention = append(s.Attention, fmt.Sprintf("tokens that expire within 30 days: %d, of which the next %d are shown; list them all with: %s", s.ExpiringTotal, limit, c.command("jeton token list", "--expiring 30d")))
	}
	return err
}

// lastTouched is the end of the hour in which the token was last used, or else its creation.
// The API's unused_for counts from the same time.
func (t tokenTimes) lastTouched() time.Time {
	if t.LastUsed == 0 {
		return time.UnixMilli(t.Created)
	}
	return time.UnixMilli(t.LastUsed).Add(time.Hour)
}

func (s clusterStatus) write(w io.Writer) error {
	fmt.Fprintf(w, "cluster %s is %s, and its leader is %s\n\n", visible(s.ClusterName), visible(s.Status), visible(cmp.Or(s.Leader, "unknown")))
	t := table{header: []string{"NODE", "ROLE", "STATE", "VERSION", "HTTP"}}
	for _, n := range s.Nodes {
		t.rows = append(t.rows, []string{n.Name, n.Role, n.State, n.Version, n.HTTPAddress})
	}
	if err := t.write(w); err != nil {
		return err
	}
	noteAuditOff(w, s.Nodes)
	if len(s.Attention) > 0 {
		fmt.Fprint(w, "\nneeds attention:\n")
	}
	for _, what := range s.Attention {
		fmt.Fprintf(w, "  %s\n", visible(what))
	}
	if len(s.Expiring) == 0 {
		return nil
	}
	fmt.Fprint(w, "\ntokens that expire within 30 days:\n")
	t = table{header: tokenHeader}
	for _, token := range s.Expiring {
		t.rows = append(t.rows, token.qualifiedRow())
	}
	return t.write(w)
}
