// Package server runs nodes: the commands init, start, dev and join-secret.
package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
	"jeton/internal/capacity"
	"jeton/internal/system/localfile"
	"jeton/internal/text/shell"
	"jeton/node"
	"jeton/node/settings"
)

// stopTimeout bounds an orderly stop; orchestrators kill after 30 s.
const stopTimeout = 25 * time.Second

// stopGrace is how long the process waits after stopTimeout before it exits anyway.
const stopGrace = 3 * time.Second

type startOptions struct {
	config    cli.ConfigFlags
	bootstrap bool
	join      string
	joinFile  string
}

func StartCommand(p *cli.Program) *cobra.Command {
	var o startOptions
	cmd := &cobra.Command{
		Use:   "start",
		Short: "Run one node",
		Long: `Run one node until SIGINT or SIGTERM. A second signal ends it at once. SIGHUP is
ignored: the node reloads changed credential, role and TLS files by itself.

A node with an empty data directory needs one of these:

    --bootstrap                  start a new cluster; for a service, use 'jeton init'
    --join-file or --join        use a token from 'jeton node join-token' to join
    cluster.initial_master_nodes, discovery.seed_hosts, cluster.join_secret_file
                                 nodes with the same settings form a cluster

Without any of them, a node that listens only on loopback starts a new cluster. A node
that is a member of a cluster rejoins it.

The first password of the user elastic in a new cluster is in ELASTIC_PASSWORD, or in
the file that ELASTIC_PASSWORD_FILE names. Without either, it is random.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			options, err := nodeOptions(p, o)
			if err != nil {
				return err
			}
			p.TuneCollector(nodeCollector)
			if p.OwnsProcess && p.Getenv("GOMEMLIMIT") != "off" {
				capacity.FollowMemoryLimit()
			}
			return runNode(cmd.Context(), options)
		},
	}
	o.config.Register(cmd.Flags())
	cmd.Flags().BoolVar(&o.bootstrap, "bootstrap", false, "start a new cluster")
	cmd.Flags().StringVar(&o.join, "join", "", "join a cluster with this `token`; other users may see it in the list of processes")
	cmd.Flags().StringVar(&o.joinFile, "join-file", "", "join a cluster with the token in this `file`, - for stdin")
	return cmd
}

// nodeCollector lets the heap grow by a third. If it could double, a node with a million tokens would need far more
// memory.
var nodeCollector = cli.Collector{Percent: 33, Ballast: 48 << 20}

func nodeOptions(p *cli.Program, o startOptions) (node.Options, error) {
	if o.join != "" && o.joinFile != "" || o.bootstrap && (o.join != "" || o.joinFile != "") {
		return node.Options{}, cli.UsageErrorf("use only one of --bootstrap, --join and --join-file")
	}
	configDir, err := p.SettingsDir(o.config)
	if err != nil {
		return node.Options{}, err
	}
	s, warnings, err := settings.Load(configDir, o.config.Settings, p.Environ)
	if err != nil {
		return node.Options{}, localfile.ExplainOwner(err, configDir)
	}
	if err := checkUnreadSettings(p, o.config, s); err != nil {
		return node.Options{}, err
	}
	logger := p.ServerLogger(s.LoggerLevel, s.LoggerFormat)
	for _, w := range slices.Concat(warnings, unreadESConfig(p, o.config)) {
		logger.Warn(w)
	}
	password, err := startSecrets(p, &o, s.PathData, logger)
	if err != nil {
		return node.Options{}, err
	}
	options := node.Options{
		Settings:  s,
		ConfigDir: configDir,
		Bootstrap: o.bootstrap,
		JoinToken: strings.TrimSpace(o.join),
		Password:  password,
		Version:   p.Version,
		Logger:    logger,
		Machine:   p.Machine,

		RefuseGrowth: true,
	}
	if cli.IsTerminal(p.Stdout) {
		options.ShowPassword = func(password string) {
			fmt.Fprintf(p.Stdout, "The password of the user elastic, shown only once: %s\n", password)
		}
	}
	return options, nil
}

// checkUnreadSettings refuses to start without a jeton.yml if there is one in a usual place. A file outside of
// the working directory counts only if nothing sets path.data, because the machine may run a second node.
func checkUnreadSettings(p *cli.Program, c cli.ConfigFlags, s settings.Settings) error {
	if p.IsConfigDirNamed(c) || cli.Exists(filepath.Join(p.ConfigDir(c), settings.FileName)) {
		return nil
	}
	dirs := []string{"."}
	if s.PathData == "data" {
		dirs = append(dirs, p.Getenv("ES_PATH_CONF"), p.ESHomeConfigDir(), "/etc/jeton")
	}
	for _, dir := range dirs {
		if path := filepath.Join(dir, settings.FileName); cli.Exists(path) {
			return fmt.Errorf("%s is not read: add --config %s, or name a different directory to start without that file", path, shell.Quote(dir))
		}
	}
	return nil
}

// unreadESConfig warns if the file tools may edit a directory that the node does not read. The node does not follow
// ES_PATH_CONF or ES_HOME, because it would accept the users of an Elasticsearch on the same machine.
func unreadESConfig(p *cli.Program, c cli.ConfigFlags) []string {
	dir := cmp.Or(p.Getenv("ES_PATH_CONF"), p.ESHomeConfigDir())
	if !cli.Exists(dir) || p.IsConfigDirNamed(c) || cli.SameFile(dir, p.ConfigDir(c)) {
		return nil
	}
	return []string{dir + " from ES_PATH_CONF or ES_HOME is not read, but 'jeton service-tokens' and 'jeton users' may write there: name the node's config directory with --config or JETON_PATH_CONF"}
}

// startSecrets reads the join token and the first password of elastic. A member of a cluster
// needs neither, so it is no error if a file has been deleted.
func startSecrets(p *cli.Program, o *startOptions, data string, logger *slog.Logger) (password string, err error) {
	member := node.BelongsToCluster(data)
	if o.joinFile != "" {
		if o.join, err = p.ReadToken(o.joinFile); err != nil && !member {
			return "", err
		}
		if err != nil {
			logger.Info("--join-file is ignored: this node is already a member of a cluster", "error", err)
		}
	}
	if password, err = p.ElasticPassword(); err != nil && !member {
		return "", err
	}
	if err != nil {
		logger.Info("the first password of the user elastic is ignored: this node is already a member of a cluster", "error", err)
	}
	if member {
		return password, nil
	}
	warnings, err := cli.CheckNewPassword(password)
	if err != nil {
		return "", fmt.Errorf("ELASTIC_PASSWORD or ELASTIC_PASSWORD_FILE: %w", err)
	}
	for _, w := range warnings {
		logger.Warn("ELASTIC_PASSWORD or ELASTIC_PASSWORD_FILE: " + w)
	}
	return password, nil
}

// runNode runs a node until a signal, or until it stops by itself.
func runNode(ctx context.Context, o node.Options) error {
	ignoreHangups(o.Logger)
	ctx, ignoreSignals := cli.IgnoreDuplicateSignals(signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM))
	defer ignoreSignals()
	var running atomic.Pointer[node.Node]
	mayStop := make(chan struct{})
	ended := make(chan error, 1)
	go func() {
		ended <- startAndStop(ctx, o, running.Store, func() { ignoreSignals(); <-mayStop })
	}()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}
	ignoreSignals() // so that a second signal ends the process
	if n := running.Load(); n != nil {
		n.WaitUntilDispensable(context.WithoutCancel(ctx))
	}
	close(mayStop)
	select {
	case err := <-ended:
		return err
	case <-time.After(stopTimeout + stopGrace):
		return errors.New("the node did not stop in time, perhaps because a disk is stalled; no acknowledged change is lost")
	}
}

// startAndStop runs a node until ctx ends, or until the node stops by itself. Then it calls
// endContext, which may delay the stop, and stops the node.
func startAndStop(ctx context.Context, o node.Options, started func(*node.Node), endContext func()) error {
	n, err := node.Start(ctx, o)
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("interrupted while starting: %w", err)
	}
	if err != nil {
		return err
	}
	started(n)
	go announce(ctx, n, o.Logger)
	select {
	case <-n.Done():
		err = n.Err()
	case <-ctx.Done():
	}
	endContext()
	o.Logger.Info("stopping")
	stopping, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	if stopErr := n.Stop(stopping); stopErr != nil {
		err = errors.Join(err, fmt.Errorf("the node did not stop cleanly: %w", stopErr))
	}
	return err
}

// announce logs when the node is ready. Until then, it logs now and then why it is not.
func announce(ctx context.Context, n *node.Node, logger *slog.Logger) {
	const poll = 100 * time.Millisecond
	reminded, remind := time.Now(), 10*time.Second
	for {
		err := n.Ready(ctx)
		if err == nil {
			logger.Info("ready", "node", n.Name(), "url", n.URL(), "cluster", n.Cluster(), "members", strings.Join(n.Members(), ", "))
			return
		}
		if time.Since(reminded) > remind && !errors.Is(err, context.Canceled) {
			logger.Warn("not ready yet", "node", n.Name(), "reason", err)
			reminded, remind = time.Now(), time.Minute
		}
		select {
		case <-ctx.Done():
			return
		case <-n.Done():
			return
		case <-time.After(poll):
		}
	}
}

// ignoreHangups keeps a node running after a SIGHUP, and after the reader of its log has
// gone. systemd treats an exit by either signal as a success and does not restart the node.
func ignoreHangups(logger *slog.Logger) {
	signal.Ignore(syscall.SIGPIPE)
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	go func() {
		for range hangups {
			logger.Warn("SIGHUP ignored: the node reloads changed credential, role and TLS files by itself, and reads jeton.yml only when it starts; to stop the node, send SIGTERM")
		}
	}()
}
