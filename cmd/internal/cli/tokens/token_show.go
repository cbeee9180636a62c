package tokens

import (
	"cmp"
	"context"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
	"jeton/ops/finding"
)

func tokenShowCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show ACCOUNT/NAME",
		Short: "Show when a token expires, when it was last used, and who was given its secret",
		Long: `Show when a token expires, when it was last used, and who was given its secret. Jeton stores only
a hash of the secret, so it cannot show that. To get a new one, use 'jeton token rotate'.

Uses are recorded by the hour, and shown after about a minute.`,
		Args: cli.AccountAndNameArgs,
	}
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		if err := cli.SelectionArg(cmd, args[1:]); err != nil { // the name becomes a part of a URL
			return err
		}
		var found *TokenInfo
		asked, err := tokensOf(ctx, c, args[0], args[0]+"/"+args[1], func(t TokenInfo) error {
			switch {
			case t.Name != args[1]:
			case found == nil:
				found = &t
			default: // the cluster's token comes before a file token of the same name
				p.Notef("warning: %s", t.namesakeText())
			}
			return nil
		})
		switch {
		case err != nil:
			return err
		case found == nil && asked.Failed > 0 && cli.Selection(args[0]).NamesBuiltIn():
			return cli.Uncertain.Errorf("the cluster has no token %s/%s, but %d of %d nodes did not answer, and may have it in their files", args[0], args[1], asked.Failed, asked.Total)
		case found == nil:
			return cmp.Or[error](c.MissingAccount(ctx, args[0]), &cli.MissingError{Kind: "token", Name: args[0] + "/" + args[1], Advice: "list those that do with: " + c.Command("jeton token list", "", args[0])})
		}
		var shown finding.Tokens
		shown.Add(found.Facts(), time.Now())
		defer warnOfPreviousSecrets(p, c, shown)
		return p.Print(output, found, func(w io.Writer) error { return found.details(found.rolesText(ctx, c)).Write(w) })
	})
	return cmd
}

// rolesText returns the roles to which the token is narrowed, or else those of its account.
func (t TokenInfo) rolesText(ctx context.Context, c *cli.Client) string {
	if t.Roles != nil {
		return t.onlyRoles()
	}
	a, err := c.API.Account(ctx, t.ServiceAccount) // the caller may not be allowed to read it
	if err != nil || a.BuiltIn {
		return "(inherited)"
	}
	return cmp.Or(cli.RoleList(a.Roles), "(none)")
}

func (t TokenInfo) details(roles string) cli.Details {
	if t.Type == "file" {
		return cli.Details{{"name", t.qualifiedName()}, {"nodes", strings.Join(t.Nodes, ",")}}
	}
	previous := t.previousUntil()
	if previous != "" {
		previous = "secret works until " + previous
	}
	details := cli.Details{
		{"name", t.qualifiedName()}, {"nodes", "all"}, {"roles", roles},
		{"created", cli.Minute(t.Created)}, {"expires", cmp.Or(t.expiry(), "never")},
		{"last used", cmp.Or(cli.UsedHour(t.LastUsed), "never (not counting the last minute)")},
		{"previous", previous}, {"given to", t.givenTo()},
	}
	if enrolled := t.Enrollment.String(); enrolled != "" {
		details = append(details, [2]string{"enrolled", enrolled})
	}
	return details
}
