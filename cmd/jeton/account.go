package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/httpapi/response"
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
	return accountInfo{a.Name, kind, append([]string{}, a.Roles...), !a.Disabled, a.Description, a.CreatedBy, unixMilli(a.Created), a.UpdatedBy, unixMilli(a.Updated)}
}

func (p *program) accountCommand() *cobra.Command {
	var f clientFlags
	cmd := p.group(&cobra.Command{
		Use:   "account",
		Short: "Create, list, disable and delete service accounts",
		Long: `Create, list, disable and delete service accounts. A service account is a machine or a
program. It has roles, and proves who it is with its tokens:

    jeton account create apps/ci --role inventory-read
    jeton token create apps/ci build --expires 90d`,
	},
		p.accountCreateCommand(&f),
		p.accountListCommand(&f),
		p.accountShowCommand(&f),
		p.accountEnableCommand(&f, "enable", "Enable a service account and its tokens", true),
		p.accountEnableCommand(&f, "disable", "Disable a service account: no node accepts its tokens until it is enabled", false),
		p.accountDeleteCommand(&f),
	)
	f.register(cmd.PersistentFlags())
	return cmd
}

// accountArg checks the form of the first argument, NAMESPACE/SERVICE.
func accountArg(_ *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	namespace, service, _ := strings.Cut(args[0], "/")
	if namespace == "" || service == "" || strings.Contains(service, "/") {
		return usageErrorf("the account must have the form NAMESPACE/SERVICE, such as apps/ci")
	}
	return nil
}

// accountURL is the API path of NAMESPACE/SERVICE.
func accountURL(account string) string {
	namespace, service, _ := strings.Cut(account, "/")
	return "/_security/service/" + segment(namespace) + "/" + segment(service)
}

// account returns one account. The error is a *missingError if it does not exist.
func (c *client) account(ctx context.Context, name string) (jetonclient.Account, error) {
	a, err := c.api.Account(ctx, name)
	if errors.Is(err, jetonclient.ErrNotFound) {
		return jetonclient.Account{Name: name}, c.missing("account", name)
	}
	return a, c.explained(err)
}

// putAccount returns what putResult does.
func (c *client) putAccount(ctx context.Context, a jetonclient.Account, expected string) (result string, err error) {
	created, err := c.api.PutAccount(ctx, a)
	if err != nil {
		return "", c.explained(err)
	}
	return putResult(created, expected)
}

// missingAccount returns an error only if the account is known not to exist. The user may be
// allowed to see tokens, but not accounts.
func (c *client) missingAccount(ctx context.Context, name string) error {
	if _, err := c.account(ctx, name); isMissing(err) {
		return err
	}
	return nil
}

func (p *program) accountCreateCommand(f *clientFlags) *cobra.Command {
	var description string
	var replace bool
	cmd := &cobra.Command{
		Use:   "create NAMESPACE/SERVICE",
		Short: "Create a service account",
		Long: `Create a service account. It has the privileges of its roles, and a gateway can ask for
a role. Names that begin with elastic/ are reserved.`,
		Args: cobra.MatchAll(cobra.ExactArgs(1), accountArg),
	}
	roleValues := roleFlag(cmd.Flags(), "account")
	cmd.Flags().StringVar(&description, "description", "", "`text` that says what the account is for")
	cmd.Flags().BoolVar(&replace, "replace", false, "change an account that exists: its roles and its description, if you give them")
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, updating(response.AccountRecord, func(ctx context.Context, c *client, args []string) error {
		a, err := c.account(ctx, args[0])
		result, err := createdOrReplaced("account", args[0], replace, err)
		if err != nil {
			return err
		}
		roles, err := p.roles(ctx, c, *roleValues, a.Roles)
		if err != nil {
			return err
		}
		if result == "created" || cmd.Flags().Changed("role") {
			a.Roles = roles
		}
		if cmd.Flags().Changed("description") {
			a.Description = description
		}
		if result, err = c.putAccount(ctx, a, result); err != nil {
			return err
		}
		p.warnMissingRoles(ctx, c, roles)
		return p.changed(output, args[0], result)
	}))
	return cmd
}

func (p *program) accountListCommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the service accounts",
		Args:  cobra.NoArgs,
	}
	all := cmd.Flags().Bool("all", false, "also list the built-in accounts, which are for Elasticsearch's own programs")
	output := outputFlag(cmd.Flags(), "table", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, _ []string) error {
		list := newListing(p.stdout, output, "accounts", accountHeader, accountInfo.row)
		return list.finish(each(ctx, c, c.api.Accounts, func(a jetonclient.Account) error {
			if a.BuiltIn && !*all {
				return nil
			}
			return list.add(infoOf(a))
		}))
	})
	return cmd
}

func (p *program) accountShowCommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show NAMESPACE/SERVICE",
		Short: "Show one service account",
		Args:  cobra.MatchAll(cobra.ExactArgs(1), accountArg),
	}
	output := outputFlag(cmd.Flags(), "table", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		a, err := c.account(ctx, args[0])
		if err != nil {
			return err
		}
		trusts, err := c.trustsOf(ctx, args[0])
		if err != nil {
			return err
		}
		shown := accountWithTrusts{infoOf(a), trusts}
		return p.print(output, shown, shown.write)
	})
	return cmd
}

// accountWithTrusts is the output of account show.
type accountWithTrusts struct {
	accountInfo
	Trusts []trust.Info `json:"trusts,omitempty"`
}

func (a accountWithTrusts) write(w io.Writer) error {
	if err := (table{accountHeader, [][]string{a.row()}}).write(w); err != nil || len(a.Trusts) == 0 {
		return err
	}
	fmt.Fprintln(w)
	trusts := table{header: trustHeader}
	for _, t := range a.Trusts {
		trusts.rows = append(trusts.rows, trustRow(t))
	}
	return trusts.write(w)
}

var accountHeader = []string{"NAME", "ENABLED", "ROLES", "DESCRIPTION"}

func (a accountInfo) row() []string {
	return []string{a.Name, yesNo(a.Enabled), roleList(a.Roles), a.Description}
}

func (p *program) accountEnableCommand(f *clientFlags, verb, short string, enabled bool) *cobra.Command {
	cmd := &cobra.Command{Use: verb + " NAMESPACE/SERVICE", Short: short, Args: cobra.MatchAll(cobra.ExactArgs(1), accountArg)}
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, updating(response.AccountRecord, func(ctx context.Context, c *client, args []string) error {
		a, err := c.account(ctx, args[0])
		if err != nil {
			return err
		}
		a.Disabled = !enabled
		if _, err := c.putAccount(ctx, a, "replaced"); err != nil {
			return err
		}
		return p.changed(output, args[0], verb+"d")
	}))
	return cmd
}

func (p *program) accountDeleteCommand(f *clientFlags) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "delete NAMESPACE/SERVICE",
		Short: "Delete a service account",
		Args:  cobra.MatchAll(cobra.ExactArgs(1), accountArg),
	}
	cmd.Flags().BoolVar(&force, "force", false, "also revoke and delete its tokens and trusts")
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		remove := c.deleteAccount
		if force {
			remove = c.deleteAccountAndTokens
		}
		if err := remove(ctx, args[0]); err != nil {
			return err
		}
		return p.changed(output, args[0], "deleted")
	})
	return cmd
}

// deleteAccount deletes an account that has no tokens and no trusts.
func (c *client) deleteAccount(ctx context.Context, name string) error {
	err := c.explained(c.api.DeleteAccount(ctx, name))
	if errors.Is(err, jetonclient.ErrNotFound) {
		return c.missing("account", name)
	}
	if !isStatus(err, http.StatusBadRequest) {
		return err
	}
	const shown = 10
	tokens, e := c.firstTokens(ctx, name, shown+1)
	if e != nil {
		return err
	}
	if trusts, _ := c.trustsOf(ctx, name); len(trusts) > 0 {
		has := "trusts"
		if len(tokens) > 0 {
			has = "tokens and trusts"
		}
		return fmt.Errorf("account %s has %s; list the trusts with: %s; to delete it with them: %s", name, has, c.command("jeton trust list", "", name), c.command("jeton account delete", "--force", name))
	}
	if len(tokens) == 0 {
		return err
	}
	if len(tokens) > shown {
		tokens[shown] = "and more"
	}
	return fmt.Errorf("account %s has the tokens %s; to delete it with them: %s", name, strings.Join(tokens, ", "), c.command("jeton account delete", "--force", name))
}

// deleteAccountAndTokens can be repeated after it was interrupted: no node accepts the tokens once
// the account is deleted, but until they are deleted too, the account cannot be created again.
func (c *client) deleteAccountAndTokens(ctx context.Context, name string) error {
	deleted := c.do(ctx, request{method: http.MethodDelete, path: accountURL(name) + "?force=true"}, nil)
	if deleted != nil && !isNotFound(deleted) {
		return deleted
	}
	switch count, err := c.deleteTokens(ctx, name); {
	case err != nil:
		return fmt.Errorf("account %s is deleted and no node accepts its tokens, but some of them may be left: %w; delete them with: %s", name, err, c.command("jeton account delete", "--force", name))
	case deleted != nil && count == 0:
		return c.missing("account", name)
	}
	return nil
}

// deleteTokens deletes the account's index tokens, and returns how many there were.
func (c *client) deleteTokens(ctx context.Context, account string) (count int, err error) {
	const batch = 10_000
	for {
		tokens, err := c.firstTokens(ctx, account, batch)
		if err != nil {
			return count, err
		}
		for _, token := range tokens {
			err := c.api.RevokeToken(ctx, account, token)
			if err != nil && !errors.Is(err, jetonclient.ErrNotFound) {
				return count, c.explained(err)
			}
		}
		if count += len(tokens); len(tokens) < batch {
			return count, nil
		}
	}
}

// firstTokens returns the names of up to n index tokens of the account.
func (c *client) firstTokens(ctx context.Context, account string, n int) (names []string, err error) {
	err = c.tokenNames(ctx, account, nil, func(name string) bool {
		names = append(names, name)
		return len(names) < n
	})
	return names, err
}
