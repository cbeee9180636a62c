package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"jeton/internal/shell"
)

// userInfo is a user in the output of -o json, in the API's form.
type userInfo struct {
	Username string          `json:"username"`
	Roles    []string        `json:"roles"`
	FullName *string         `json:"full_name"`
	Email    *string         `json:"email"`
	Metadata json.RawMessage `json:"metadata,omitempty"`
	Enabled  bool            `json:"enabled"`
}

func (p *program) userCommand() *cobra.Command {
	var f clientFlags
	cmd := p.group(&cobra.Command{
		Use:   "user",
		Short: "Create, list, disable and delete the cluster's users",
		Long: `Create, list, disable and delete the cluster's users: people, whom every node accepts. For
machines and programs use service accounts: 'jeton account'.`,
	},
		p.userCreateCommand(&f),
		p.userListCommand(&f),
		p.userPasswordCommand(&f),
		p.userChangeCommand(&f, "enable", "Enable a user", http.MethodPut, "/_enable"),
		p.userChangeCommand(&f, "disable", "Disable a user: no node accepts the password until the user is enabled", http.MethodPut, "/_disable"),
		p.userChangeCommand(&f, "delete", "Delete a user", http.MethodDelete, ""),
	)
	f.register(cmd.PersistentFlags())
	return cmd
}

const usersURL = "/_security/user"

func userURL(name string) string { return usersURL + "/" + segment(name) }

// user returns a user. The error is a *missingError if it does not exist.
func (c *client) user(ctx context.Context, name string) (userInfo, error) {
	return findByName[userInfo](ctx, c, "user", usersURL, name)
}

const newPasswordHelp = `The command asks for the new password twice. Without a terminal, stdin contains it.
--password-file has your own password, not the new one.`

// newPassword reads the file, or asks.
func (p *program) newPassword(user, file string) (password string, err error) {
	if file == "" {
		password, err = p.askNewPassword("new password for "+visible(user)+": ", "again: ")
	} else if password, err = p.readSecret(file); err != nil {
		err = fmt.Errorf("--new-password-file: %w", err)
	}
	if err != nil {
		return "", err
	}
	warnings, err := checkNewPassword(password)
	p.warn(warnings)
	return password, err
}

func (p *program) userCreateCommand(f *clientFlags) *cobra.Command {
	var file string
	var replace bool
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a user",
		Long:  "Create a user. " + newPasswordHelp,
		Args:  cobra.ExactArgs(1),
	}
	roleValues := roleFlag(cmd.Flags(), "user")
	cmd.Flags().StringVar(&file, "new-password-file", "", "`file` with the new password, - for stdin")
	cmd.Flags().BoolVar(&replace, "replace", false, "change a user who exists: the roles, if you give them")
	cmd.PreRunE = func(_ *cobra.Command, args []string) error {
		if replace && file != "" {
			return usageErrorf("--replace keeps the password; change it with: %s",
				shell.CommandWithFlags("jeton user password", strings.TrimSpace("--new-password-file "+shell.Quote(file)+" "+f.words()), args[0]))
		}
		return nil
	}
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		u, err := c.user(ctx, args[0])
		result, err := createdOrReplaced("user", args[0], replace, err)
		if err != nil {
			return err
		}
		roles, err := p.roles(ctx, c, *roleValues, u.Roles)
		if err != nil {
			return err
		}
		change := struct {
			userInfo
			Password string `json:"password,omitempty"` // none: it stays
		}{userInfo: u}
		change.Username = args[0]
		if result == "created" || cmd.Flags().Changed("role") {
			change.Roles = roles
		}
		if result == "created" {
			change.Enabled = true
			if change.Password, err = p.newPassword(args[0], file); err != nil {
				return err
			}
			// Somebody may have created the user while this command waited for the password.
			_, err = c.user(ctx, args[0])
			if _, err := createdOrReplaced("user", args[0], false, err); err != nil {
				return err
			}
		}
		if result, err = c.put(ctx, userURL(args[0]), change, result); err != nil {
			return err
		}
		p.warnMissingRoles(ctx, c, roles)
		return p.changed(output, args[0], result)
	})
	return cmd
}

func (p *program) userListCommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the users",
		Args:  cobra.NoArgs,
	}
	output := outputFlag(cmd.Flags(), "table", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, _ []string) error {
		list := newListing(p.stdout, output, "users", []string{"NAME", "ENABLED", "ROLES"}, func(u userInfo) []string {
			return []string{u.Username, yesNo(u.Enabled), roleList(u.Roles)}
		})
		return list.finish(readByName(ctx, c, usersURL, func(_ string, u userInfo) error { return list.add(u) }))
	})
	return cmd
}

func (p *program) userPasswordCommand(f *clientFlags) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "password NAME",
		Short: "Change the password of a user",
		Long: "Change the password of a user. " + newPasswordHelp + `

If you do not know any password, use 'jeton reset-password' on a node's machine.`,
		Args: cobra.ExactArgs(1),
	}
	cmd.Flags().StringVar(&file, "new-password-file", "", "`file` with the new password, - for stdin")
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		password, err := p.newPassword(args[0], file)
		if err != nil {
			return err
		}
		r := request{method: http.MethodPut, path: userURL(args[0]) + "/_password", body: map[string]string{"password": password}}
		if err := c.do(ctx, r, nil); err != nil {
			return missingOr(ctx, err, c.user, args[0])
		}
		return p.changed(output, args[0], "updated")
	})
	return cmd
}

func (p *program) userChangeCommand(f *clientFlags, verb, short, method, path string) *cobra.Command {
	cmd := &cobra.Command{Use: verb + " NAME", Short: short, Args: cobra.ExactArgs(1)}
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		if err := c.do(ctx, request{method: method, path: userURL(args[0]) + path}, nil); err != nil {
			return missingOr(ctx, err, c.user, args[0])
		}
		return p.changed(output, args[0], verb+"d")
	})
	return cmd
}
