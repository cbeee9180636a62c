package record

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/model/service"
)

func serviceCallersCommand(g *group) *cobra.Command {
	var output *cli.Choice
	cmd := g.onServices("callers", "Show who called a service, who is refused, and which rules are unused", func(ctx context.Context, c *cli.Client, selected cli.Selection) error {
		name := selected.Account()
		if output.Value == "csv" || name == "" {
			return reviewCallers(ctx, g, c, output, selected)
		}
		all, err := callersOf(ctx, c, name)
		if err != nil {
			return err
		}
		s, err := describe[service.Service](ctx, c, g.kind, name)
		if err != nil {
			return err
		}
		if !all.Complete {
			g.p.MarkPartial()
		}
		return g.p.Print(output, all, func(w io.Writer) error {
			err := callsTable("CALLER", callerName, all.Callers).Write(w)
			fmt.Fprintf(w, "\n%s\n", coverageText(all.Coverage))
			if all.Mode == service.Observe {
				fmt.Fprintln(w, "The service is only observed, so it is not protected: it also gets the calls that mode enforce would refuse.")
			} else if s.value.Challenge != "" {
				fmt.Fprintln(w, "Calls with no_credential are normal here: clients such as git send their token only after a 401.")
			}
			if service.OpenPath(s.value) != "" {
				fmt.Fprintln(w, "All paths are public, so the service is not protected, and its calls are not counted.")
			}
			if len(all.UnusedRules) > 0 {
				fmt.Fprintf(w, "Unused rules: %s\n", cli.Visible(strings.Join(all.UnusedRules, ", ")))
			}
			return err
		})
	})
	cmd.Long = `Show who called a service, who is refused, and which rules are unused. With a pattern or a
namespace, it lists the callers of all matching services that you may see.

    jeton service callers shop/orders
    jeton service callers '*/*' -o csv > callers.csv

For an access review, use 'jeton service rules', which lists who may call.`
	output = cli.OutputFlag(cmd.Flags()).WithCSV()
	return cmd
}

// callersOf returns the type of the API, so that -o json has the same fields.
func callersOf(ctx context.Context, c *cli.Client, name string) (service.Callers, error) {
	all, err := c.API.Callers(ctx, name)
	return service.Callers{
		Coverage: coverageOf(all.Coverage), Mode: all.Mode, Callers: callsOf(all.Callers), UnusedRules: append([]string{}, all.UnusedRules...),
	}, serviceError(c, name, err)
}

func coverageOf(c jetonclient.Coverage) service.Coverage {
	return service.Coverage{Since: cli.UnixMilli(c.Since), Complete: c.Complete, MissingNodes: c.MissingNodes}
}

func callsOf(all []jetonclient.Calls) []service.Calls {
	calls := make([]service.Calls, len(all))
	for i, c := range all {
		calls[i] = service.Calls{
			Service: c.Service, Account: c.Account, Address: c.Address, Rule: c.Rule, Outcome: c.Outcome,
			Method: c.Method, Path: c.Path, Token: c.Token, Count: c.Count, LastSeen: cli.UnixMilli(c.LastSeen), Days: c.Days,
			Reason: c.Reason, TokenName: c.TokenName, Fingerprint: c.Fingerprint, Claimed: c.Claimed,
		}
	}
	return calls
}

func coverageText(c service.Coverage) string {
	text := "The counts begin at " + cli.Minute(c.Since)
	if c.Complete {
		return text + ", and are complete, except for the last minute of a node that has crashed, and what a guard admits in an outage."
	}
	if len(c.MissingNodes) == 0 {
		return text + ". They are INCOMPLETE: a service has more callers than its namespace's budget can list, and counts the others as *."
	}
	return text + ". They are INCOMPLETE: the latest calls at " + cli.Visible(strings.Join(c.MissingNodes, ", ")) + " are missing."
}

func callerName(c service.Calls) string {
	return cmp.Or(c.Account, "(unknown)") + strings.TrimSuffix(" "+c.Address, " ")
}

// callsTable has a first column with this heading and the names of the rows.
func callsTable(heading string, name func(service.Calls) string, calls []service.Calls) cli.Table {
	t := cli.Table{Header: []string{heading, "OUTCOME", "RULE", "CALLS", "LAST CALL", "REFUSED REQUEST", "REASON" + cli.OptionalColumn}}
	for _, c := range calls {
		request := c.Method + " " + c.Path
		if c.Token != "" {
			request += " (" + c.Token + " token)"
		}
		row := []string{name(c), c.Outcome, c.Rule, strconv.FormatInt(c.Count, 10), cli.Minute(c.LastSeen), strings.TrimSpace(request)}
		if c.Reason != "" {
			row = append(row, reasonText(c))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// reasonText says why calls were refused, and which credential they had.
func reasonText(c service.Calls) string {
	switch {
	case c.TokenName != "":
		return c.Reason + " (token " + c.TokenName + ")"
	case c.Claimed != "":
		return c.Reason + " (fingerprint " + c.Fingerprint + ", claims to be " + c.Claimed + ")"
	case c.Fingerprint != "":
		return c.Reason + " (fingerprint " + c.Fingerprint + ")"
	}
	return c.Reason
}

// accountCalls is the part of account show about services.
type accountCalls service.AccountCalls

// callsOfAccount returns nil if there is nothing to show, or if the user may not see it.
func callsOfAccount(ctx context.Context, c *cli.Client, name string) (*accountCalls, error) {
	all, err := c.API.AccountCalls(ctx, name)
	if err = c.Explained(err); IsUnavailable(err) {
		return nil, nil
	}
	if err != nil || (all.Complete && len(all.MayCall)+len(all.Calls)+len(all.Truncated) == 0) {
		return nil, err
	}
	a := &accountCalls{Coverage: coverageOf(all.Coverage), MayCall: []service.Grant{}, Calls: callsOf(all.Calls), Truncated: all.Truncated}
	for _, grant := range all.MayCall {
		a.MayCall = append(a.MayCall, service.Grant(grant))
	}
	return a, nil
}

func (a *accountCalls) write(w io.Writer) error {
	if a == nil {
		return nil
	}
	may := cli.Table{Header: []string{"MAY CALL", "RULE", "METHODS", "PATHS", "EXPIRES" + cli.OptionalColumn}}
	for _, grant := range a.MayCall {
		row := []string{grant.Service, grant.Rule, anyOr(grant.Methods), anyOr(grant.Paths)}
		if !grant.Expires.IsZero() {
			row = append(row, expiryOf(service.Rule{Expires: grant.Expires}))
		}
		may.Rows = append(may.Rows, row)
	}
	did := callsTable("DID CALL", func(c service.Calls) string { return c.Service }, a.Calls)
	gap := cli.Text("\n")
	end := "\n" + coverageText(a.Coverage) + "\n"
	if a.Truncated != nil {
		end += "These lists are INCOMPLETE: the services of " + cli.Visible(someOf(a.Truncated)) + " have too many rules or calls to show.\n"
	}
	return cmp.Or(gap(w), may.Write(w), gap(w), did.Write(w), cli.Text(end)(w))
}
