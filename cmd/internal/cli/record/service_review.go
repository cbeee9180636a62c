package record

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
	"jeton/model/service"
)

// onServices returns a command whose optional argument selects services, as the argument of a list does.
func (g *group) onServices(verb, short string, run func(ctx context.Context, c *cli.Client, selected cli.Selection) error) *cobra.Command {
	return &cobra.Command{
		Use:   verb + " [PATTERN]",
		Short: short,
		Args: cobra.MatchAll(cli.SelectionArg, func(_ *cobra.Command, args []string) error {
			if strings.Count(string(cli.Select(args)), "/") > 1 {
				return cli.UsageErrorf("the service must have the form NAMESPACE/NAME, such as shop/orders")
			}
			return nil
		}),
		RunE: g.p.WithClient(&g.flags, func(ctx context.Context, c *cli.Client, args []string) error {
			return run(ctx, c, cli.Select(args))
		}),
	}
}

// reviewedCalls is a row of service callers. It says by itself whether the rows of its service are complete,
// because a file outlives the warnings of its command.
type reviewedCalls struct {
	service.Calls
	Mode string `json:"mode"`
	service.Coverage
}

// Cells implements cli.CSVRow.
func (c reviewedCalls) Cells() cli.Cells {
	return cli.Cells{
		{"service", c.Service}, {"mode", c.Mode}, {"account", c.Account}, {"outcome", c.Outcome}, {"rule", c.Rule}, {"reason", c.Reason},
		{"count", strconv.FormatInt(c.Count, 10)}, {"last_seen", cli.CSVTime(c.LastSeen)},
		{"token_name", c.TokenName}, {"token", c.Token}, {"fingerprint", c.Fingerprint}, {"claimed", c.Claimed},
		{"address", c.Address}, {"method", c.Method}, {"path", c.Path},
		{"since", cli.CSVTime(c.Since)}, {"complete", strconv.FormatBool(c.Complete)},
	}
}

func (c reviewedCalls) row() []string {
	return append([]string{c.Service}, callsTable("", callerName, []service.Calls{c.Calls}).Rows[0]...)
}

// reviewCallers lists the callers of the selected services.
func reviewCallers(ctx context.Context, g *group, c *cli.Client, output *cli.Choice, selected cli.Selection) error {
	rowsOf := func(name string, _ struct{}, all service.Callers) (rows []reviewedCalls) {
		for _, calls := range all.Callers {
			calls.Service = name
			rows = append(rows, reviewedCalls{calls, all.Mode, all.Coverage})
		}
		return rows
	}
	header := append([]string{"SERVICE"}, callsTable("CALLER", callerName, nil).Header...)
	return review[struct{}, reviewedCalls]{key: "callers", header: header, rowsOf: rowsOf, cells: reviewedCalls.row}.print(ctx, g, c, output, selected)
}

// review is a list whose rows follow from the settings and the calls of services.
type review[Settings service.Service | struct{}, Row cli.CSVRow] struct {
	key    string // of the list in JSON
	header []string
	rowsOf func(name string, settings Settings, calls service.Callers) []Row
	cells  func(Row) []string // of the table
}

// print lists the rows of the selected services, and warns if their counts are incomplete.
func (r review[Settings, Row]) print(ctx context.Context, g *group, c *cli.Client, output *cli.Choice, selected cli.Selection) error {
	var names []string
	settings := map[string]Settings{}
	err := eachSelected(ctx, c, g.kind, selected, func(s shown[Settings]) error {
		if selected.Has(s.Name) {
			names, settings[s.Name] = append(names, s.Name), s.value
		}
		return nil
	})
	switch {
	case err != nil:
		return err
	case names == nil && selected.Account() != "":
		return unlisted(c, g.kind, selected.Account())
	case names == nil:
		defer g.p.NoteNoMatch(selected)
	}
	list := cli.NewListing(g.p.Stdout, output, r.key, r.header, r.cells)
	var incomplete []string
	var example service.Coverage
	err = eachCallers(ctx, c, names, func(name string, all service.Callers) (err error) {
		if !all.Complete {
			incomplete, example = append(incomplete, name), all.Coverage
		}
		for _, row := range r.rowsOf(name, settings[name], all) {
			err = cmp.Or(err, list.Add(row))
		}
		return err
	})
	if err == nil && list.JSON != nil {
		list.JSON.Close()
		err = list.JSON.Value("complete", incomplete == nil)
	}
	if err = list.Finish(err); err == nil && incomplete != nil {
		g.p.Partialf("warning: callers of %s may be missing. %s", cli.Visible(someOf(incomplete)), coverageText(example))
	}
	return err
}

// eachCallers yields the callers of the services in order.
func eachCallers(ctx context.Context, c *cli.Client, names []string, yield func(name string, all service.Callers) error) error {
	fetch := func(name string) (service.Callers, error) { return callersOf(ctx, c, name) }
	return cli.FetchEach(names, fetch, func(name string, all service.Callers, err error) error {
		if cli.IsNotFound(err) { // it was deleted meanwhile
			return nil
		} else if err != nil {
			return fmt.Errorf("the list ends before %s: %w", cli.Visible(name), err)
		}
		return yield(name, all)
	})
}
