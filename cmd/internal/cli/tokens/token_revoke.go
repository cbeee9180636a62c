package tokens

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
)

func tokenRevokeCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "revoke ACCOUNT/NAME",
		Aliases: []string{"delete"},
		Short:   "Revoke (delete) a token permanently, on all nodes",
		Long: `Revoke a token permanently, on all nodes: by its name, or with --value-file by its secret.

    jeton token revoke shop/web/host1

The file may be a text, such as a mail or a log. Every token in it is revoked.
If the file has the previous secret of a rotation, only that is revoked. So to keep a leaked token's
callers running, rotate it, give them the new secret, and then revoke the leaked one. For an enrolled
machine, rotate the token with --enroll, and enroll the machine again.

--names-file revokes a list, such as the output of 'jeton token list --unused 90d'. If its names
lack the account, give ACCOUNT as the argument. A malformed or forbidden row, or an unknown column,
changes nothing. Save the list with -o csv: a token whose creation time differs from its row is then
skipped, and the command fails.

A built-in account may also have a file token of the same name, which keeps working. The command
then names its nodes, and fails.`,
		Args: cli.AccountAndNameArgs,
	}
	output := cli.OutputFlag(cmd.Flags())
	dryRun := cmd.Flags().Bool("dry-run", false, "list the tokens, and revoke nothing")
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		name := args[0] + "/" + args[1]
		if *dryRun {
			var list nameList
			list.add(nameRow{name: name, line: 1})
			return list.preview(ctx, p, c, output, cli.IgnoresNotFound(cmd))
		}
		var result error
		switch err := c.Explained(c.API.RevokeToken(ctx, args[0], args[1])); {
		case cli.IsNotFound(err):
			missing := fmt.Errorf("there is no token %s in the cluster; list the tokens with: %s", name, c.Command("jeton token list", "", args[0]))
			result = cli.AlreadyGone(name, cmp.Or(c.MissingAccount(ctx, args[0]), missing))
		case err != nil:
			return cli.MissingOr(ctx, err, c.Account, args[0])
		default:
			result = p.Changed(output, name, "revoked")
		}
		warnAboutSurvivors(ctx, p, c, []string{name})
		return result
	})
	return p.Deletion(orByNames(p, f, orByValue(p, f, cli.NamedOrApart(cmd))))
}
