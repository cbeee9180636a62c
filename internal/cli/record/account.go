package record

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/httpapi/response"
	"jeton/internal/cli"
	"jeton/security/trust"
)

// accountInfo is a service account in the output of -o json.
type accountInfo struct {
	Name        string   `json:"name"`  // NAMESPACE/SERVICE
	Type        string   `json:"type"`  // user_managed or built_in
	Roles       []string `json:"roles"` // a built-in account has none, but fixed privileges
	Enabled     bool     `json:"enabled"`
	Description string   `json:"description,omitempty"`
	// A built-in account has none of these.
	CreatedBy jetonclient.Author `json:"created_by,omitzero"`
	CreatedAt int64              `json:"created_at,omitempty"` // Unix milliseconds
	UpdatedBy jetonclient.Author `json:"updated_by,omitzero"`
	UpdatedAt int64              `json:"updated_at,omitempty"`
}

func infoOf(a jetonclient.Account) accountInfo {
	kind := "user_managed"
	if a.BuiltIn {
		kind = "built_in"
	}
	return accountInfo{a.Name, kind, append([]string{}, a.Roles...), !a.Disabled, a.Description, a.CreatedBy, cli.UnixMilli(a.Created), a.UpdatedBy, cli.UnixMilli(a.Updated)}
}

func AccountCommand(p *cli.Program) *cobra.Command {
	var f cli.ClientFlags
	cmd := p.Group(&cobra.Command{
		Use:   "account",
		Short: "Create, list, disable and delete service accounts",
		Long: `Create, list, disable and delete service accounts. A service account is a machine or a
program. It has roles, and proves who it is with its tokens:

    jeton account create apps/ci --role inventory-read
    jeton token create apps/ci build --expires 90d`,
	},
		accountCreateCommand(p, &f),
		accountListCommand(p, &f),
		accountShowCommand(p, &f),
		accountEnableCommand(p, &f, "enable", "Enable a service account and its tokens", true),
		accountEnableCommand(p, &f, "disable", "Disable a service account: no node accepts its tokens until it is enabled", false),
		accountDeleteCommand(p, &f),
	)
	f.Register(cmd.PersistentFlags())
	return cmd
}

// putAccount returns what PutResult does.
func putAccount(ctx context.Context, c *cli.Client, a jetonclient.Account, expected string) (result string, err error) {
	created, err := c.API.PutAccount(ctx, a)
	if err != nil {
		return "", c.Explained(err)
	}
	return PutResult(created, expected)
}

func accountCreateCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	var description string
	var replace bool
	cmd := &cobra.Command{
		Use:   "create NAMESPACE/SERVICE",
		Short: "Create a service account",
		Long: `Create a service account. It has the privileges of its roles, and a gateway can ask for
a role. Names that begin with elastic/ are reserved.`,
		Args: cobra.MatchAll(cobra.ExactArgs(1), cli.AccountArg),
	}
	roleValues := cli.RoleFlag(cmd.Flags(), "account")
	cmd.Flags().StringVar(&description, "description", "", "`text` that says what the account is for")
	cmd.Flags().BoolVar(&replace, "replace", false, "change an account that exists: its roles and its description, if you give them")
	output := cli.OutputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.WithClient(f, Updating(response.AccountRecord, func(ctx context.Context, c *cli.Client, args []string) error {
		a, err := c.Account(ctx, args[0])
		result, err := CreatedOrReplaced("account", args[0], replace, err)
		if err != nil {
			return err
		}
		roles, err := p.Roles(ctx, c, *roleValues, a.Roles)
		if err != nil {
			return err
		}
		// A team cannot see the roles that an administrator gave, so it would be told that they are missing.
		added := slices.DeleteFunc(slices.Clone(roles), func(role string) bool { return slices.Contains(a.Roles, role) })
		if result == "created" || cmd.Flags().Changed("role") {
			a.Roles = roles
		}
		if cmd.Flags().Changed("description") {
			a.Description = description
		}
		if result, err = putAccount(ctx, c, a, result); err != nil {
			return err
		}
		p.WarnMissingRoles(ctx, c, added)
		return p.Changed(output, args[0], result)
	}))
	return cmd
}

func accountListCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the service accounts",
		Args:  cobra.NoArgs,
	}
	all := cmd.Flags().Bool("all", false, "also list the built-in accounts, which are for Elasticsearch's own programs")
	output := cli.OutputFlag(cmd.Flags(), "table", "json")
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, _ []string) error {
		list := cli.NewListing(p.Stdout, output, "accounts", accountHeader, accountInfo.row)
		return list.Finish(cli.Each(ctx, c, c.API.Accounts, func(a jetonclient.Account) error {
			if a.BuiltIn && !*all {
				return nil
			}
			return list.Add(infoOf(a))
		}))
	})
	return cmd
}

func accountShowCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show NAMESPACE/SERVICE",
		Short: "Show one service account",
		Args:  cobra.MatchAll(cobra.ExactArgs(1), cli.AccountArg),
	}
	output := cli.OutputFlag(cmd.Flags(), "table", "json")
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		a, err := c.Account(ctx, args[0])
		if err != nil {
			return err
		}
		trusts, err := trustsOf(ctx, c, args[0])
		if err != nil {
			return err
		}
		shown := accountWithTrusts{infoOf(a), trusts}
		return p.Print(output, shown, shown.write)
	})
	return cmd
}

// accountWithTrusts is the output of account show.
type accountWithTrusts struct {
	accountInfo
	Trusts []trust.Info `json:"trusts,omitempty"`
}

func (a accountWithTrusts) write(w io.Writer) error {
	if err := (cli.Table{Header: accountHeader, Rows: [][]string{a.row()}}).Write(w); err != nil || len(a.Trusts) == 0 {
		return err
	}
	fmt.Fprintln(w)
	trusts := cli.Table{Header: trustHeader}
	for _, t := range a.Trusts {
		trusts.Rows = append(trusts.Rows, trustRow(t))
	}
	return trusts.Write(w)
}

var accountHeader = []string{"NAME", "ENABLED", "ROLES", "DESCRIPTION"}

func (a accountInfo) row() []string {
	return []string{a.Name, cli.YesNo(a.Enabled), cli.RoleList(a.Roles), a.Description}
}

func accountEnableCommand(p *cli.Program, f *cli.ClientFlags, verb, short string, enabled bool) *cobra.Command {
	cmd := &cobra.Command{Use: verb + " NAMESPACE/SERVICE", Short: short, Args: cobra.MatchAll(cobra.ExactArgs(1), cli.AccountArg)}
	output := cli.OutputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.WithClient(f, Updating(response.AccountRecord, func(ctx context.Context, c *cli.Client, args []string) error {
		a, err := c.Account(ctx, args[0])
		if err != nil {
			return err
		}
		a.Disabled = !enabled
		if _, err := putAccount(ctx, c, a, "replaced"); err != nil {
			return err
		}
		return p.Changed(output, args[0], verb+"d")
	}))
	return cmd
}

func accountDeleteCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "delete NAMESPACE/SERVICE",
		Short: "Delete a service account",
		Args:  cobra.MatchAll(cobra.ExactArgs(1), cli.AccountArg),
	}
	cmd.Flags().BoolVar(&force, "force", false, "also revoke and delete its tokens and trusts")
	output := cli.OutputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		remove := deleteAccount
		if force {
			remove = deleteAccountAndTokens
		}
		if err := remove(ctx, c, args[0]); err != nil {
			return err
		}
		return p.Changed(output, args[0], "deleted")
	})
	return cmd
}

// deleteAccount deletes an account that has no tokens and no trusts.
func deleteAccount(ctx context.Context, c *cli.Client, name string) error {
	err := c.Explained(c.API.DeleteAccount(ctx, name))
	if errors.Is(err, jetonclient.ErrNotFound) {
		return c.Missing("account", name)
	}
	if !cli.IsStatus(err, http.StatusBadRequest) {
		return err
	}
	const shown = 10
	tokens, e := firstTokens(ctx, c, name, shown+1)
	if e != nil {
		return err
	}
	if trusts, _ := trustsOf(ctx, c, name); len(trusts) > 0 {
		has := "trusts"
		if len(tokens) > 0 {
			has = "tokens and trusts"
		}
		return fmt.Errorf("account %s has %s; list the trusts with: %s; to delete it with them: %s", name, has, c.Command("jeton trust list", "", name), c.Command("jeton account delete", "--force", name))
	}
	if len(tokens) == 0 {
		return err
	}
	if len(tokens) > shown {
		tokens[shown] = "and more"
	}
	return fmt.Errorf("account %s has the tokens %s; to delete it with them: %s", name, strings.Join(tokens, ", "), c.Command("jeton account delete", "--force", name))
}

// deleteAccountAndTokens can be repeated after it was interrupted: no node accepts the tokens once
// the account is deleted, but until they are deleted too, the account cannot be created again.
func deleteAccountAndTokens(ctx context.Context, c *cli.Client, name string) error {
	deleted := c.Do(ctx, cli.Request{Method: http.MethodDelete, Path: cli.AccountURL(name) + "?force=true"}, nil)
	if deleted != nil && !cli.IsNotFound(deleted) {
		return deleted
	}
	switch count, err := deleteTokens(ctx, c, name); {
	case err != nil:
		return fmt.Errorf("account %s is deleted and no node accepts its tokens, but some of them may be left: %w; delete them with: %s", name, err, c.Command("jeton account delete", "--force", name))
	case deleted != nil && count == 0:
		return c.Missing("account", name)
	}
	return nil
}

// deleteTokens deletes the account's index tokens, and returns how many there were.
func deleteTokens(ctx context.Context, c *cli.Client, account string) (count int, err error) {
	const batch = 10_000
	for {
		tokens, err := firstTokens(ctx, c, account, batch)
		if err != nil {
			return count, err
		}
		for _, token := range tokens {
			err := c.API.RevokeToken(ctx, account, token)
			if err != nil && !errors.Is(err, jetonclient.ErrNotFound) {
				return count, c.Explained(err)
			}
		}
		if count += len(tokens); len(tokens) < batch {
			return count, nil
		}
	}
}

// firstTokens returns the names of up to n index tokens of the account.
func firstTokens(ctx context.Context, c *cli.Client, account string, n int) (names []string, err error) {
	err = c.TokenNames(ctx, account, nil, func(name string) bool {
		names = append(names, name)
		return len(names) < n
	})
	return names, err
}
