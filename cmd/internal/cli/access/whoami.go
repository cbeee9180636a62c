package access

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
)

// WhoAmICommand returns `jeton whoami`.
func WhoAmICommand(p *cli.Program) *cobra.Command {
	var f cli.ClientFlags
	cmd := &cobra.Command{
		Use:   "whoami",
		Short: "Show who you are, with which groups and roles, and why",
		Long: `Show who the cluster takes you for, and when your session or token expires. For a person, it
shows the groups of the last sign-in, and the role mappings that give each role.`,
		Args: cobra.NoArgs,
	}
	f.Register(cmd.Flags())
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = p.WithClient(&f, func(ctx context.Context, c *cli.Client, _ []string) error {
		me, err := c.API.WhoAmI(ctx)
		if err != nil {
			return c.Explained(err)
		}
		var out facts
		if me.Person != nil {
			out.addPerson(me.Person, me.Roles, me.MissingRoles)
		} else {
			out.add("name", me.Username)
			out.add("type", strings.ReplaceAll(me.Type, "_", " "))
			out.add("token", me.Token)
			out.addRoles(me.Roles, me.MissingRoles, nil)
		}
		if me.Expiration != 0 {
			out.add("expires", cli.Minute(me.Expiration))
		}
		return p.Print(output, me, cli.Text(out.String()))
	})
	return cmd
}

// facts is output with a label and a value on each line.
type facts struct{ strings.Builder }

// add leaves out an empty value. An empty label continues the previous line's.
func (f *facts) add(label, value string) {
	const width = len("last sign-in  ")
	if value != "" {
		f.WriteString(label + strings.Repeat(" ", width-len(label)) + cli.Visible(value) + "\n")
	}
}

func (f *facts) addPerson(p *jetonclient.Person, roles, missing []string) {
	f.add("name", p.Name)
	f.add("username", p.Username)
	f.add("earlier names", strings.Join(p.EarlierNames, ", "))
	if p.Deleted {
		f.add("type", "person, deleted")
		return
	}
	f.add("type", "person")
	f.add("provider", p.Issuer)
	f.add("subject", p.Subject)
	if p.Groups == nil {
		f.add("groups", "unknown: the provider sent no groups claim")
	} else {
		f.add("groups", cmp.Or(strings.Join(p.Groups, ", "), "none"))
	}
	f.addRoles(roles, missing, p.Mappings)
	label := "undecided"
	for _, sentence := range p.Undecided {
		f.add(label, sentence)
		label = ""
	}
	f.add("last sign-in", cli.Minute(p.LastSignIn))
}

// addRoles adds a line for each role, with the role mappings that give it.
func (f *facts) addRoles(roles, missing []string, mappings map[string][]string) {
	label := "roles"
	if len(roles) == 0 {
		f.add(label, "none")
	}
	for _, role := range roles {
		text := role
		if slices.Contains(missing, role) {
			text += " (does not exist)"
		}
		if len(mappings[role]) > 0 {
			text += ", from the role mapping " + strings.Join(mappings[role], " and ")
		}
		f.add(label, text)
		label = ""
	}
}
