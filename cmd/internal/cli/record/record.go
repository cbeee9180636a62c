// Package record has the commands of every kind of record in package resource. Their create, update,
// list, show and delete follow from the kind's row. A kind's own file has only what is special about it.
package record

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/model/resource"
)

// special has the kinds whose commands differ from those of plainCommand.
var special = map[*resource.Kind]func(*group) *cobra.Command{
	resource.Accounts: accountCommand,
	resource.Issuers:  issuerCommand,
	resource.Trusts:   trustCommand,
	resource.Services: serviceCommand,

	resource.RoleMappings: roleMappingCommand,
}

// Builders returns the constructor of each kind's command, by the command's name.
func Builders() map[string]func(*cli.Program) *cobra.Command {
	all := map[string]func(*cli.Program) *cobra.Command{}
	for _, kind := range resource.Kinds {
		all[kind.Command()] = func(p *cli.Program) *cobra.Command { return kindCommand(p, kind) }
	}
	return all
}

func kindCommand(p *cli.Program, kind *resource.Kind) *cobra.Command {
	g, build := &group{p: p, kind: kind}, special[kind]
	if build == nil {
		build = plainCommand
	}
	cmd := build(g)
	for _, below := range cmd.Commands() {
		if below.Name() == "delete" {
			p.Deletion(below)
		}
	}
	g.flags.Register(cmd.PersistentFlags())
	return cmd
}

func plainCommand(g *group) *cobra.Command {
	short := "Create, list and delete " + g.kind.Nouns()
	return g.command(short, short+". "+g.kind.Help, g.write(Create, creation{}), g.plainList(), g.plainShow(), g.write(Update, creation{}), g.delete("", nil))
}

// group builds the commands of one kind.
type group struct {
	p      *cli.Program
	kind   *resource.Kind
	flags  cli.ClientFlags
	yes    bool     // see asking
	warned []string // a change and its dry run have some of the same warnings
}

func (g *group) command(short, long string, commands ...*cobra.Command) *cobra.Command {
	return g.p.Group(&cobra.Command{Use: g.kind.Command(), Short: short, Long: long}, commands...)
}

// described replaces the help of a command.
func described(cmd *cobra.Command, short, long string) *cobra.Command {
	cmd.Short, cmd.Long = short, long
	return cmd
}

// onRecord returns a command whose arguments name one record.
func (g *group) onRecord(verb, short string, run func(ctx context.Context, c *cli.Client, name string) error) *cobra.Command {
	cmd := &cobra.Command{
		Use:   verb + " NAME",
		Short: short,
		Args:  cobra.ExactArgs(1),
		RunE: g.p.WithClient(&g.flags, func(ctx context.Context, c *cli.Client, args []string) error {
			return run(ctx, c, strings.Join(args, "/"))
		}),
	}
	switch {
	case g.kind.Parent == resource.Accounts:
		cmd.Use, cmd.Args = verb+" ACCOUNT/NAME", cli.AccountAndNameArgs
		return cli.Named(cmd)
	case g.kind == resource.Accounts:
		cmd.Use, cmd.Args = verb+" ACCOUNT", cobra.MatchAll(cmd.Args, cli.AccountArg)
	case g.kind.Owned():
		cmd.Use = verb + " " + strings.ToUpper(g.kind.Name)
		cmd.Args = cobra.MatchAll(cmd.Args, func(cmd *cobra.Command, args []string) error {
			if cli.AccountArg(cmd, args) != nil {
				return cli.UsageErrorf("the %s must have the form NAMESPACE/NAME, such as shop/orders", g.kind.Noun())
			}
			return nil
		})
	}
	return cmd
}

// changing is onRecord for a command that prints the result of a change, such as "deleted".
func (g *group) changing(verb, short string, run func(ctx context.Context, c *cli.Client, name string) (result string, err error)) *cobra.Command {
	var output *cli.Choice
	cmd := g.onRecord(verb, short, func(ctx context.Context, c *cli.Client, name string) error {
		result, err := run(ctx, c, name)
		if err != nil {
			return err
		}
		return g.p.Changed(output, name, result)
	})
	output = cli.OutputFlag(cmd.Flags())
	return cmd
}

// delete returns the command delete. forceUsage is that of --force, which only a kind with
// dependents has. remove replaces deleteRecord, unless it is nil.
func (g *group) delete(forceUsage string, remove func(ctx context.Context, c *cli.Client, name string, force bool) error) *cobra.Command {
	var force bool
	cmd := g.changing("delete", "Delete "+g.kind.WithArticle(), func(ctx context.Context, c *cli.Client, name string) (string, error) {
		if remove != nil {
			return "deleted", remove(ctx, c, name, force)
		}
		return "deleted", deleteRecord(ctx, c, g.kind, name, force)
	})
	if g.kind.HasDependents() {
		cmd.Flags().BoolVar(&force, "force", false, cmp.Or(forceUsage, "delete it although other records depend on it"))
	}
	return cmd
}

// deleteRecord returns a *cli.MissingError if the record does not exist.
func deleteRecord(ctx context.Context, c *cli.Client, kind *resource.Kind, name string, force bool) error {
	err := c.Explained(c.API.DeleteRecord(ctx, clientKind(kind), name, jetonclient.DeleteOptions{Force: force}))
	if cli.IsNotFound(err) {
		return cli.AlreadyGone(name, unlisted(c, kind, name))
	}
	return err
}

// gone returns err. If that says that the record or a part of it does not exist, it first warns as their
// deletion would.
func (g *group) gone(ctx context.Context, c *cli.Client, name string, err error) error {
	if !cli.IsMissing(err) && !errors.Is(err, errNoRule) {
		return err
	}
	if g.kind == resource.Accounts {
		err = c.WhyNoAccount(ctx, name)
	}
	var r jetonclient.Revocations
	r.Accounts, r.Services, r.All = g.kind.Revokes(name)
	return g.p.Gone(ctx, c, r, err)
}

// unlisted returns the error for a missing record that advises to list the others.
func unlisted(c *cli.Client, kind *resource.Kind, name string) error {
	var parent []string
	if kind.Parent != nil {
		parent = []string{kind.Owner(kind.Split(name))}
	}
	return &cli.MissingError{Kind: kind.Noun(), Name: name, Advice: "list those that do with: " + c.Command("jeton "+kind.Command()+" list", "", parent...)}
}

// clientKind returns a kind as package client takes it. It needs no generated code.
func clientKind(kind *resource.Kind) jetonclient.Kind {
	return jetonclient.Kind{Name: kind.Name, Path: kind.Path}
}
