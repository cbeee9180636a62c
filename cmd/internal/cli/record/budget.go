package record

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/text/bytesize"
	"jeton/ops/finding"
)

// BudgetCommand returns the command that shows the usage of budgets.
func BudgetCommand(p *cli.Program) *cobra.Command {
	var f cli.ClientFlags
	cmd := &cobra.Command{
		Use:   "budget",
		Short: "Show how much of its budget (quota) each namespace uses",
		Long: `Show what each namespace has stored, and how much of the limit for access tokens it uses.
LARGEST ACCOUNT is the account whose access tokens take the most of that limit.
A team sees its own namespaces. The cluster setting namespace.budget sets the budget.`,
		Args: cobra.NoArgs,
	}
	output := cli.OutputFlag(cmd.Flags())
	f.Register(cmd.Flags())
	cmd.RunE = p.WithClient(&f, func(ctx context.Context, c *cli.Client, _ []string) error {
		budgets, err := c.API.Budgets(ctx)
		if err != nil {
			return c.Explained(err)
		}
		return p.Print(output, budgets, func(w io.Writer) error { return writeBudgets(w, c, budgets) })
	})
	return cmd
}

func writeBudgets(w io.Writer, c *cli.Client, b jetonclient.Budgets) error {
	share := func(used, limit int64) string {
		return fmt.Sprintf("%s of %s (%d%%)", bytesize.Rounded(used), bytesize.Rounded(limit), 100*used/limit)
	}
	t := cli.Table{Header: []string{"NAMESPACE", "STORED", "MOSTLY", "ACCESS TOKENS", "LARGEST ACCOUNT"}}
	for _, u := range b.Namespaces {
		account := ""
		if u.LargestLoginAccount != "" {
			account = fmt.Sprintf("%s (%s)", u.LargestLoginAccount, bytesize.Rounded(u.LargestLoginBytes))
		}
		t.Rows = append(t.Rows, []string{u.Name, share(u.Stored, b.Budget), u.Largest, share(u.Logins, b.LoginLimit), account})
	}
	if err := t.Write(w); err != nil {
		return err
	}
	for _, u := range b.Namespaces {
		for _, warning := range u.Warnings {
			fmt.Fprintf(w, "\n%s\n", cli.Visible(warning))
		}
	}
	for _, f := range c.Assess(finding.Facts{UnenforcedBudget: unenforcedBudget(b)}).Findings {
		fmt.Fprintf(w, "\n%s\n", cli.Visible(f.Sentence()))
	}
	return nil
}

func unenforcedBudget(b jetonclient.Budgets) int64 {
	if b.Enforced {
		return 0
	}
	return b.Budget
}
