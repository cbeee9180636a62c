package status

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
)

func ReadyCommand(p *cli.Program) *cobra.Command {
	local := cli.LocalFlags{Anonymous: true}
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "ready",
		Short: "Check whether the node is ready",
		Long: `Exit with 0 if the node answers /readyz with 200, else with 1. This needs no
credentials.

Without --url and JETON_URL, the command reads the node's settings on this machine to
find its address.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := p.LocalClient(local, timeout)
			var absent *cli.NoCAError
			if errors.As(err, &absent) {
				return fmt.Errorf("the node has not joined a cluster yet: its CA file %s does not exist (if that is the wrong file, give another with --cacert or JETON_CACERT)", absent.Path)
			}
			if err != nil {
				return err
			}
			return notReady(c, c.Explained(c.API.Ready(cmd.Context())))
		},
	}
	cli.DurationVar(cmd.Flags(), &timeout, "timeout", 3*time.Second, "how long to wait for the response")
	local.Register(cmd.Flags())
	return cmd
}

// notReady explains why the node is not ready. It returns nil for nil.
func notReady(c *cli.Client, err error) error {
	var untrusted *cli.UntrustedError
	switch {
	case cli.Status(err) != 0:
		return fmt.Errorf("the node at %s is not ready: %w", c.Base(), err)
	case errors.As(err, &untrusted) && c.NoCA:
		return fmt.Errorf("the node at %s has not joined a cluster yet: its path.data has no ca.crt (if another node listens there, give its CA with --cacert or JETON_CACERT): %w", c.Base(), err)
	}
	return err
}

// waitFor is the health to wait for. An empty field accepts any.
type waitFor struct{ status, nodes string }

func (w waitFor) String() string {
	if w.nodes == "" {
		return w.status
	}
	return cmp.Or(w.status, "up") + " with " + w.nodes + " nodes"
}

const (
	healthRound = 10 * time.Second       // how long one request lets the node wait
	healthPause = 500 * time.Millisecond // between requests
)

func HealthCommand(p *cli.Program) *cobra.Command {
	var f cli.ClientFlags
	var timeout time.Duration
	var nodes string
	status := &cli.Choice{Choices: []string{"green", "yellow"}}
	cmd := &cobra.Command{
		Use:   "health",
		Short: "Show the cluster's health, or wait until it is healthy",
		Long: `Show the cluster's status, how many nodes answer, and how many voters can fail while
the cluster keeps working. The status is one of:

    green    every voter is healthy, and no node is joining or being removed
    yellow   there is a leader, but something is missing
    red      there is no leader: no changes are possible, and the command exits with 1

With --wait-for-status or --wait-for-nodes, the command waits until the cluster has
that status or a better one, and that many nodes answer. It exits with 1 if this takes
longer than --timeout. It keeps trying while the node does not answer.

Run this after each node when you restart, upgrade or replace the nodes of a cluster of
three:

    jeton health --wait-for-status green --wait-for-nodes 3 --timeout 5m`,
		Args: cobra.NoArgs,
	}
	cmd.Flags().Var(status, "wait-for-status", "wait until the cluster has this status or a better one")
	cmd.Flags().StringVar(&nodes, "wait-for-nodes", "", "wait until this `number` of nodes answer, such as 3 or '>=3'")
	cli.DurationVar(cmd.Flags(), &timeout, "timeout", time.Minute, "how long to wait")
	output := cli.OutputFlag(cmd.Flags())
	f.Register(cmd.Flags())
	cmd.RunE = p.WithWaitingClient(&f, func(ctx context.Context, c *cli.Client, _ []string) error {
		h, err := waitHealth(ctx, p, c, waitFor{status.Value, nodes}, timeout)
		if h.Status == "red" {
			p.MarkNo()
		}
		if h.Status != "" {
			err = errors.Join(err, printHealth(p, output, h))
		}
		return err
	})
	return cmd
}

// waitHealth returns the last known health, also with an error. Its status is "" if there
// is none.
func waitHealth(ctx context.Context, p *cli.Program, c *cli.Client, want waitFor, timeout time.Duration) (last jetonclient.Health, err error) {
	ctx, stop := context.WithTimeout(ctx, timeout)
	defer stop()
	for deadline := time.Now().Add(timeout); ; {
		var h jetonclient.Health
		previous := err
		if err = p.UseSession(ctx, c); err == nil {
			wait := min(healthRound, time.Until(deadline)/2) // a node that waited until the deadline would seem frozen
			h, err = c.API.Health(ctx, jetonclient.HealthOptions{Status: want.status, Nodes: want.nodes, Timeout: wait})
			err = c.Explained(err)
		}
		if h.Status != "" {
			last = h
		}
		switch {
		case err == nil && !h.TimedOut:
			return last, nil
		case err != nil && (want == (waitFor{}) || !isTemporary(err)):
			return last, err
		case previous != nil && !time.Now().Before(deadline):
			// The deadline has cut this request short, so the previous request has the real cause.
			return last, healthTimeoutError(want, timeout, last, previous)
		case !cli.Pause(ctx, healthPause):
			return last, healthTimeoutError(want, timeout, last, err)
		}
	}
}

// isTemporary reports whether a later request may succeed.
func isTemporary(err error) bool {
	var untrusted *cli.UntrustedError
	if status := cli.Status(err); status != 0 {
		return status >= 500 || status == http.StatusRequestTimeout || status == http.StatusTooManyRequests
	}
	return !errors.As(err, &untrusted) && !errors.Is(err, cli.ErrOtherCluster) && !errors.Is(err, cli.ErrEmptyCredential)
}

func healthTimeoutError(want waitFor, timeout time.Duration, last jetonclient.Health, err error) error {
	if last.Status == "" {
		return fmt.Errorf("the cluster is not %s after %s: %w", want, timeout, err)
	}
	is := cli.Visible(last.Status)
	if want.nodes != "" {
		is += " with " + strconv.Itoa(last.Nodes)
	}
	if last.Jeton.Reason != "" {
		is += " (" + cli.Visible(last.Jeton.Reason) + ")"
	}
	return cli.No.Errorf("the cluster is not %s after %s, but %s: 'jeton node list' shows what is missing", want, timeout, is)
}

func printHealth(p *cli.Program, output *cli.Choice, h jetonclient.Health) error {
	return p.Print(output, h, func(w io.Writer) error {
		t := cli.Table{Header: []string{"CLUSTER", "STATUS", "NODES", "FAILURE TOLERANCE"}}
		t.Rows = [][]string{{h.ClusterName, h.Status, strconv.Itoa(h.Nodes), strconv.Itoa(h.FailureTolerance)}}
		err := t.Write(w)
		if h.Jeton.Reason != "" {
			fmt.Fprintf(p.Stderr, "%s: %s\n", cli.Visible(h.Status), cli.Visible(h.Jeton.Reason))
		}
		return err
	})
}
