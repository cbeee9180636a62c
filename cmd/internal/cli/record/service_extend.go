package record

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/text/timevalue"
	"jeton/model/resource"
)

func serviceExtendCommand(g *group) *cobra.Command {
	var expires time.Time
	cmd := &cobra.Command{
		Use:   "extend SERVICE RULE",
		Short: "Change when a temporary rule expires",
		Long: `Change when a temporary rule expires, and nothing else. A duration counts from now, not from
the rule's current expiry. The command warns if the rule had expired, or now expires earlier.

    jeton service extend shop/orders incident-42 --expires 4h

If 'jeton apply' manages the service, change its file too. Otherwise the next apply undoes this.`,
		Args: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) != 2 || cli.AccountArg(cmd, args) != nil:
				return cli.UsageErrorf("give a service and one of its rules, as in 'jeton service extend shop/orders incident-42 --expires 4h'; put a time with spaces in quotes")
			case expires.IsZero():
				return cli.UsageErrorf("give the new expiry with --expires, such as --expires 4h")
			}
			return nil
		},
	}
	cmd.Flags().Func("expires", "`duration` from now until the rule expires, such as 4h, or a date", func(text string) (err error) {
		expires, err = timevalue.ReadDeadline(text, time.Now())
		return err
	})
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = g.p.WithClient(&g.flags, func(ctx context.Context, c *cli.Client, args []string) error {
		name, rule := args[0], args[1]
		previous, err := g.moveExpiry(ctx, c, name, rule, expires)
		if err != nil {
			return err
		}
		if warning := resource.ExpiryWarning(rule, previous, expires, time.Now()); warning != "" {
			g.p.Notef("warning: %s", warning)
		}
		noteExpiry(g.p, rule, expires)
		return g.p.Changed(output, name, "updated")
	})
	return cmd
}

// moveExpiry sets the expiry of a rule, and returns the previous expiry. It does not use UpdateRecord, which can fall
// back to an unconditional write: that could restore a rule that somebody has just removed.
func (g *group) moveExpiry(ctx context.Context, c *cli.Client, name, rule string, expires time.Time) (time.Time, error) {
	const attempts = 5
	for range attempts {
		current, err := c.API.Record(ctx, clientKind(g.kind), name)
		if err != nil {
			return time.Time{}, serviceError(c, name, err)
		}
		var settings resource.Body // it keeps the fields that this release does not know
		if err := json.Unmarshal(current.Body, &settings); err != nil {
			return time.Time{}, fmt.Errorf("cannot read what the node says about %s: %w", cli.Visible(name), err)
		}
		previous, err := resource.MoveExpiry(settings, rule, expires)
		if errors.Is(err, resource.ErrNoRule) {
			return time.Time{}, &cli.MissingError{Kind: "rule", Name: rule, Advice: "list the service's rules with: " + c.Command("jeton service rules", "", name)}
		}
		if errors.Is(err, resource.ErrPermanentRule) {
			return time.Time{}, cli.Conflict.Errorf("the rule %s is permanent, so nothing was changed; to make it temporary, give the whole rule with expires= to 'jeton service update --rule'", rule)
		}
		put, err := c.API.PutRecord(ctx, clientKind(g.kind), name, jetonclient.Fields(settings), jetonclient.Condition{IfMatch: current.ETag})
		if !errors.Is(err, jetonclient.ErrConflict) {
			g.warn(put.Warnings)
			return previous, c.Explained(err)
		}
	}
	return time.Time{}, cli.Conflict.Errorf("other clients keep changing service %s, so this command changed nothing; run it again", cli.Visible(name))
}
