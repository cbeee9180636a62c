package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"jeton/node/settings"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// localFlags say where the node on this machine is. The environment, and then the node's
// settings, give what no flag does.
type localFlags struct {
	url    string
	caCert string
	config configFlags
}

func (f *localFlags) register(flags *pflag.FlagSet) {
	flags.StringVar(&f.url, "url", "", "address of the node (JETON_URL)")
	flags.StringVar(&f.caCert, "cacert", "", "`file` with the CA certificates to trust (JETON_CACERT; default path.data/ca.crt, unless the node has a certificate of its own)")
	f.config.register(flags)
}

func (p *program) readyCommand() *cobra.Command {
	var local localFlags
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
			c, err := p.localClient(local, timeout)
			var absent *noCAError
			if errors.As(err, &absent) {
				return fmt.Errorf("the node has not joined a cluster yet: its CA file %s does not exist (if that is the wrong file, give another with --cacert or JETON_CACERT)", absent.path)
			}
			if err != nil {
				return err
			}
			return notReady(c, c.do(cmd.Context(), request{method: http.MethodGet, path: "/readyz?verbose"}, nil))
		},
	}
	cmd.Flags().DurationVar(&timeout, "timeout", 3*time.Second, "how long to wait for the response")
	local.register(cmd.Flags())
	return cmd
}

// notReady explains why the node is not ready. It returns nil for nil.
func notReady(c *client, err error) error {
	var refused *serverError
	var untrusted *untrustedError
	switch {
	case errors.As(err, &refused):
		if failed := failedChecks(refused.body); failed != "" {
			refused.reason = failed
		}
		return fmt.Errorf("the node at %s is not ready: %w", c.base, err)
	case errors.As(err, &untrusted) && c.noCA:
		return fmt.Errorf("the node at %s has not joined a cluster yet: its path.data has no ca.crt (if another node listens there, give its CA with --cacert or JETON_CACERT): %w", c.base, err)
	}
	return err
}

// failedChecks finds the failed checks in the response of /readyz?verbose.
func failedChecks(body []byte) string {
	var failed []string
	for line := range strings.Lines(string(body)) {
		if why, ok := strings.CutPrefix(strings.TrimSpace(line), "[-]"); ok {
			failed = append(failed, visible(why))
		}
	}
	return strings.Join(failed, "; ")
}

// localClient makes a client without credentials for the node on this machine.
func (p *program) localClient(f localFlags, timeout time.Duration) (*client, error) {
	address, _, _ := strings.Cut(cmp.Or(f.url, p.getenv("JETON_URL")), ",") // of several nodes, the first
	ca := cmp.Or(f.caCert, p.getenv("JETON_CACERT"))
	noCA := false
	if address == "" || strings.HasPrefix(address, "https:") && ca == "" {
		dir, err := p.settingsDir(f.config)
		if err != nil {
			return nil, err
		}
		s, _, err := settings.Load(dir, f.config.settings, p.environ)
		if err != nil {
			return nil, err
		}
		address = cmp.Or(address, localURL(s))
		ca = cmp.Or(ca, ownCA(s))
		noCA = ca == "" && s.HTTPSSLCertificate == ""
	}
	base, err := parseURL(address)
	if err != nil {
		return nil, err
	}
	h, err := newHTTPClient(ca)
	if err != nil {
		return nil, err
	}
	h.Timeout = timeout
	return client{http: h, noCA: noCA}.to(base)
}

// localURL is the address of a node with these settings, from its own machine.
func localURL(s settings.Settings) string {
	u := url.URL{Scheme: "http", Host: s.HTTPBind()}
	if s.HTTPTLS() {
		u.Scheme = "https"
	}
	if bind, err := netip.ParseAddrPort(u.Host); err == nil && bind.Addr().IsUnspecified() {
		_, port, _ := net.SplitHostPort(u.Host)
		u.Host = net.JoinHostPort("127.0.0.1", port)
	}
	return u.String()
}

// ownCA is the file with the cluster's CA certificate. It is "" if the node has not joined a
// cluster yet, or uses a certificate of its own for clients.
func ownCA(s settings.Settings) string {
	path := filepath.Join(s.PathData, "ca.crt")
	if _, err := os.Stat(path); s.HTTPSSLCertificate != "" || errors.Is(err, fs.ErrNotExist) {
		return ""
	}
	return path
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

func (p *program) healthCommand() *cobra.Command {
	var f clientFlags
	var timeout time.Duration
	var nodes string
	status := &choice{choices: []string{"green", "yellow"}}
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
	output := outputFlag(cmd.Flags(), "table", "json")
	f.register(cmd.Flags())
	cmd.RunE = p.withClient(&f, func(ctx context.Context, c *client, _ []string) error {
		h, err := c.waitHealth(ctx, waitFor{status.value, nodes}, timeout)
		if h.Status != "" {
			err = errors.Join(err, p.printHealth(output, h))
		}
		return err
	})
	return cmd
}

// waitHealth returns the last known health, also with an error. Its status is "" if there
// is none.
func (c *client) waitHealth(ctx context.Context, want waitFor, timeout time.Duration) (last clusterHealth, err error) {
	ctx, stop := context.WithTimeout(ctx, timeout)
	defer stop()
	for deadline := time.Now().Add(timeout); ; {
		h, err := c.health(ctx, want, min(healthRound, time.Until(deadline)))
		if h.Status != "" {
			last = h
		}
		switch {
		case err == nil && !h.TimedOut:
			return last, nil
		case err != nil && (want == (waitFor{}) || !isTemporary(err)):
			return last, err
		case !pause(ctx, healthPause):
			return last, healthTimeoutError(want, timeout, last, err)
		}
	}
}

// health sends one request. If the node waited in vain, TimedOut is set, and err is nil.
func (c *client) health(ctx context.Context, want waitFor, wait time.Duration) (h clusterHealth, err error) {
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
	err = c.do(ctx, request{method: http.MethodGet, path: path}, &h)
	var refused *serverError
	if errors.As(err, &refused) && refused.status == http.StatusRequestTimeout && json.Unmarshal(refused.body, &h) == nil && h.TimedOut {
		return h, nil
	}
	return h, err
}

// isTemporary reports whether a later request may succeed.
func isTemporary(err error) bool {
	var refused *serverError
	var untrusted *untrustedError
	if errors.As(err, &refused) {
		return refused.status >= 500 || refused.status == http.StatusRequestTimeout || refused.status == http.StatusTooManyRequests
	}
	return !errors.As(err, &untrusted)
}

// pause waits for d. It returns false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

func healthTimeoutError(want waitFor, timeout time.Duration, last clusterHealth, err error) error {
	if last.Status == "" {
		return fmt.Errorf("the cluster is not %s after %s: %w", want, timeout, err)
	}
	is := visible(last.Status)
	if want.nodes != "" {
		is += " with " + strconv.Itoa(last.Nodes)
	}
	if last.Jeton.Reason != "" {
		is += " (" + visible(last.Jeton.Reason) + ")"
	}
	return fmt.Errorf("the cluster is not %s after %s, but %s: 'jeton node list' shows what is missing", want, timeout, is)
}

func (p *program) printHealth(output *choice, h clusterHealth) error {
	return p.print(output, h, func(w io.Writer) error {
		t := table{header: []string{"CLUSTER", "STATUS", "NODES", "FAILURE TOLERANCE"}}
		t.rows = [][]string{{h.ClusterName, h.Status, strconv.Itoa(h.Nodes), strconv.Itoa(h.FailureTolerance)}}
		err := t.write(w)
		if h.Jeton.Reason != "" {
			fmt.Fprintf(p.stderr, "%s: %s\n", visible(h.Status), visible(h.Jeton.Reason))
		}
		return err
	})
}
