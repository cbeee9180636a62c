package record

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/text/wildcard"
	"jeton/security/service"
)

// reviewedCalls is a row of an access review. It says by itself whether the rows of its service are complete,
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

// reviewCallers lists the callers of all services that match a pattern.
func reviewCallers(ctx context.Context, g *group, c *cli.Client, output *cli.Choice, pattern string) error {
	var names []string
	err := each(ctx, c, g.kind, jetonclient.Filter{}, func(s shown[struct{}]) error {
		if wildcard.Match(pattern, s.Name) {
			names = append(names, s.Name)
		}
		return nil
	})
	if err != nil || names == nil {
		return cmp.Or(err, unlisted(c, g.kind, pattern))
	}
	header := append([]string{"SERVICE"}, callsTable("CALLER", callerName, nil).Header...)
	list := cli.NewListing(g.p.Stdout, output, "callers", header, reviewedCalls.row)
	var incomplete []string
	var example service.Coverage
	err = eachCallers(ctx, c, names, func(name string, all service.Callers) (err error) {
		if !all.Complete {
			incomplete, example = append(incomplete, name), all.Coverage
		}
		for _, calls := range all.Callers {
			calls.Service = name
			err = cmp.Or(err, list.Add(reviewedCalls{calls, all.Mode, all.Coverage}))
		}
		return err
	})
	if err == nil && list.JSON != nil {
		list.JSON.Close()
		err = list.JSON.Value("complete", incomplete == nil)
	}
	if err = list.Finish(err); err == nil && incomplete != nil {
		g.p.Notef("warning: callers of %s may be missing. %s", cli.Visible(someOf(incomplete)), coverageText(example))
	}
	return err
}

// eachCallers yields the callers of the services in order. It asks for several at once, because each
// request may wait for a node that hangs.
func eachCallers(ctx context.Context, c *cli.Client, names []string, yield func(name string, all service.Callers) error) error {
	const atOnce = 8
	for batch := range slices.Chunk(names, atOnce) {
		var asking sync.WaitGroup
		var results [atOnce]service.Callers
		var errs [atOnce]error
		for i, name := range batch {
			asking.Go(func() { results[i], errs[i] = callersOf(ctx, c, name) })
		}
		asking.Wait()
		for i, name := range batch {
			if cli.IsNotFound(errs[i]) { // it was deleted meanwhile
				continue
			} else if errs[i] != nil {
				return fmt.Errorf("the list ends before %s: %w", cli.Visible(name), errs[i])
			}
			if err := yield(name, results[i]); err != nil {
				return err
			}
		}
	}
	return nil
}
