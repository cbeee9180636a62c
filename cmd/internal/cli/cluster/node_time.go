package cluster

import (
	"context"
	"errors"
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
		Use:   "confirm-time",
		Short: "End the hold after a clock jump or downtime",
		Long: `Confirm that this machine's time is right. If the cluster's time is within five minutes
of it, the members end their 24-hour hold. They then delete expired records permanently,
so check the date first. The command exits with 1 unless all members accept the time.`,
		Args: cobra.NoArgs,
	}
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, _ []string) error {
		result, err := c.API.ConfirmTime(ctx, time.Now())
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
			return errors.New("not all members have accepted the time; 'jeton status' shows whether a hold remains")
		}
		return err
	})
	return cmd
}
