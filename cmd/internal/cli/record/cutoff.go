package record

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/model/resource"
)

// asking adds --yes to a command that calls confirmChange.
func (g *group) asking(cmd *cobra.Command) *cobra.Command {
	if yes := cmd.Flags().Lookup("yes"); yes != nil { // update has the flag already
		yes.Usage += ", or cutting off a recent caller"
		return cmd
	}
	cmd.Flags().BoolVarP(&g.yes, "yes", "y", false, "do not ask before cutting off a recent caller")
	return cmd
}

// dryRun returns what a change would do. nil settings mean a deletion. The result is empty if the node
// cannot say, because a change must not depend on its dry run.
func (g *group) dryRun(ctx context.Context, c *cli.Client, name string, settings jetonclient.Fields) (jetonclient.CheckedChange, error) {
	change := jetonclient.Record{Kind: g.kind.Name, Name: name}
	if settings != nil {
		change.Body, _ = json.Marshal(settings) // its values are JSON
	}
	checked, err := c.API.CheckChanges(ctx, []jetonclient.Record{change})
	switch err = c.Explained(err); {
	case err == nil && len(checked) == 1 && checked[0].Denied == "":
		return checked[0], nil
	case cli.IsStatus(err, http.StatusUnauthorized): // a second request would count as a second failed login
		return jetonclient.CheckedChange{}, err
	case err != nil && !IsUnavailable(err):
		g.p.Notef("warning: the node did not say whether this cuts off a caller of a service")
	}
	return jetonclient.CheckedChange{}, nil
}

// confirmChange prints the warnings of a change's dry run, and asks a person if it cuts off a recent caller.
func (g *group) confirmChange(ctx context.Context, c *cli.Client, name string, settings jetonclient.Fields) error {
	checked, err := g.dryRun(ctx, c, name, settings)
	if err != nil {
		return err
	}
	if g.kind == resource.Services { // the command for accounts warns about their roles itself
		for _, account := range checked.MissingAccounts {
			g.p.Notef("warning: %v", c.Missing("account", account))
		}
		g.p.WarnMissingRoles(ctx, c, checked.MissingRoles)
	}
	return g.confirm(checked)
}

func (g *group) confirm(checked jetonclient.CheckedChange) error {
	if g.warn(checked.Warnings); g.yes {
		return nil
	}
	return g.p.ConfirmCutOff(checked.CutsOffRecentCaller)
}

func (g *group) warn(warnings []string) {
	for _, warning := range warnings {
		if !slices.Contains(g.warned, warning) {
			g.warned = append(g.warned, warning)
			g.p.Notef("warning: %s", warning)
		}
	}
}
