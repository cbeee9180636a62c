package record

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/codes"
	"jeton/model/resource"
)

// creation has what is special about the commands create and update of a kind. All of it is optional.
type creation struct {
	createHelp, updateHelp string // the latter follows a first sentence that all kinds share

	withoutFlag string // the key of a field that other commands set
	// complete may add to the fields of the flags, before the command has a client.
	complete func(given resource.Body) error
	// before may change the current settings before the flags do. They are empty for a new record.
	before func(ctx context.Context, c *cli.Client, name string, current resource.Body) error
	// rehearse reports whether the change needs confirmChange. current is empty for a new record.
	rehearse func(current, given resource.Body) bool
	// after may print warnings. given has the fields of the flags, and stored all that was put.
	after func(ctx context.Context, c *cli.Client, name string, given, stored resource.Body)
}

// write returns the command create or update, with a flag for each field. update changes only the fields whose flags
// are given.
func (g *group) write(verb Verb, special creation) *cobra.Command {
	w := &Writing{Verb: verb, yes: &g.yes}
	var flags fieldFlags
	var given resource.Body
	var cmd *cobra.Command
	cmd = g.changing(string(verb), "Create "+g.kind.WithArticle(), func(ctx context.Context, c *cli.Client, name string) (string, error) {
		var resolved, stored resource.Body
		result, err := g.put(ctx, c, clientKind(g.kind), name, w, func(current jetonclient.Fields) (_ json.Marshaler, err error) {
			stored = resource.Body{}
			maps.Copy(stored, current)
			if special.before != nil {
				if err := special.before(ctx, c, name, stored); err != nil {
					return nil, err
				}
			}
			if resolved, err = withRoles(ctx, g.p, c, given, stored); err != nil {
				return nil, err
			}
			settings := changed(g.kind, stored, resolved)
			conditions, kept := g.kind.KeepConditions(resource.Body(current), stored)
			if conditions != nil && !g.yes {
				g.p.Notef("note: to keep every condition, %s", g.howToKeep(c, cmd, name, kept))
			}
			if err := w.ConfirmDrops(g.p, listsOf(g.kind, resource.Body(current), kept), listsOf(g.kind, kept, kept), conditions...); err != nil {
				return nil, err
			}
			if special.rehearse != nil && special.rehearse(resource.Body(current), given) {
				err = g.confirmChange(ctx, c, name, settings)
			}
			return settings, err
		})
		if g.kind.Parent == resource.Accounts {
			err = cli.MissingOr(ctx, err, c.Account, g.kind.Owner(g.kind.Split(name)))
		}
		if verb == Update {
			err = g.gone(ctx, c, name, err)
		}
		if err == nil && special.after != nil {
			special.after(ctx, c, name, resolved, stored)
		}
		return result, err
	})
	flags = addFieldFlags(cmd.Flags(), g.kind, special.withoutFlag)
	for _, f := range flags.fields {
		switch {
		case isList(f):
			verb.Replaces(cmd, "the whole list", f.FlagName())
		case f.Type == resource.KeySet, f.Type == resource.Certificates, f.Type == resource.Object:
			verb.Replaces(cmd, "the previous content", f.FlagName())
		}
	}
	if cmd.Long = special.createHelp; verb == Update {
		cmd.Short = "Change " + g.kind.WithArticle()
		cmd.Long = strings.TrimSpace(cmd.Short + ". The command changes only the settings whose flags you give.\n" + special.updateHelp)
	}
	w.Register(cmd)
	return preceded(cmd, func() (err error) {
		if given, err = flags.read(g.p); err == nil && special.complete != nil {
			err = special.complete(given)
		}
		if err != nil || verb == Update {
			return err
		}
		return checkRequired(g.kind, given)
	})
}

// preceded makes a command run first before it has a client. Unlike a PreRunE, first runs after
// cobra has checked the groups of flags.
func preceded(cmd *cobra.Command, first func() error) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := first(); err != nil {
			return err
		}
		return run(cmd, args)
	}
	return cmd
}

// withRoles returns the given fields with the roles that the values of --role name.
func withRoles(ctx context.Context, p *cli.Program, c *cli.Client, given, current resource.Body) (resource.Body, error) {
	if given["roles"] == nil {
		return given, nil
	}
	roles, err := p.Roles(ctx, c, resource.Value[[]string](given, "roles"), resource.Value[[]string](current, "roles"))
	given = maps.Clone(given)
	resource.Set(given, "roles", roles)
	return given, err
}

// changed writes the given fields into settings, and returns these. It leaves out a given default,
// so that a node of an earlier release accepts a record that does not use a newer field.
func changed(kind *resource.Kind, settings, given resource.Body) jetonclient.Fields {
	for _, f := range kind.Fields {
		switch value, set := given[f.Key]; {
		case f.Key == "enabled" && (set || settings[f.Key] == nil): // a node may take its absence as "keep"
			resource.Set(settings, f.Key, string(value) != "false")
		case set && !f.Required && (f.IsDefault(string(value)) || string(value) == `""`):
			delete(settings, f.Key)
		case set:
			settings[f.Key] = value
		case f.Required && f.Type == resource.Names && settings[f.Key] == nil:
			resource.Set(settings, f.Key, []string{})
		}
	}
	return jetonclient.Fields(settings)
}

// Put creates or changes a record or a role, as far as w allows, and says which it did.
// settings is as for update.
func Put(ctx context.Context, p *cli.Program, c *cli.Client, kind jetonclient.Kind, name string, w *Writing, settings func(current jetonclient.Fields) (json.Marshaler, error)) (result string, err error) {
	return (&group{p: p}).put(ctx, c, kind, name, w, settings)
}

func (g *group) put(ctx context.Context, c *cli.Client, kind jetonclient.Kind, name string, w *Writing, settings func(current jetonclient.Fields) (json.Marshaler, error)) (result string, err error) {
	put, err := update(ctx, c, kind, name, func(current jetonclient.Fields) (json.Marshaler, error) {
		var lookup error
		if current == nil {
			lookup = c.Missing(noun(kind), name)
		}
		if result, err = w.Expected(noun(kind), name, lookup); err != nil {
			return nil, err
		}
		return settings(current)
	})
	if err != nil {
		return "", err
	}
	g.warn(put.Warnings)
	return PutResult(put.Created, result)
}

// noun is resource.Kind.Noun for a kind that may have no row.
func noun(kind jetonclient.Kind) string { return strings.ReplaceAll(kind.Name, "_", " ") }

// update is UpdateRecord with the errors of a command. change may be called several times.
func update(ctx context.Context, c *cli.Client, kind jetonclient.Kind, name string, change func(current jetonclient.Fields) (json.Marshaler, error)) (jetonclient.PutResult, error) {
	var refused error // it is explained already
	result, err := c.API.UpdateRecord(ctx, kind, name, func(current jetonclient.Fields) (settings json.Marshaler, _ error) {
		settings, refused = change(current)
		return settings, refused
	})
	switch {
	case refused != nil:
		return result, refused
	case errors.Is(err, jetonclient.ErrConflict):
		return result, cli.Conflict.Errorf("other clients keep changing %s %s, so this command changed nothing; run it again", noun(kind), cli.Visible(name))
	case cli.HasCode(err, codes.LeftoverTokens):
		return result, fmt.Errorf("%w\n%s", c.Explained(err), c.LeftoverAdvice(name))
	}
	return result, c.Explained(err)
}
