// Command jeton runs the nodes of a Jeton cluster and administers them.
//
// The package holds what people see at a terminal: flags, texts, exit codes and signals.
// One file holds one group of commands. Package node runs a node; the client commands reach
// a cluster only through its HTTP API.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"jeton/internal/localfile"
	"jeton/node"
)

// Exit codes of all commands but service-tokens and users, which have those of the
// Elasticsearch tools that they copy.
const (
	exitOK     = 0
	exitFailed = 1
	exitUsage  = 64
)

// version is set at build time: go build -ldflags "-X main.version=1.0.0".
var version string

func main() {
	os.Exit(run(os.Args, os.Stdin, os.Stdout, os.Stderr, os.Environ()))
}

// program is one run of jeton.
type program struct {
	stdin   io.Reader
	stdout  io.Writer
	stderr  io.Writer
	environ []string // as os.Environ returns it

	parsed bool // the command line was parsed without an error
}

// run runs the command line and returns the exit code. args[0] is the name that the program
// was called by.
func run(args []string, stdin io.Reader, stdout, stderr io.Writer, environ []string) int {
	p := &program{stdin: stdin, stdout: stdout, stderr: stderr, environ: environ}
	root := p.rootCommand()
	switch strings.TrimSuffix(filepath.Base(args[0]), ".exe") {
	case serviceTokensTool:
		root = p.serviceTokensCommand(serviceTokensTool)
	case usersTool:
		root = p.usersCommand(usersTool)
	case resetPasswordTool:
		root = p.resetPasswordToolCommand()
	}
	root.SilenceErrors, root.SilenceUsage = true, true
	root.PersistentPreRun = func(*cobra.Command, []string) { p.parsed = true }
	words := []string{}
	for _, word := range args[1:] {
		words = append(words, localfile.Text(word)) // Kubernetes can put a secret's value, with its line break, into an argument
	}
	root.SetArgs(words)
	root.SetIn(stdin)
	help := &checkedWriter{w: stdout} // cobra ignores errors when it prints help
	root.SetOut(help)
	root.SetErr(stderr)
	checkBuiltInArgs(root, words)
	cmd, err := root.ExecuteContextC(context.Background())
	if asked, _ := cmd.Flags().GetBool("help"); asked && err == nil && cmd.Flags().NArg() > 0 {
		p.notef("jeton: this is only the help, and nothing was done; put -- before a name that begins with a dash")
	}
	if err == nil && help.err != nil {
		p.parsed, err = true, help.err
	}
	code := p.report(cmd, err)
	if output, ok := p.stderr.(*logOutput); ok {
		output.close()
	}
	return code
}

// checkBuiltInArgs makes cobra's own commands fail for an unknown shell or topic. By default
// they print their help and succeed.
func checkBuiltInArgs(root *cobra.Command, words []string) {
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd(words...)
	for _, cmd := range root.Commands() {
		switch cmd.Name() {
		case "completion": // cobra checks the arguments only of a command that can run
			cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
		case "help":
			cmd.Args = func(_ *cobra.Command, args []string) error {
				if _, _, err := root.Find(args); err != nil {
					return usageErrorf("there is no help for %q", unknownCommand(root, args[0]))
				}
				return nil
			}
		}
	}
}

func (p *program) rootCommand() *cobra.Command {
	return p.group(&cobra.Command{
		Use:   "jeton",
		Short: "A clustered store for service account and OAuth 2.0 tokens, with Elasticsearch's security API",
		Long: `Jeton issues, lists, authenticates and revokes machine credentials: service
account tokens and OAuth 2.0 tokens, with the users and roles behind them.

To try it, run 'jeton dev': it starts a whole cluster on this machine.

The exit code is 0 for success, 1 for a failure and 64 for a wrong command line.
apply --check exits with 2 if it finds a difference.
service-tokens and users have the exit codes of the Elasticsearch tools that
they copy.`,
	},
		p.devCommand(),
		p.startCommand(),
		p.statusCommand(),
		p.nodeCommand(),
		p.caCommand(),
		p.settingsCommand(),
		p.accountCommand(),
		p.tokenCommand(),
		p.issuerCommand(),
		p.trustCommand(),
		p.loginCommand(),
		p.roleCommand(),
		p.userCommand(),
		p.applyCommand(),
		p.exportCommand(),
		p.auditCommand(),
		p.gatewayCommand(),
		p.backupCommand(),
		p.joinSecretCommand(),
		p.readyCommand(),
		p.healthCommand(),
		p.resetPasswordCommand(),
		p.serviceTokensCommand("service-tokens"),
		p.usersCommand("users"),
		p.versionCommand(),
		p.manCommand(),
	)
}

// group makes a command that only holds other commands.
func (p *program) group(cmd *cobra.Command, commands ...*cobra.Command) *cobra.Command {
	cmd.AddCommand(commands...)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			var names []string
			for _, c := range cmd.Commands() {
				names = append(names, c.Name())
			}
			return usageErrorf("unknown command %q for %q, which has: %s", args[0], cmd.CommandPath(), strings.Join(names, ", "))
		}
		fmt.Fprint(p.stderr, cmd.UsageString(), "\n")
		return usageErrorf("a command is missing")
	}
	return cmd
}

func (p *program) versionCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cobra.NoArgs,
	}
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = func(*cobra.Command, []string) error {
		v := struct {
			Version  string `json:"version"`
			Level    int    `json:"level"` // the highest feature level
			Go       string `json:"go"`
			Platform string `json:"platform"`
		}{jetonVersion(), node.FeatureLevel, runtime.Version(), runtime.GOOS + "/" + runtime.GOARCH}
		return p.print(output, v, text(fmt.Sprintf("jeton %s (feature level %d, %s, %s)\n", v.Version, v.Level, v.Go, v.Platform)))
	}
	return cmd
}

// jetonVersion is the version set at build time, else the module's as the Go tool stamped
// it, else "dev".
func jetonVersion() string {
	if version != "" {
		return version
	}
	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Version != "" && info.Main.Version != "(devel)" {
		return info.Main.Version
	}
	return "dev"
}

// manCommand is hidden: the scripts that make packages run it.
func (p *program) manCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "man DIRECTORY",
		Short:  "Write the manual pages into a directory",
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := os.MkdirAll(args[0], 0o755); err != nil {
				return err
			}
			cmd.Root().DisableAutoGenTag = true
			return doc.GenManTree(cmd.Root(), &doc.GenManHeader{Source: "jeton " + jetonVersion(), Manual: "Jeton"}, args[0])
		},
	}
}

// getenv returns the variable's text, "" when it is not set.
func (p *program) getenv(name string) string {
	value := ""
	for _, e := range p.environ {
		if text, ok := strings.CutPrefix(e, name+"="); ok {
			value = localfile.Text(text)
		}
	}
	return value
}

// usageError is a wrong command line.
type usageError struct{ reason string }

func (e *usageError) Error() string { return e.reason }

func usageErrorf(format string, a ...any) error {
	return &usageError{fmt.Sprintf(format, a...)}
}

// report prints why a command failed, and returns the exit code.
func (p *program) report(cmd *cobra.Command, err error) int {
	var usage *usageError
	var tool *toolError
	switch {
	case err == nil:
		return exitOK
	case errors.Is(err, errDrift): // the plan has been printed
		return exitDrift
	case errors.As(err, &tool):
		tool.message = p.errorText(cmd, tool.message)
		return tool.report(p.stderr)
	case errors.As(err, &usage) || !p.parsed:
		fmt.Fprintf(p.stderr, "jeton: %s\nusage: %s\nRun '%s --help' for more.\n", p.errorText(cmd, parseError(cmd, err)), cmd.UseLine(), cmd.CommandPath())
		return exitUsage
	default:
		fmt.Fprintf(p.stderr, "jeton: %s\n", p.errorText(cmd, err.Error()))
		return exitFailed
	}
}

// untilSignal returns a context that ends when a signal asks the command to end. It is for
// commands that must clean up before they exit. After stop, a signal ends the process at
// once.
func untilSignal(ctx context.Context) (_ context.Context, stop func()) {
	signal.Ignore(syscall.SIGPIPE) // sent when the reader of the output has gone
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // nohup ignores it
		signals = append(signals, syscall.SIGHUP)
	}
	return signal.NotifyContext(ctx, signals...)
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
