package cluster

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
)

func nodeConfirmTimeCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "confirm-time DATE",
		Short: "End the hold after a clock jump or downtime",
		Long: `Confirm that the cluster's time is right. The members then end their 24-hour hold, and
delete expired records permanently. Take today's DATE from a calendar, and type it as
YYYY-MM-DD. This machine must have that date, and the cluster's time within five minutes.

The command exits with 1 unless all members accept the time.`,
		Args: cobra.ExactArgs(1),
	}
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		// This machine may be a node, or share the nodes' time server.
		now := time.Now()
		if args[0] != now.Format(time.DateOnly) && args[0] != now.UTC().Format(time.DateOnly) {
			return fmt.Errorf("%q is not the date on this machine, so nothing was confirmed; type today's date as YYYY-MM-DD, or correct the clocks", args[0])
		}
		result, err := c.API.ConfirmTime(p.MayChange(ctx), now)
		if err != nil {
			return c.Explained(err)
		}
		err = p.Print(output, result, func(w io.Writer) error {
			for _, name := range result.Accepted {
				fmt.Fprintln(w, cli.Visible(name+" has accepted the time"))
			}
			for _, name := range slices.Sorted(maps.Keys(result.Failed)) {
				fmt.Fprintln(w, cli.Visible(name+" has not accepted the time: "+result.Failed[name]))
			}
			return nil
		})
		if err == nil && (len(result.Failed) > 0 || len(result.Accepted) == 0) {
			return cli.Uncertain.Errorf("not all members have accepted the time; 'jeton status' shows whether a hold remains")
		}
		return err
	})
	return cmd
}
