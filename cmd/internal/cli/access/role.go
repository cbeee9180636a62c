// Package access has the commands role, user and whoami.
package access

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/record"
	"jeton/model/account"
)

// roleInfo is a role in the output of -o json.
type roleInfo struct {
	Name       string          `json:"name"`
	Descriptor json.RawMessage `json:"descriptor"` // as the API shows it

	summary struct {
		Cluster      []string
		Global       account.Global
		Applications []jetonclient.ApplicationPrivileges
		Metadata     reservedMark
	}
}

func (r roleInfo) row() []string {
	var applications []string
	for _, a := range r.summary.Applications {
		applications = append(applications, a.Application+":"+strings.Join(a.Privileges, ","))
	}
	cluster := r.summary.Cluster
	if d, ok := (account.Descriptor{Global: r.summary.Global}).Delegation(); ok {
		cluster = append(slices.Clip(cluster), "accounts:"+strings.Join(d.Names, ","))
	}
	return []string{r.Name, strings.Join(cluster, ","), strings.Join(applications, " ")}
}

func RoleCommand(p *cli.Program) *cobra.Command {
	var f cli.ClientFlags
	cmd := p.Group(&cobra.Command{Use: "role", Short: "Manage the roles (RBAC) of users and service accounts"},
		roleWriteCommand(p, &f, record.Create),
		roleListCommand(p, &f),
		roleShowCommand(p, &f),
		roleWriteCommand(p, &f, record.Update),
		p.Deletion(roleDeleteCommand(p, &f)),
	)
	f.Register(cmd.PersistentFlags())
	return cmd
}

func roleListCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use:   "list [PATTERN]",
		Short: "List the roles",
		Long:  "List the roles that were created in the cluster, with --all also the built-in ones.",
		Args:  cli.SelectionArg,
	}
	cmd.Flags().BoolVar(&all, "all", false, "include built-in roles")
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		selected := cli.Select(args)
		list := cli.NewListing(p.Stdout, output, "roles", []string{"NAME", "CLUSTER", "APPLICATIONS"}, roleInfo.row)
		roles := func(ctx context.Context) iter.Seq2[jetonclient.Description, error] {
			return c.API.DescribeRecords(ctx, jetonclient.RoleKind, jetonclient.Filter{})
		}
		err := list.Finish(cli.EachSorted(ctx, c, roles, func(d jetonclient.Description) string { return d.Name }, func(d jetonclient.Description) error {
			if !selected.Has(d.Name) {
				return nil
			}
			role := roleInfo{Name: d.Name, Descriptor: d.JSON}
			if err := json.Unmarshal(d.JSON, &role.summary); err != nil || role.summary.Metadata.Reserved && !all {
				return err
			}
			return list.Add(role)
		}))
		if cli.IsStatus(err, http.StatusForbidden) {
			if names, _ := c.RoleNames(ctx); len(names) > 0 { // only a team gets any
				return fmt.Errorf("%w\nyou may grant these roles: %s", err, cli.RoleList(names))
			}
		}
		return err
	})
	return cmd
}

// reservedMark is in the metadata of built-in roles and users.
type reservedMark struct {
	Reserved bool `json:"_reserved"`
}

func roleShowCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show NAME",
		Short: "Print a role as JSON, as 'jeton role create --file' takes it",
		Args:  cobra.ExactArgs(1),
	}
	cli.OutputFlag(cmd.Flags())
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		descriptor, err := c.Role(ctx, args[0])
		if err != nil {
			return err
		}
		return cli.WriteJSON(p.Stdout, descriptor)
	})
	return cmd
}

func roleDeleteCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "delete NAME",
		Short: "Delete a role: accounts and users that have it are named, and lose its privileges at once",
		Args:  cobra.ExactArgs(1),
	}
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		err := c.Explained(c.API.DeleteRole(ctx, args[0]))
		if errors.Is(err, jetonclient.ErrNotFound) {
			err = cli.AlreadyGone(args[0], c.Missing("role", args[0]))
		}
		if err != nil {
			return err
		}
		noteHolders(ctx, p, c, args[0])
		return p.Changed(output, args[0], "deleted")
	})
	return cmd
}

// noteHolders says who still has a role that was deleted.
func noteHolders(ctx context.Context, p *cli.Program, c *cli.Client, role string) {
	h, err := c.API.RoleHolders(ctx, role)
	if err != nil {
		p.Notef("warning: cannot tell who had the role: %v", c.Explained(err))
		return
	}
	var groups []string
	for _, g := range []struct {
		kind  string
		names []string
	}{{"account", h.Accounts}, {"user", h.Users}, {"file user", h.FileUsers}, {"role mapping", h.RoleMappings}} {
		const shown = 20
		switch n := len(g.names); {
		case n == 1:
			groups = append(groups, "the "+g.kind+" "+g.names[0])
		case n > shown:
			groups = append(groups, fmt.Sprintf("the %ss %s and %d more", g.kind, strings.Join(g.names[:shown], ", "), n-shown))
		case n > 1:
			groups = append(groups, "the "+g.kind+"s "+strings.Join(g.names, ", "))
		}
	}
	if groups != nil {
		p.Notef("warning: the role is still assigned, and counts again if it is created again, for %s", strings.Join(groups, "; "))
	}
}
