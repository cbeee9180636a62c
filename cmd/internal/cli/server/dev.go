package server

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
	"jeton/node/settings"
)

type devOptions struct {
	nodes     int // 0 for all nodes in data, or 3 for a new cluster
	http      devPorts
	transport devPorts
	data      string // "" for a temporary directory
	logLevel  slog.Level
	settings  []string // of every node, as name=value
	paths     []string // of -f
	command   []string // after --; nil to run until a signal
}

// sets reports whether -E has the setting.
func (o devOptions) sets(name string) bool {
	return slices.ContainsFunc(o.settings, func(s string) bool { return strings.HasPrefix(s, name+"=") })
}

type devOwnSetting struct{ name, instead string }

// devOwnSettings are the settings that the nodes of a dev cluster cannot share.
var devOwnSettings = []devOwnSetting{
	{"node.name", ""},
	{"path.data", "; use --data"},
	{"path.logs", "; with --data DIR, the logs are in DIR/NODE/data/logs"},
	{"http.port", "; use --http-port"},
	{"transport.port", "; use --transport-port"},
}

func DevCommand(p *cli.Program) *cobra.Command {
	o := devOptions{http: devPorts{flag: "http-port"}, transport: devPorts{flag: "transport-port"}}
	var verbose bool
	cmd := &cobra.Command{
		Use:   "dev [-f FILE|DIRECTORY] [-- COMMAND...]",
		Short: "Run a whole cluster on this machine, to try Jeton or to run tests",
		Long: `Run a whole cluster on this machine, to try Jeton. Ctrl-C stops it and deletes its data.

With --data, the data is kept: the next 'jeton dev' with the same directory starts the
cluster again, on the same ports. Each node has its own directory, client port and
cluster port.

It prints each node's config directory, and a command that joins a further node as a
separate process. That node gets the settings in node0's jeton.yml, and those of -E. The
next 'jeton dev' with the same --data starts it too, unless it is still running.
The export line sets DEV_DIR to the directory that holds all nodes, and adds this machine
to no_proxy. On Windows, the lines are for PowerShell, except in Git Bash.

-f applies files as 'jeton apply' does, once the cluster is ready. With a COMMAND, jeton dev
then runs it, passes signals on to it, stops the cluster, and ends with its exit code:

    jeton dev -f jeton/ -- go test ./...

The command finds the cluster in JETON_URL, JETON_USER and JETON_PASSWORD. It gets none of
your own JETON_ variables, nor your sign-in. The nodes use any free ports unless you name
some, so several runs can share a machine.

-E gives every node a setting, for this run:

    jeton dev -E xpack.security.audit.enabled=true

To let people sign in, register http://127.0.0.1:9200/_jeton/login/callback at your OpenID
Connect provider, and put the client's secret into a file that only you can read:

    oidc=xpack.security.authc.realms.oidc.company
    jeton dev -E $oidc.op.issuer=https://id.example.com -E $oidc.rp.client_id=jeton \
        -E "$oidc.rp.client_secret_file=$PWD/client_secret"

Then, in another terminal with the export line that it prints:

    jeton settings set oauth.issuer=http://127.0.0.1:9200
    jeton role-mapping create platform --group platform-team --role superuser
    unset JETON_USER JETON_PASSWORD
    jeton login`,
		Args: devArgs,
	}
	flags := cmd.Flags()
	flags.StringArrayVarP(&o.paths, "file", "f", nil, "apply a `file`, a directory with .yml, .yaml and .json files, or - for stdin; repeat it for several")
	flags.IntVar(&o.nodes, "nodes", 0, "`number` of nodes (default 3, or all nodes in --data)")
	flags.Uint16Var(&o.http.first, o.http.flag, 9200, "client `port` of node0; the other nodes use the next ones; 0 for any free ports")
	flags.Uint16Var(&o.transport.first, o.transport.flag, 9300, "cluster `port` of node0; the other nodes use the next ones; 0 for any free ports")
	flags.StringVar(&o.data, "data", "", "`directory` of the cluster (default a temporary one, which is deleted at the end)")
	flags.StringArrayVarP(&o.settings, "setting", "E", nil, "a setting of every node, as `name=value`; may be repeated")
	flags.TextVar(&o.logLevel, "log-level", slog.LevelWarn, "lowest `level` to log to stderr: error, warn, info, debug")
	flags.BoolVarP(&verbose, "verbose", "v", false, "log at level info")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if slices.Contains(o.paths, "") {
			return cli.UsageErrorf("name a file or a directory with -f")
		}
		if flags.Changed("nodes") && (o.nodes < 1 || o.nodes > maxDevNodes) {
			return cli.UsageErrorf("--nodes must be from 1 to %d", maxDevNodes)
		}
		for _, own := range devOwnSettings {
			if o.sets(own.name) {
				return cli.UsageErrorf("-E cannot set %s, which differs from node to node%s", own.name, own.instead)
			}
		}
		if verbose {
			o.logLevel = min(o.logLevel, slog.LevelInfo)
		}
		o.http.given, o.transport.given = flags.Changed(o.http.flag), flags.Changed(o.transport.flag)
		if len(args) > 0 {
			o.command = p.LastArgs(len(args))
			o.http.anyUnlessGiven()
			o.transport.anyUnlessGiven()
		}
		return runDev(cmd.Context(), p, o)
	}
	return cmd
}

// devArgs accepts only a command after --.
func devArgs(cmd *cobra.Command, args []string) error {
	switch dash := cmd.ArgsLenAtDash(); {
	case dash == 0 && (len(args) == 0 || args[0] == ""): // as after an unset variable, which must not hang a job
		return cli.UsageErrorf("the command after -- is missing")
	case dash != 0 && len(args) > 0:
		return cli.UsageErrorf("put -f before each file, and -- before a command")
	}
	return nil
}

const maxDevNodes = 99

// devTokenService is on in a dev cluster. Elsewhere it needs TLS for clients.
const devTokenService = "xpack.security.authc.token.enabled"

const devTokenServiceOn = devTokenService + ": true\n"

// devNode is one node of a dev cluster, in DIR/nodeN. The jeton.yml in its config directory
// has its ports.
type devNode struct {
	name      string
	configDir string
	settings  settings.Settings
	warnings  []string // about the settings
	member    bool     // it has joined a cluster, or started to bootstrap one
}

// clusterDir returns DIR, as an absolute path.
func (n devNode) clusterDir() string { return filepath.Dir(filepath.Dir(n.configDir)) }

// planDev creates the directories of all nodes, finds free ports, and loads the settings.
func planDev(dir string, o devOptions) ([]devNode, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	count, err := devCount(dir, o.nodes)
	if err != nil {
		return nil, err
	}
	var reserved reservedPorts
	defer reserved.release()
	var plan []devNode
	for i := range count {
		n, err := planDevNode(dir, i, o, &reserved)
		switch {
		case errors.Is(err, errStillRunning): // it reconnects by itself
		case err != nil:
			return nil, err
		default:
			plan = append(plan, n)
		}
	}
	return plan, nil
}

// devCount is the number of nodes to start: at least all that exist.
func devCount(dir string, wanted int) (int, error) {
	existing := 0
	for i := range maxDevNodes + 1 { // a further node may have joined the largest cluster
		if devExists(dir, i) {
			existing = i + 1
		}
	}
	switch {
	case wanted == 0 && existing == 0:
		return 3, nil
	case wanted == 0:
		return existing, nil
	case wanted < existing:
		return 0, fmt.Errorf("%s has a cluster of %d nodes, which needs a majority of them: leave out --nodes to start all, or name another directory with --data", dir, existing)
	}
	return wanted, nil
}

var errStillRunning = errors.New("the node is still running as a separate process")

func planDevNode(dir string, i int, o devOptions, reserved *reservedPorts) (devNode, error) {
	home := devHome(dir, i)
	n := devNode{name: filepath.Base(home), configDir: filepath.Join(home, "config")}
	data := filepath.Join(home, "data")
	n.member = cli.Exists(filepath.Join(data, "ca.crt"))
	file := devSettings(dir, i)
	isNew := !devExists(dir, i)
	var previous settings.Settings
	if !isNew {
		var err error
		if previous, _, err = settings.Read(n.configDir, nil, nil); err != nil {
			return devNode{}, err
		}
	}
	if !isNew && isFurtherNode(dir, i) {
		if portInUse(previous.TransportPort) {
			return devNode{}, errStillRunning
		}
		o.transport.given = false // the flag did not choose its port, which the other nodes know
	}
	if port := previous.TransportPort; port != 0 && o.transport.of(i, port) != port {
		return devNode{}, fmt.Errorf("%s cannot change its cluster port: the other nodes in %s would not find it; leave out --%s", n.name, dir, o.transport.flag)
	}
	httpPort, err := reserved.take(o.http, i, previous.HTTPPort)
	if err != nil {
		return devNode{}, err
	}
	transportPort, err := reserved.take(o.transport, i, previous.TransportPort)
	if err != nil {
		return devNode{}, err
	}
	if isNew {
		if err := writeDevSettings(file, ownSettings(home, httpPort, transportPort)+devTokenServiceOn); err != nil {
			return devNode{}, err
		}
	}
	overrides := []string{
		"path.data=" + data, // dir may have been moved
		fmt.Sprint("http.port=", httpPort),
		fmt.Sprint("transport.port=", transportPort),
	}
	if previous.TokenEnabled == nil && !o.sets(devTokenService) { // from a release without the token service
		overrides = append(overrides, devTokenService+"=true")
	}
	n.settings, n.warnings, err = settings.Load(n.configDir, append(overrides, o.settings...), nil)
	return n, err
}

func devHome(dir string, i int) string { return filepath.Join(dir, fmt.Sprint("node", i)) }

func devSettings(dir string, i int) string {
	return filepath.Join(devHome(dir, i), "config", "jeton.yml")
}

// ownSettings returns the lines of jeton.yml that differ from node to node.
func ownSettings(home string, httpPort, transportPort int) string {
	return fmt.Sprintf("node.name: %s\npath.data: %q\nhttp.port: %d\ntransport.port: %d\n", filepath.Base(home), filepath.Join(home, "data"), httpPort, transportPort)
}

// writeDevSettings creates a config directory that also works with 'jeton start'.
func writeDevSettings(file, text string) error {
	if err := localfile.MkdirAll(filepath.Dir(file)); err != nil {
		return err
	}
	return localfile.Write(file, []byte(text))
}

// devPorts is the value of --http-port or --transport-port.
type devPorts struct {
	flag  string
	first uint16 // port of node0; 0 for any free ports
	given bool   // the user gave the flag
}

// anyUnlessGiven replaces the default port with any free one.
func (d *devPorts) anyUnlessGiven() {
	if !d.given {
		d.first = 0
	}
}

// of is the port of node i, or 0 for any. The flag has precedence over the previous port,
// and that over the default.
func (d devPorts) of(i, previous int) int {
	switch {
	case previous != 0 && (!d.given || d.first == 0):
		return previous
	case d.first == 0:
		return 0
	}
	return int(d.first) + i
}

// reservedPorts occupies the ports found so far, so that none is found twice. The nodes listen
// on them after release.
type reservedPorts struct{ listeners []net.Listener }

func (h *reservedPorts) take(d devPorts, i, previous int) (int, error) {
	port := d.of(i, previous)
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	switch {
	case errors.Is(err, machine.EADDRINUSE):
		return 0, fmt.Errorf("port %d for node%d is in use: give another first port with --%s, or 0 for any free ports", port, i, d.flag)
	case err != nil:
		return 0, fmt.Errorf("node%d cannot use port %d (see --%s): %w", i, port, d.flag, err)
	}
	h.listeners = append(h.listeners, l)
	return l.Addr().(*net.TCPAddr).Port, nil
}

func (h *reservedPorts) release() {
	for _, l := range h.listeners {
		_ = l.Close() // it was never used
	}
}

func portInUse(port int) bool {
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if err == nil {
		_ = l.Close() // it was never used
	}
	return errors.Is(err, machine.EADDRINUSE)
}
