package access

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
)

func userShowCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show NAME",
		Short: "Show a user, or a person with their groups and role mappings",
		Long:  "Show a user, or a person with their groups and the role mappings that give each role.\n\n" + nameHelp,
		Args:  cobra.ExactArgs(1),
	}
	local := localFlag(cmd)
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		person, err := findPerson(ctx, c, "jeton user show", args[0], *local)
		if err != nil {
			return err
		}
		var u listedUser
		var out facts
		if person != nil {
			u = listedPerson(*person)
			out.addPerson(person, person.Roles, nil)
		} else {
			if u.User, err = getUser(ctx, c, args[0]); err != nil {
				return suggestPerson(ctx, c, args[0], *local, err)
			}
			out.add("name", u.Username)
			out.add("type", "user")
			out.add("full name", *cmp.Or(u.FullName, new(string)))
			out.add("email", *cmp.Or(u.Email, new(string)))
			out.addRoles(u.Roles, nil, nil)
		}
		out.add("enabled", cli.YesNo(u.Enabled))
		return p.Print(output, u, cli.Text(out.String()))
	})
	return cmd
}
