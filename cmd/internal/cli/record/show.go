package record

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/model/resource"
)

// shown is a record as a node describes it. Its JSON is that of the node, so it has the fields that
// T lacks.
type shown[T any] struct {
	jetonclient.Description
	value T
}

func (s shown[T]) MarshalJSON() ([]byte, error) { return s.JSON, nil }

func decode[T any](d jetonclient.Description) (s shown[T], err error) {
	s.Description = d
	if err := json.Unmarshal(d.JSON, &s.value); err != nil {
		return s, fmt.Errorf("cannot read what the node says about %s: %w", cli.Visible(d.Name), err)
	}
	return s, nil
}

// describe returns one record. The error is a *cli.MissingError if it does not exist.
func describe[T any](ctx context.Context, c *cli.Client, kind *resource.Kind, name string) (shown[T], error) {
	d, err := c.API.DescribeRecord(ctx, clientKind(kind), name)
	switch err = c.Explained(err); {
	case err == nil:
		return decode[T](d)
	case cli.IsNotFound(err) && kind.Parent != nil:
		err = unlisted(c, kind, name)
	case cli.IsNotFound(err):
		err = c.Missing(kind.Noun(), name)
	}
	return shown[T]{}, err
}

// each passes the records of a kind to yield, as they arrive.
func each[T any](ctx context.Context, c *cli.Client, kind *resource.Kind, filter jetonclient.Filter, yield func(shown[T]) error) error {
	all := func(ctx context.Context) iter.Seq2[jetonclient.Description, error] {
		return c.API.DescribeRecords(ctx, clientKind(kind), filter)
	}
	return cli.Each(ctx, c, all, func(d jetonclient.Description) error {
		s, err := decode[T](d)
		if err != nil {
			return err
		}
		return yield(s)
	})
}

// eachSelected is each for accounts or services. If the selection is the name of a record, it fetches only that record.
func eachSelected[T any](ctx context.Context, c *cli.Client, kind *resource.Kind, selected cli.Selection, yield func(shown[T]) error) error {
	if name := selected.Account(); name != "" {
		switch s, err := describe[T](ctx, c, kind, name); {
		case err == nil:
			return yield(s)
		case cli.IsMissing(err):
			return nil
		case !cli.IsStatus(err, http.StatusForbidden) && !cli.IsStatus(err, http.StatusBadRequest): // a list does not refuse these names
			return err
		}
	}
	return each(ctx, c, kind, jetonclient.Filter{}, yield)
}

// listCommand returns the command list. fill adds the records. It may leave out those that are not selected.
func listCommand[T named](g *group, header []string, row func(T) []string, fill func(ctx context.Context, c *cli.Client, selected cli.Selection, add func(T) error) error) *cobra.Command {
	short := "List the " + g.kind.Nouns()
	cmd := &cobra.Command{Use: "list [PATTERN]", Short: short, Long: short + ". " + cli.SelectionUsage, Args: cli.SelectionArg}
	output := cli.OutputFlag(cmd.Flags())
	if _, offered := any(*new(T)).(cli.CSVRow); offered {
		output.WithCSV()
	}
	cmd.RunE = g.p.WithClient(&g.flags, func(ctx context.Context, c *cli.Client, args []string) error {
		list, selected := cli.NewListing(g.p.Stdout, output, g.kind.Plural(), header, row), cli.Select(args)
		err := fill(ctx, c, selected, func(record T) error {
			if !selected.Has(record.name()) {
				return nil
			}
			return list.Add(record)
		})
		switch {
		case err != nil || list.Count > 0:
		case g.kind.Parent == resource.Accounts:
			err = g.p.NothingOf(ctx, c, selected)
		default:
			defer g.p.NoteNoMatch(selected)
		}
		return list.Finish(err)
	})
	return cmd
}

// named is a row of a list.
type named interface{ name() string }

func (s shown[T]) name() string { return s.Name }

// plainList has a column for each field with a short value.
func (g *group) plainList() *cobra.Command {
	header, columns := []string{"NAME"}, []resource.Field{}
	for _, f := range g.kind.Fields {
		if slices.Contains([]resource.Type{resource.Word, resource.Prose, resource.Bool, resource.Names, resource.Limit}, f.Type) {
			header, columns = append(header, strings.ToUpper(label(f))), append(columns, f)
		}
	}
	row := func(s shown[resource.Body]) []string {
		cells := []string{s.Name}
		for _, f := range columns {
			cells = append(cells, fieldText(f, s.value))
		}
		return cells
	}
	return listCommand(g, header, row, func(ctx context.Context, c *cli.Client, _ cli.Selection, add func(shown[resource.Body]) error) error {
		return each(ctx, c, g.kind, jetonclient.Filter{}, add)
	})
}

// showCommand returns the command show. lines returns the details of a record, and covered has
// the keys of the fields among them. The other fields follow.
func showCommand[T any](g *group, lines func(T) cli.Details, covered ...string) *cobra.Command {
	var output *cli.Choice
	cmd := g.onRecord("show", "Show one "+g.kind.Noun(), func(ctx context.Context, c *cli.Client, name string) error {
		s, err := describe[T](ctx, c, g.kind, name)
		if err != nil {
			return err
		}
		return g.p.Print(output, s, append(lines(s.value), fieldDetails(g.kind, s.JSON, covered...)...).Write)
	})
	output = cli.OutputFlag(cmd.Flags())
	return cmd
}

func (g *group) plainShow() *cobra.Command {
	type plain struct {
		Name     string
		Creation int64
		Creator  struct{ Principal string }
	}
	return showCommand(g, func(r plain) cli.Details {
		return cli.Details{{"name", r.Name}, {"created", cli.Minute(r.Creation) + " by " + r.Creator.Principal}}
	})
}

// fieldDetails has a line for each field of a record that is not covered otherwise.
func fieldDetails(kind *resource.Kind, record json.RawMessage, covered ...string) (d cli.Details) {
	var body resource.Body
	_ = json.Unmarshal(record, &body) // it has been decoded as a struct
	for _, f := range kind.Fields {
		if !slices.Contains(covered, f.Key) {
			d = append(d, [2]string{label(f), fieldText(f, body)})
		}
	}
	return d
}

func label(f resource.Field) string { return strings.ReplaceAll(f.Key, "_", " ") }

// fieldText returns the value of a field for people, or "" if it has none.
func fieldText(f resource.Field, body resource.Body) string {
	if body[f.Key] == nil {
		body = resource.Body{f.Key: json.RawMessage(f.Default)}
	}
	switch f.Type {
	case resource.Word, resource.Prose:
		return resource.Value[string](body, f.Key)
	case resource.Bool:
		return cli.YesNo(resource.Value[bool](body, f.Key))
	case resource.Names:
		return cli.RoleList(resource.Value[[]string](body, f.Key))
	case resource.Limit:
		return limitText(resource.Value[[]string](body, f.Key))
	case resource.Object:
		if f.IsDefault(string(body[f.Key])) {
			return ""
		}
		return resource.Readable(body[f.Key], "")
	default:
		return string(body[f.Key])
	}
}

func limitText(names []string) string {
	if names == nil {
		return "(inherited)"
	}
	return cmp.Or(cli.RoleList(names), "(none)")
}
