package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"jeton/client"
	"jeton/cmd/internal/cli"
)

// This file, with fleet_*.go, has the commands that show guards and proxies, and what other commands say about them.

// FleetCommand returns the command fleet.
func FleetCommand(p *cli.Program) *cobra.Command {
	var f cli.ClientFlags
	cmd := p.Group(&cobra.Command{Use: "fleet", Short: "Show the guards and proxies, and declare a lost one dead"}, listCommand(p, &f), forgetCommand(p, &f))
	f.Register(cmd.PersistentFlags())
	return cmd
}

func listCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list [PATTERN]",
		Short: "List the guards and proxies, with their hosts, versions and last contact",
		Long: `List the guards and proxies of the accounts that you may see. A proxy has a line for
each of its services. PATTERN selects by account or by service.

An instance is connected, lost or forgotten. A lost one has vanished without
shutting down. 'jeton status' says which of them need attention.`,
		Args: cobra.MaximumNArgs(1),
	}
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		list, err := c.API.Fleet(ctx)
		if err != nil {
			return c.Explained(err)
		}
		selected := cli.Select(args)
		list.Instances = slices.DeleteFunc(list.Instances, func(i client.Instance) bool { return !selected.Has(i.Account) && !selected.Has(i.Service) })
		if len(list.Instances) == 0 {
			defer p.NoteNoMatch(selected)
		}
		defer p.WarnIncomplete(gaps(list))
		if list.MissingNodes != nil {
			p.MarkPartial()
		}
		return p.Print(output, list, func(w io.Writer) error { return writeList(w, list) })
	})
	return cmd
}

// gaps returns the reasons why a list may lack instances.
func gaps(list client.Fleet) (reasons []string) {
	if list.MissingNodes != nil {
		reasons = append(reasons, "these nodes did not report their guards and proxies: "+strings.Join(list.MissingNodes, ", "))
	}
	if list.Truncated != nil {
		reasons = append(reasons, "these namespaces have more guards and proxies than a node lists: "+strings.Join(list.Truncated, ", "))
	}
	if !list.Complete && reasons == nil {
		reasons = append(reasons, "a node has started, left or been unavailable, so proxies may be missing until "+time.UnixMilli(list.CompleteSince).Format(time.TimeOnly))
	}
	return reasons
}

// stateOrder sorts the table as in the console. JSON keeps the order of the API.
var stateOrder = map[string]int{"lost": 0, "forgotten": 1, "connected": 2}

func writeList(w io.Writer, list client.Fleet) error {
	slices.SortStableFunc(list.Instances, func(a, b client.Instance) int { return cmp.Compare(stateOrder[a.State], stateOrder[b.State]) })
	if err := writeInstances(w, list.Instances, list.NextCA != ""); err != nil || !list.Complete {
		return err
	}
	return cli.Text("\nThe list has been complete since " + cli.Minute(list.CompleteSince) + ". Gateways are not visible.\n")(w)
}

// nextCA says whether an instance trusts the next CA, by its field Trusts.
var nextCA = map[string]string{"next": "yes", "current": "no", "previous": "no", "other": "not needed", "unknown": "unknown"}

func writeInstances(w io.Writer, instances []client.Instance, rotating bool) error {
	t := cli.Table{Header: []string{"ID", "KIND", "ACCOUNT", "SERVICE", "HOST", "VERSION", "LAST CONTACT", "STATE"}}
	if rotating {
		t.Header = append(t.Header, "NEXT CA")
	}
	for _, i := range instances {
		contact := "unknown"
		if i.LastContact != 0 {
			contact = max(0, time.Since(time.UnixMilli(i.LastContact))).Round(time.Second).String() + " ago"
		}
		row := []string{i.ID, i.Kind, i.Account, i.Service, cmp.Or(i.Host, i.Address), i.Version, contact, stateOf(i), nextCA[i.Trusts]}
		t.Rows = append(t.Rows, row[:len(t.Header)])
	}
	return t.Write(w)
}

func stateOf(i client.Instance) string {
	if i.EarlierSession {
		i.State = "earlier session, " + i.State
	}
	switch {
	case i.ForgottenBy != "":
		return i.State + " by " + i.ForgottenBy
	case i.OutageUntil != 0:
		return i.State + ", causes warnings until " + cli.Minute(i.OutageUntil)
	case i.Problem != "":
		return i.State + ", " + strings.ReplaceAll(i.Problem, "_", " ")
	case i.Trusts == "previous":
		return i.State + ", lacks the CA"
	}
	return i.State
}

func forgetCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "forget ID...",
		Short: "Declare a lost guard or a removed node dead, so that nothing warns about it",
		Long: `Declare that a lost instance of 'jeton fleet list' is dead. Revocations then no longer
warn about it, and its service is no longer reported as having no guard.

Make sure that it is dead. A partitioned guard looks just as lost, and admits revoked
callers until its outage time ends. Until then, 'jeton status' notes who declared it dead.

The owner of a service may forget its guards. An administrator may also forget a
removed node, also by its name, or previous-cluster after a recovery. That does not
forget their guards.`,
		Args: cobra.MinimumNArgs(1),
	}
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, ids []string) error {
		var result struct {
			Instances []client.Instance `json:"instances"`
		}
		var done strings.Builder
		var failures []error
		for _, id := range ids {
			forgotten, err := c.API.ForgetInstance(ctx, id)
			if errors.Is(err, client.ErrNotFound) {
				err = cli.NotFound.Errorf("no instance that you manage has the ID %s; it may have returned, or been forgotten; see: %s", cli.Visible(id), c.Command("jeton fleet list", ""))
			}
			if err != nil {
				failures = append(failures, c.Explained(err))
				continue
			}
			result.Instances = append(result.Instances, forgotten.Instance)
			fmt.Fprintln(&done, cli.Visible(id+" was declared dead"))
			if forgotten.Warning != "" {
				defer p.Notef("warning: %s", cli.Visible(forgotten.Warning))
			}
		}
		if result.Instances != nil {
			failures = append(failures, p.Print(output, result, cli.Text(done.String())))
		}
		return errors.Join(failures...)
	})
	return cmd
}
