package access

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/internal/cli"
	"jeton/internal/cli/record"
	"jeton/internal/shell"
)

func UserCommand(p *cli.Program) *cobra.Command {
	var f cli.ClientFlags
	cmd := p.Group(&cobra.Command{
		Use:   "user",
		Short: "Create, list, disable and delete the cluster's users",
		Long: `Create, list, disable and delete the cluster's users: people, whom every node accepts. For
machines and programs use service accounts: 'jeton account'.`,
	},
		userCreateCommand(p, &f),
		userListCommand(p, &f),
		userPasswordCommand(p, &f),
		userChangeCommand(p, &f, "enable", "Enable a user", (*jetonclient.Client).EnableUser),
		userChangeCommand(p, &f, "disable", "Disable a user: no node accepts the password until the user is enabled", (*jetonclient.Client).DisableUser),
		userChangeCommand(p, &f, "delete", "Delete a user", (*jetonclient.Client).DeleteUser),
	)
	f.Register(cmd.PersistentFlags())
	return cmd
}

// getUser returns a user. The error is a *MissingError if it does not exist.
func getUser(ctx context.Context, c *cli.Client, name string) (jetonclient.User, error) {
	u, err := c.API.User(ctx, name)
	if cli.IsNotFound(err) {
		return u, c.Missing("user", name)
	}
	return u, c.Explained(err)
}

// changed prints the result of a request that changes a user.
func changed(ctx context.Context, p *cli.Program, c *cli.Client, output *cli.Choice, name, result string, err error) error {
	if err != nil {
		lookup := func(ctx context.Context, name string) (jetonclient.User, error) { return getUser(ctx, c, name) }
		return cli.MissingOr(ctx, c.Explained(err), lookup, name)
	}
	return p.Changed(output, name, result)
}

const newPasswordHelp = `The command asks for the new password twice. Without a terminal, stdin contains it.
--password-file has your own password, not the new one.`

// newPassword reads the file, or asks.
func newPassword(p *cli.Program, user, file string) (password string, err error) {
	if file == "" {
		password, err = p.AskNewPassword("new password for "+cli.Visible(user)+": ", "again: ")
	} else if password, err = p.ReadSecret(file); err != nil {
		err = fmt.Errorf("--new-password-file: %w", err)
	}
	if err != nil {
		return "", err
	}
	warnings, err := cli.CheckNewPassword(password)
	p.Warn(warnings)
	return password, err
}

func userCreateCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	var file string
	var replace bool
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a user",
		Long:  "Create a user. " + newPasswordHelp,
		Args:  cobra.ExactArgs(1),
	}
	roleValues := cli.RoleFlag(cmd.Flags(), "user")
	cmd.Flags().StringVar(&file, "new-password-file", "", "`file` with the new password, - for stdin")
	cmd.Flags().BoolVar(&replace, "replace", false, "change a user who exists: the roles, if you give them")
	cmd.PreRunE = func(_ *cobra.Command, args []string) error {
		if replace && file != "" {
			return cli.UsageErrorf("--replace keeps the password; change it with: %s",
				shell.CommandWithFlags("jeton user password", strings.TrimSpace("--new-password-file "+shell.Quote(file)+" "+f.Words()), args[0]))
		}
		return nil
	}
	output := cli.OutputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		u, err := getUser(ctx, c, args[0])
		result, err := record.CreatedOrReplaced("user", args[0], replace, err)
		if err != nil {
			return err
		}
		roles, err := p.Roles(ctx, c, *roleValues, u.Roles)
		if err != nil {
			return err
		}
		var password string // none: it stays
		u.Username = args[0]
		if result == "created" || cmd.Flags().Changed("role") {
			u.Roles = roles
		}
		if result == "created" {
			u.Enabled = true
			if password, err = newPassword(p, args[0], file); err != nil {
				return err
			}
			// Somebody may have created the user while this command waited for the password.
			_, err = getUser(ctx, c, args[0])
			if _, err := record.CreatedOrReplaced("user", args[0], false, err); err != nil {
				return err
			}
		}
		created, err := c.API.PutUser(ctx, u, jetonclient.Secret(password))
		if err != nil {
			return c.Explained(err)
		}
		if result, err = record.PutResult(created, result); err != nil {
			return err
		}
		p.WarnMissingRoles(ctx, c, roles)
		return p.Changed(output, args[0], result)
	})
	return cmd
}

func userListCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the users",
		Args:  cobra.NoArgs,
	}
	output := cli.OutputFlag(cmd.Flags(), "table", "json")
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, _ []string) error {
		list := cli.NewListing(p.Stdout, output, "users", []string{"NAME", "ENABLED", "ROLES"}, func(u jetonclient.User) []string {
			return []string{u.Username, cli.YesNo(u.Enabled), cli.RoleList(u.Roles)}
		})
		return list.Finish(cli.EachSorted(ctx, c, c.API.Users, func(u jetonclient.User) string { return u.Username }, list.Add))
	})
	return cmd
}

func userPasswordCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "password NAME",
		Short: "Change the password of a user",
		Long: "Change the password of a user. " + newPasswordHelp + `

If you do not know any password, use 'jeton reset-password' on a node's machine.`,
		Args: cobra.ExactArgs(1),
	}
	cmd.Flags().StringVar(&file, "new-password-file", "", "`file` with the new password, - for stdin")
	output := cli.OutputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		password, err := newPassword(p, args[0], file)
		if err != nil {
			return err
		}
		return changed(ctx, p, c, output, args[0], "updated", c.API.SetPassword(ctx, args[0], jetonclient.Secret(password)))
	})
	return cmd
}

func userChangeCommand(p *cli.Program, f *cli.ClientFlags, verb, short string, change func(*jetonclient.Client, context.Context, string) error) *cobra.Command {
	cmd := &cobra.Command{Use: verb + " NAME", Short: short, Args: cobra.ExactArgs(1)}
	output := cli.OutputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		return changed(ctx, p, c, output, args[0], verb+"d", change(c.API, ctx, args[0]))
	})
	return cmd
}
