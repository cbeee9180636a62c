package record

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/model/account"
	"jeton/model/resource"
	"jeton/model/trust"
)

func accountCommand(g *group) *cobra.Command {
	return g.command("Create, list, disable and delete service accounts", `Create, list, disable and delete service accounts. A service account is a machine or a
program. It has roles, and proves who it is with its tokens:

    jeton account create apps/ci --role inventory-read
    jeton token create apps/ci/build --expires 90d`,
		accountWriteCommand(g, Create),
		accountListCommand(g),
		accountShowCommand(g),
		g.asking(accountWriteCommand(g, Update)),
		accountEnableCommand(g, "enable", "Enable a service account and its tokens", true),
		accountEnableCommand(g, "disable", "Disable a service account: no node accepts its tokens until it is enabled", false),
		accountDeleteCommand(g),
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
		if cli.IsMissing(err) {
			err = c.WhyNoAccount(ctx, name)
		}
		if err != nil {
			return err
		}
		trusts, err := trustsOf(ctx, c, name)
		if err != nil {
			return err
		}
		calls, err := callsOfAccount(ctx, c, name)
		if err != nil {
			g.p.Partialf("warning: the services of this account are not shown: %v", err)
		}
		if calls != nil && (!calls.Complete || calls.Truncated != nil) { // the output says so
			g.p.MarkLimited()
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
