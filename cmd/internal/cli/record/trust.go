package record

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/model/resource"
	"jeton/model/trust"
)

func trustWriteCommand(g *group, verb Verb) *cobra.Command {
	return g.write(verb, creation{
		createHelp: `Create a trust. A JWT matches if it has all of the claims. A * in a value matches any
text, and a name that begins with / is a JSON pointer to a nested claim.

    jeton trust create apps/deploy/main --issuer github --claim repository_id=42 --claim ref=refs/heads/main --claim event_name=push
    jeton trust create apps/shop/pods --issuer cluster --claim sub=system:serviceaccount:shop:web

A trust that would admit other people's workloads is refused.`,
		updateHelp: "--claim replaces all of its claims, and --role all of its roles.\nThe access tokens that were obtained through it are revoked.",
		after: func(ctx context.Context, c *cli.Client, name string, given, _ resource.Body) {
			account := g.kind.Owner(g.kind.Split(name))
			g.p.WarnDisabled(ctx, c, account)
			warnForeignRoles(ctx, g.p, c, account, resource.Value[[]string](given, "roles"))
		},
	})
}

func trustCommand(g *group) *cobra.Command {
	return g.command("Let CI jobs and pods act as a service account, without a stored secret", `Let CI jobs and pods act as a service account, without a stored secret. A trust names an
issuer, and the claims that a JWT of that issuer must have.`,
		trustWriteCommand(g, Create),
		trustListCommand(g),
		showCommand(g, trustDetails, "description", "issuer", "claims", "roles", "single_use"),
		trustWriteCommand(g, Update),
		described(g.delete("", nil), "Delete a trust: no node accepts its JWTs, or what was obtained with them", ""),
		trustExplainCommand(g.p, &g.flags),
	)
}

// warnForeignRoles names the roles of a trust that its account does not have. It may get them later.
func warnForeignRoles(ctx context.Context, p *cli.Program, c *cli.Client, account string, roles []string) {
	if len(roles) == 0 {
		return
	}
	a, err := c.Account(ctx, account)
	for _, role := range roles {
		if err == nil && !slices.Contains(a.Roles, role) {
			p.Notef("warning: account %s does not have the role %s, so the trust does not give it", account, cli.Visible(role))
		}
	}
}

func trustListCommand(g *group) *cobra.Command {
	var issuer string
	var unused cli.APITime
	cmd := listCommand(g, trustHeader, trustRow, func(ctx context.Context, c *cli.Client, selected cli.Selection, add func(shown[trust.Info]) error) error {
		return each(ctx, c, g.kind, jetonclient.Filter{Parent: selected.Account(), Parameters: map[string]string{"issuer": issuer, "unused_for": string(unused)}}, add)
	})
	cmd.Flags().StringVar(&issuer, "issuer", "", "list only the trusts of the issuer with this `name`")
	cmd.Flags().Var(cli.Age{APITime: &unused}, "unused", "list only trusts that were neither used nor created within this `duration`, such as 90d, or since a date; at least 1h")
	cmd.Long += "\n\nUses are recorded by the hour, and shown after about a minute."
	return cmd
}

var trustHeader = []string{"TRUST", "ISSUER", "ROLES", "LAST USED", "CLAIMS"}

func trustRow(s shown[trust.Info]) []string {
	t := s.value
	return []string{s.Name, t.Issuer, limitText(t.Roles), cli.UsedHour(t.LastUsed), claimsFlag(t.Claims).String()}
}

func trustDetails(t trust.Info) cli.Details {
	d := cli.Details{{"account", t.Account}, {"name", t.Name}, {"description", t.Description}, {"issuer", t.Issuer}}
	for _, claim := range claimsFlag(t.Claims).list() {
		d = append(d, [2]string{"claim", claim})
	}
	d = append(d, cli.Details{
		{"roles", limitText(t.Roles)}, {"single use", cli.YesNo(t.SingleUse)},
		{"created", cli.Minute(t.Created) + " by " + t.Creator.Principal}, {"last used", cmp.Or(cli.UsedHour(t.LastUsed), "not since it was created or changed")},
	}...)
	for _, warning := range t.Warnings {
		d = append(d, [2]string{"warning", warning})
	}
	return d
}

// trustsOf returns an account's trusts. There are none for a user who may not see them.
func trustsOf(ctx context.Context, c *cli.Client, account string) (trusts []shown[trust.Info], err error) {
	err = each(ctx, c, resource.Trusts, jetonclient.Filter{Parent: account}, func(t shown[trust.Info]) error {
		trusts = append(trusts, t)
		return nil
	})
	if IsUnavailable(err) {
		return trusts, nil
	}
	return trusts, err
}
