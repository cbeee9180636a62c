package status

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"jeton/internal/cli"
)

func ReadyCommand(p *cli.Program) *cobra.Command {
	var local cli.LocalFlags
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
			return notReady(c, c.Do(cmd.Context(), cli.Request{Method: http.MethodGet, Path: "/readyz?verbose"}, nil))
		},
	}
	cmd.Flags().DurationVar(&timeout, "timeout", 3*time.Second, "how long to wait for the response")
	local.Register(cmd.Flags())
	return cmd
}

// notReady explains why the node is not ready. It returns nil for nil.
func notReady(c *cli.Client, err error) error {
	var refused *cli.ServerError
	var untrusted *cli.UntrustedError
	switch {
	case errors.As(err, &refused):
		if failed := failedChecks(refused.Body); failed != "" {
			refused.Reason = failed
		}
		return fmt.Errorf("the node at %s is not ready: %w", c.Base, err)
	case errors.As(err, &untrusted) && c.NoCA:
		return fmt.Errorf("the node at %s has not joined a cluster yet: its path.data has no ca.crt (if another node listens there, give its CA with --cacert or JETON_CACERT): %w", c.Base, err)
	}
	return err
}

// failedChecks finds the failed checks in the response of /readyz?verbose.
func failedChecks(body []byte) string {
	var failed []string
	for line := range strings.Lines(string(body)) {
		if why, ok := strings.CutPrefix(strings.TrimSpace(line), "[-]"); ok {
			failed = append(failed, cli.Visible(why))
		}
	}
	return strings.Join(failed, "; ")
}

// clusterHealth is the output of -o json: a part of the response of GET /_cluster/health.
type clusterHealth struct {
	ClusterName      string `json:"cluster_name"`
	Status           string `json:"status"` // green, yellow or red
	Nodes            int    `json:"number_of_nodes"`
	FailureTolerance int    `json:"failure_tolerance"` // how many voters can fail
	TimedOut         bool   `json:"timed_out"`
	Jeton            struct {
		Reason string `json:"reason,omitempty"` // why the status is not green
	} `json:"jeton,omitzero"`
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
    red      there is no leader: no changes are possible

With --wait-for-status or --wait-for-nodes, the command waits until the cluster has
that status or a better one, and that many nodes answer. It exits with 1 if this takes
longer than --timeout. It keeps trying while the node does not answer.

Run this after each node when you restart, upgrade or replace the nodes of a cluster of
three:

    jeton health --wait-for-status green --wait-for-nodes 3 --timeout 5m`,
		Args: cobra.NoArgs,
	}
	cmd.Flags().Var(status, "wait-for-status", "wait until the cluster has this status or a better one")
	cmd.Flags().StringVar(&nodes, "wait-for-nodes", "", "wait until this many nodes answer, such as 3 or '>=3'")
	cmd.Flags().DurationVar(&timeout, "timeout", time.Minute, "how long to wait")
	output := cli.OutputFlag(cmd.Flags(), "table", "json")
	f.Register(cmd.Flags())
	cmd.RunE = p.WithClient(&f, func(ctx context.Context, c *cli.Client, _ []string) error {
		h, err := waitHealth(ctx, c, waitFor{status.Value, nodes}, timeout)
		if h.Status != "" {
			err = errors.Join(err, printHealth(p, output, h))
		}
		return err
	})
	return cmd
}

// waitHealth returns the last known health, also with an error. Its status is "" if there
// is none.
func waitHealth(ctx context.Context, c *cli.Client, want waitFor, timeout time.Duration) (last clusterHealth, err error) {
	ctx, stop := context.WithTimeout(ctx, timeout)
	defer stop()
	for deadline := time.Now().Add(timeout); ; {
		h, err := health(ctx, c, want, min(healthRound, time.Until(deadline)))
		if h.Status != "" {
			last = h
		}
		switch {
		case err == nil && !h.TimedOut:
			return last, nil
		case err != nil && (want == (waitFor{}) || !isTemporary(err)):
			return last, err
		case !cli.Pause(ctx, healthPause):
			return last, healthTimeoutError(want, timeout, last, err)
		}
	}
}

// health sends one request. If the node waited in vain, TimedOut is set, and err is nil.
func health(ctx context.Context, c *cli.Client, want waitFor, wait time.Duration) (h clusterHealth, err error) {
	path := "/_cluster/health"
	if want != (waitFor{}) {
		query := url.Values{"timeout": {strconv.FormatInt(max(wait.Milliseconds(), 1), 10) + "ms"}}
		if want.status != "" {
			query.Set("wait_for_status", want.status)
		}
		if want.nodes != "" {
			query.Set("wait_for_nodes", want.nodes)
		}
		path += "?" + query.Encode()
	}
	err = c.Do(ctx, cli.Request{Method: http.MethodGet, Path: path}, &h)
	var refused *cli.ServerError
	if errors.As(err, &refused) && refused.Status == http.StatusRequestTimeout && json.Unmarshal(refused.Body, &h) == nil && h.TimedOut {
		return h, nil
	}
	return h, err
}

// isTemporary reports whether a later request may succeed.
func isTemporary(err error) bool {
	var refused *cli.ServerError
	var untrusted *cli.UntrustedError
	if errors.As(err, &refused) {
		return refused.Status >= 500 || refused.Status == http.StatusRequestTimeout || refused.Status == http.StatusTooManyRequests
	}
	return !errors.As(err, &untrusted)
}

func healthTimeoutError(want waitFor, timeout time.Duration, last clusterHealth, err error) error {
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
	return fmt.Errorf("the cluster is not %s after %s, but %s: 'jeton node list' shows what is missing", want, timeout, is)
}

func printHealth(p *cli.Program, output *cli.Choice, h clusterHealth) error {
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
