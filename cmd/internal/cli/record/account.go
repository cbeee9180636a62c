package record

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/resource"
	"jeton/security/account"
	"jeton/security/trust"
)

func accountCommand(g *group) *cobra.Command {
	return g.command("Create, list, disable and delete service accounts", `Create, list, disable and delete service accounts. A service account is a machine or a
program. It has roles, and proves who it is with its tokens:

    jeton account create apps/ci --role inventory-read
    jeton token create apps/ci/build --expires 90d`,
		g.asking(accountWriteCommand(g, Create)),
		accountListCommand(g),
		accountShowCommand(g),
		g.asking(accountWriteCommand(g, Update)),
		accountEnableCommand(g, "enable", "Enable a service account and its tokens", true),
		accountEnableCommand(g, "disable", "Disable a service account: no node accepts its tokens until it is enabled", false),
		described(g.asking(g.delete("also revoke and delete its tokens and trusts; run it again if it is interrupted", g.deleteAccount)), "Delete a service account", ""),
	)
}

func accountWriteCommand(g *group, verb Verb) *cobra.Command {
	var had []string
	return g.write(verb, creation{
		createHelp: `Create a service account, which is the identity of a program. It needs no role to call a service
whose rules name it. Names that begin with elastic/ are reserved.

    jeton account create shop/web --description 'The web shop'`,
		updateHelp:  "--role replaces all of its roles, and --role '' removes them.",
		withoutFlag: "enabled",
		before: func(_ context.Context, _ *cli.Client, _ string, current resource.Body) error {
			had = resource.Value[[]string](current, "roles")
			return nil
		},
		rehearse: func(current, given resource.Body) bool { return current != nil && given["roles"] != nil },
		after: func(ctx context.Context, c *cli.Client, _ string, given, _ resource.Body) {
			// A team cannot see the roles that an administrator gave, so it would be told that they are missing.
			added := slices.DeleteFunc(resource.Value[[]string](given, "roles"), func(role string) bool { return slices.Contains(had, role) })
			g.p.WarnMissingRoles(ctx, c, added)
		},
	})
}

// accountInfo is a service account in the output of -o json.
type accountInfo struct {
	Name string `json:"name"` // NAMESPACE/SERVICE
	Type string `json:"type"` // user_managed or built_in
	account.Settings
	// A built-in account has none of these.
	CreatedBy jetonclient.Author `json:"created_by,omitzero"`
	CreatedAt int64              `json:"created_at,omitempty"` // Unix milliseconds
	UpdatedBy jetonclient.Author `json:"updated_by,omitzero"`
	UpdatedAt int64              `json:"updated_at,omitempty"`
}

func infoOf(s shown[accountInfo]) accountInfo {
	a := s.value
	a.Name, a.Roles, a.Enabled = s.Name, append([]string{}, a.Roles...), a.Enabled || a.builtIn()
	if a.Description != nil && *a.Description == "" {
		a.Description = nil
	}
	return a
}

// builtIn reports whether the account has fixed privileges in place of settings.
func (a accountInfo) builtIn() bool { return a.Type == "built_in" }

func (a accountInfo) name() string { return a.Name }

var accountHeader = []string{"NAME", "ENABLED", "ROLES", "DESCRIPTION"}

func (a accountInfo) row() []string {
	return []string{a.Name, cli.YesNo(a.Enabled), cli.RoleList(a.Roles), *cmp.Or(a.Description, new(string))}
}

// Cells implements cli.CSVRow.
func (a accountInfo) Cells() cli.Cells {
	return cli.Cells{
		{"name", a.Name}, {"type", a.Type}, {"enabled", strconv.FormatBool(a.Enabled)}, {"roles", cli.RoleList(a.Roles)},
		{"description", *cmp.Or(a.Description, new(string))},
		{"created_at", cli.CSVTime(a.CreatedAt)}, {"created_by", a.CreatedBy.Username},
		{"updated_at", cli.CSVTime(a.UpdatedAt)}, {"updated_by", a.UpdatedBy.Username},
	}
}

func accountListCommand(g *group) *cobra.Command {
	var all bool
	cmd := listCommand(g, accountHeader, accountInfo.row, func(ctx context.Context, c *cli.Client, selected cli.Selection, add func(accountInfo) error) error {
		return eachSelected(ctx, c, g.kind, selected, func(s shown[accountInfo]) error {
			if s.value.builtIn() && !all && !selected.NamesBuiltIn() {
				return nil
			}
			return add(infoOf(s))
		})
	})
	cmd.Flags().BoolVar(&all, "all", false, "also list the built-in accounts, which are for Elasticsearch's own programs")
	return cmd
}

func accountShowCommand(g *group) *cobra.Command {
	var output *cli.Choice
	cmd := g.onRecord("show", "Show one service account", func(ctx context.Context, c *cli.Client, name string) error {
		s, err := describe[accountInfo](ctx, c, g.kind, name)
		if err != nil {
			return err
		}
		trusts, err := trustsOf(ctx, c, name)
		if err != nil {
			return err
		}
		calls, err := callsOfAccount(ctx, c, name)
		if err != nil {
			g.p.Notef("warning: the services of this account are not shown: %v", err)
		}
		a := accountWithTrusts{infoOf(s), trusts, calls, fieldDetails(g.kind, s.JSON, "enabled", "roles", "description")}
		return g.p.Print(output, a, func(w io.Writer) error { return cmp.Or(a.write(w), calls.write(w)) })
	})
	output = cli.OutputFlag(cmd.Flags())
	return cmd
}

// accountWithTrusts is the output of account show.
type accountWithTrusts struct {
	accountInfo
	Trusts   []shown[trust.Info] `json:"trusts,omitempty"`
	Services *accountCalls       `json:"services,omitempty"`
	others   cli.Details         // the fields without a column
}

func (a accountWithTrusts) write(w io.Writer) error {
	err := cmp.Or(cli.Table{Header: accountHeader, Rows: [][]string{a.row()}}.Write(w), a.others.Write(w))
	if err != nil || len(a.Trusts) == 0 {
		return err
	}
	fmt.Fprintln(w)
	trusts := cli.Table{Header: trustHeader}
	for _, t := range a.Trusts {
		trusts.Rows = append(trusts.Rows, trustRow(t))
	}
	return trusts.Write(w)
}

// disableDelay bounds the dry run before an account is disabled, which may be urgent.
const disableDelay = 500 * time.Millisecond

func accountEnableCommand(g *group, verb, short string, enabled bool) *cobra.Command {
	return g.changing(verb, short, func(ctx context.Context, c *cli.Client, name string) (string, error) {
		_, err := update(ctx, c, jetonclient.AccountKind, name, func(current jetonclient.Fields) (json.Marshaler, error) {
			if current == nil {
				return nil, c.Missing("account", name)
			}
			given := resource.Body{}
			resource.Set(given, "enabled", enabled)
			settings := changed(g.kind, resource.Body(current), given)
			if !enabled {
				brief, cancel := context.WithTimeout(ctx, disableDelay)
				defer cancel()
				checked, _ := g.dryRun(brief, c, name, settings) // nothing may prevent disabling
				g.warn(checked.Warnings)
			}
			return settings, nil
		})
		if !enabled {
			err = g.gone(ctx, c, name, err)
		}
		return verb + "d", err
	})
}

// deleteAccount deletes an account. Without force, it must have no tokens and no trusts.
func (g *group) deleteAccount(ctx context.Context, c *cli.Client, name string, force bool) error {
	checked, err := g.dryRun(ctx, c, name, nil)
	if err == nil && (force || checked.Tokens == nil) { // otherwise the node refuses
		err = g.confirm(checked)
	}
	if err != nil {
		return err
	}
	if force {
		return g.deleteAccountAndTokens(ctx, c, name)
	}
	err = c.Explained(c.API.DeleteAccount(ctx, name))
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
func (g *group) deleteAccountAndTokens(ctx context.Context, c *cli.Client, name string) error {
	deleted := c.Explained(c.API.DeleteRecord(ctx, jetonclient.AccountKind, name, jetonclient.DeleteOptions{Force: true}))
	if deleted != nil && !cli.IsNotFound(deleted) {
		return deleted
	}
	switch count, err := g.deleteTokens(ctx, c, name); {
	case err != nil:
		return fmt.Errorf("account %s is deleted and no node accepts its tokens, but some of them may be left: %w; delete them with: %s", name, err, c.Command("jeton account delete", "--force", name))
	case deleted != nil && count == 0:
		return c.Missing("account", name)
	}
	return nil
}

// deleteTokens deletes the account's index tokens, and returns how many there were.
func (g *group) deleteTokens(ctx context.Context, c *cli.Client, account string) (count int, err error) {
	var names []string
	err = c.TokenNames(ctx, account, nil, func(name string) bool {
		names = append(names, account+"/"+name)
		return true
	})
	if err == nil {
		_, err = g.p.RevokeTokens(ctx, c, names)
	}
	return len(names), err
}

// firstTokens returns the names of up to n index tokens of the account.
func firstTokens(ctx context.Context, c *cli.Client, account string, n int) (names []string, err error) {
	err = c.TokenNames(ctx, account, nil, func(name string) bool {
		names = append(names, name)
		return len(names) < n
	})
	return names, err
}
