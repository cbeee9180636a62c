package record

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/model/resource"
	"jeton/model/rolemapping"
)

func roleMappingCommand(g *group) *cobra.Command {
	return g.command("Give roles to SSO users, by their groups at the identity provider",
		g.kind.Help+"\n\nA change applies at once at every node, also to people who are signed in.",
		roleMappingWriteCommand(g, Create), roleMappingListCommand(g), roleMappingShowCommand(g), roleMappingWriteCommand(g, Update), roleMappingDeleteCommand(g))
}

func roleMappingDeleteCommand(g *group) *cobra.Command {
	return g.delete("", func(ctx context.Context, c *cli.Client, name string, force bool) error {
		lost, _, _ := c.RolesLostWithout(ctx, name) // a failure here must not prevent a revocation
		if err := deleteRecord(ctx, c, g.kind, name, force); err != nil {
			return err
		}
		for _, role := range lost {
			g.p.Notef("warning: you have lost the role %s, which only this mapping gave you; a local user such as elastic can create the mapping again", cli.Visible(role))
		}
		return nil
	})
}

func roleMappingWriteCommand(g *group, verb Verb) *cobra.Command {
	var who rolemapping.Audience
	cmd := g.write(verb, creation{
		createHelp: `Create a role mapping:

  jeton role-mapping create platform --group platform-team --role superuser
  jeton role-mapping create staff --claim hd=example.com --role shop-read

A person needs one of the groups or one of the names, and every claim. In a value, * stands for
any text, and /.../ is a regular expression. A nested claim begins with a dot, as in
--claim .realm_access.roles=admin. Anything else, such as an exception, needs --rules-file.`,
		updateHelp: "--group, --username and --claim together replace all of its rules. --role replaces all of its roles.",
		complete:   func(given resource.Body) error { return addRules(who, given, verb) },
		after: func(ctx context.Context, c *cli.Client, _ string, given, _ resource.Body) {
			g.p.WarnMissingRoles(ctx, c, resource.Value[[]string](given, "roles"))
			for _, name := range who.Usernames {
				if _, err := c.API.User(ctx, name); err == nil {
					g.p.Notef("warning: this mapping applies to an SSO user named %s, not to the local user; to change a local user's roles, use 'jeton user update'", name)
				}
			}
		},
	})
	cmd.Flags().StringArrayVar(&who.Groups, "group", nil, "give the roles to the members of this `group`; repeat it")
	cmd.Flags().StringArrayVar(&who.Usernames, "username", nil, "give the roles to the person with this `name` at the provider; repeat it")
	cmd.Flags().StringArrayVar(&who.Claims, "claim", nil, "require a claim, as `NAME=VALUE`; repeat it for other claims, or for other values of one")
	for _, flag := range []string{"group", "username", "claim"} {
		cmd.MarkFlagsMutuallyExclusive(flag, "rules-file")
		verb.Replaces(cmd, "all groups, names and claims", flag)
	}
	return cmd
}

// addRules adds the rules that the flags describe to the given fields.
func addRules(a rolemapping.Audience, given resource.Body, verb Verb) error {
	if slices.Contains(slices.Concat(a.Groups, a.Usernames), "") {
		return cli.UsageErrorf("--group and --username need a value")
	}
	rules, err := a.Rules()
	if err != nil {
		return cli.UsageErrorf("--claim: %v", err)
	}
	if rules != nil {
		given["rules"] = rules
	}
	if verb == Create && (given["rules"] == nil || given["roles"] == nil) {
		return cli.UsageErrorf("a role mapping needs --role, and one of --group, --username, --claim and --rules-file")
	}
	return nil
}

// namedMapping is a mapping with its name, which Elasticsearch's JSON has only as a key.
type namedMapping struct {
	Name string `json:"name"`
	rolemapping.Mapping
}

func (m namedMapping) name() string { return m.Name }

func roleMappingListCommand(g *group) *cobra.Command {
	row := func(m namedMapping) []string {
		return []string{m.Name, cli.YesNo(m.Enabled), cli.RoleList(m.Roles), resource.Readable(m.Rules, "")}
	}
	return listCommand(g, []string{"NAME", "ENABLED", "ROLES", "RULES"}, row, func(ctx context.Context, c *cli.Client, selected cli.Selection, add func(namedMapping) error) error {
		return each(ctx, c, g.kind, jetonclient.Filter{}, func(s shown[rolemapping.Mapping]) error {
			if !selected.Has(s.Name) {
				return nil
			}
			for _, warning := range s.value.Warnings() {
				g.p.Notef("warning: role mapping %s: %s", s.Name, warning)
			}
			return add(namedMapping{s.Name, s.value})
		})
	})
}

func roleMappingShowCommand(g *group) *cobra.Command {
	var output *cli.Choice
	cmd := g.onRecord("show", "Show one role mapping", func(ctx context.Context, c *cli.Client, name string) error {
		s, err := describe[rolemapping.Mapping](ctx, c, g.kind, name)
		if err != nil {
			return err
		}
		g.warn(s.value.Warnings())
		return g.p.Print(output, namedMapping{name, s.value}, append(cli.Details{{"name", name}}, fieldDetails(g.kind, s.JSON)...).Write)
	})
	output = cli.OutputFlag(cmd.Flags())
	return cmd
}
