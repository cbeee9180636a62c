// Package audit has the command audit.
package audit

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/text/timevalue"
	"jeton/model/token"
)

func AuditCommand(p *cli.Program) *cobra.Command {
	var f cli.ClientFlags
	var account, tokenName, service, requestID, action string
	var since, until moment
	var limit int
	only := &cli.Choice{Choices: []string{"changes", "refusals", "unknown"}}
	cmd := &cobra.Command{
		Use:   "audit",
		Short: "Search the audit logs of all nodes",
		Long: `Search the audit logs of all nodes, and print the newest events first. A warning names
each node that may lack events, and says before which time.

    jeton audit --only changes --since 24h
    jeton audit --token-name apps/ci/build
    jeton audit --service shop/orders --only refusals`,
		Args: cobra.NoArgs,
	}
	flags := cmd.Flags()
	f.Register(flags)
	flags.StringVar(&account, "account", "", "events by or about this `account` or user; the name may have * and ?")
	flags.StringVar(&tokenName, "token-name", "", "events by or about the service token with this `name`, such as host1 or shop/web/host1")
	flags.StringVar(&service, "service", "", "calls and changes of this `service`; the name may have * and ?")
	flags.StringVar(&requestID, "request", "", "events of the request whose response had this `id` in X-Request-Id")
	flags.StringVar(&action, "action", "", "events whose action contains this `text`, such as delete_service_token")
	flags.Var(only, "only", "only changes, refusals, or changes whose outcome is unknown")
	flags.Var(&since, "since", "events from this time on: an age such as 2h, or '2026-05-04 13:00' in local time")
	flags.Var(&until, "until", "events up to this time")
	flags.IntVar(&limit, "limit", 100, "highest `number` of events to print")
	output := cli.OutputFlag(flags).WithCSV()
	cmd.PreRunE = func(*cobra.Command, []string) error {
		// --token is the caller's own credential in every command, and easily taken for a filter.
		if own := flags.Lookup("token"); own != nil && own.Changed && len(own.Value.String()) < 20 {
			return cli.UsageErrorf("--token is your own credential; to see the events of a token, give --token-name")
		}
		if slices.ContainsFunc([]string{account, tokenName, service, requestID, action}, token.HasSecret) {
			return cli.UsageErrorf("a filter has the secret of a token, and takes only names; find them with: jeton token inspect --value-file -")
		}
		if name := cli.SplitName([]string{tokenName}); len(name) == 2 {
			if account != "" && account != name[0] {
				return cli.UsageErrorf("--token-name has a different account from --account: leave --account out")
			}
			account, tokenName = name[0], name[1]
		}
		if limit < 1 {
			return cli.UsageErrorf("--limit must be at least 1")
		}
		return nil
	}
	cmd.RunE = p.WithClient(&f, func(ctx context.Context, c *cli.Client, _ []string) error {
		result, err := c.API.SearchAudit(ctx, jetonclient.AuditQuery{
			Account: account, TokenName: tokenName, Action: action, Only: only.Value, Since: string(since), Until: string(until), Limit: limit,
			Service: service, RequestID: strings.TrimSpace(requestID),
		})
		if err != nil {
			return c.Explained(err)
		}
		if result.More && !flags.Changed("limit") {
			p.MarkLimited()
		}
		if err := printAudit(p, output, result); err != nil || len(result.Events) > 0 {
			return err
		}
		if action != "" {
			p.Notef("note: no event matches; --action takes one name, not a list, and the log's names differ from the commands': revoking a token is delete_service_token, and creating or updating a service is put_service; --only changes without --action shows the names")
		} else if strings.Count(account, "/") > 1 {
			p.Notef("note: no event matches; give the name of a token with --token-name")
		} else if name := account + service; name != "" && !strings.ContainsAny(name, "/*") {
			p.Notef("note: no event matches; for an account or a service, give the whole name, or a pattern such as 'shop/*'")
		}
		return nil
	})
	return cmd
}

func printAudit(p *cli.Program, output *cli.Choice, result jetonclient.AuditResult) error {
	searched := slices.ContainsFunc(result.Nodes, func(n jetonclient.AuditNode) bool { return n.Status == "searched" || n.Status == "partial" })
	t := cli.Table{Header: []string{"TIME", "NODE", "FROM", "ACTION", "EVENT", "REASON" + cli.OptionalColumn}}
	for _, e := range result.Events {
		row := []string{time.UnixMilli(e.Time).Format(time.DateTime), e.Node, eventRow(e).from(), e.Action, e.Sentence}
		if e.Reason != "" {
			row = append(row, e.Reason)
		}
		t.Rows = append(t.Rows, row)
	}
	if searched && output.Value == "csv" {
		if err := writeCSV(p.Stdout, output, result.Events); err != nil {
			return err
		}
	} else if searched || output.Value == "json" {
		if err := p.Print(output, result, t.Write); err != nil {
			return err
		}
	}
	for _, n := range result.Nodes {
		if n.Problem != "" && !slices.Contains(result.Notes, n.Problem) {
			p.Notef("warning: %s", n.Problem)
		}
	}
	for _, note := range result.Notes {
		p.Notef("note: %s", note)
	}
	if searched && result.Complete != nil && !*result.Complete {
		p.Partialf("warning: the result is incomplete, so a missing event may still have happened")
	}
	if n := len(result.Events); result.More && n > 0 {
		p.Notef("older events match too: raise --limit, or go on with --until %s", time.UnixMilli(result.Events[n-1].Time).UTC().Format(time.RFC3339Nano))
	}
	if !searched {
		return cli.Uncertain.Errorf("no node's audit log could be searched")
	}
	return nil
}

// moment is the value of a flag with a point in time, in the form that the API reads.
type moment string

func (m *moment) String() string { return string(*m) }

func (m *moment) Type() string { return "time" }

func (m *moment) Set(text string) error {
	v, err := timevalue.Read(text, time.Now())
	if err != nil {
		return err
	}
	if v.Duration == "-1" {
		return errors.New("must not be negative: an age such as 2h counts back from now")
	}
	*m = moment(cmp.Or(v.Duration, timevalue.InstantText(v.Time))) // the node's clock resolves an age
	return nil
}
