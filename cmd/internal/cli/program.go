// Package cli is what all commands of jeton share: input and output, flags, exit codes, signals,
// the connection to a cluster, and the wording of its errors.
//
// Each package below it holds one group of commands. Package server runs nodes; the client
// commands reach a cluster only through its HTTP API.
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
)

// Exit codes of all commands but service-tokens and users, which have those of the
// Elasticsearch tools that they copy. --detailed-exit-codes adds those of Outcome.
const (
	exitOK     = 0
	exitFailed = 1
	ExitUsage  = 64
)

// Program is one run of jeton.
type Program struct {
	Stdin   io.Reader
	Stdout  io.Writer
	Stderr  io.Writer
	Environ []string // as os.Environ returns it
	Version string
	Machine machine.Machine
	// OwnsProcess allows settings for the whole process. Tests run many programs in one.
	OwnsProcess bool

	args     []string         // as they were given
	parsed   bool             // the command line was parsed without an error
	pending  *pendingServices // nil outside of Execute
	detailed bool             // --detailed-exit-codes was given
	progress *progress        // nil outside of Execute
	fatal    os.Signal        // of an ExitError
}

// Execute runs the command that args name, and returns the exit code. The end of ctx acts like SIGTERM.
func (p *Program) Execute(ctx context.Context, root *cobra.Command, args []string) int {
	root.SilenceErrors, root.SilenceUsage = true, true
	root.SetUsageTemplate(usageTemplate)
	root.PersistentPreRunE = func(cmd *cobra.Command, args []string) error {
		p.parsed = true
		return refuseEmpty(cmd, args)
	}
	p.args = args
	words := []string{}
	for _, word := range args {
		words = append(words, localfile.Text(word)) // Kubernetes can put a secret's value, with its line break, into an argument
	}
	root.SetArgs(words)
	root.SetIn(p.Stdin)
	help := &checkedWriter{w: p.Stdout} // cobra ignores errors when it prints help
	root.SetOut(help)
	root.SetErr(p.Stderr)
	checkBuiltInArgs(root, words)
	p.pending, p.progress = new(pendingServices), new(progress)
	cmd, err := root.ExecuteContextC(jetonclient.WithPending(ctx, p.pending.add))
	if cmd == root && !root.Flags().Parsed() {
		_ = root.ParseFlags(words) // cobra has refused the first word, and the advice needs the next one too
	}
	if asked, _ := cmd.Flags().GetBool("help"); asked && err == nil && takesAnotherName(cmd) {
		p.Notef("jeton: this is only the help, and nothing was done; put -- before a name that begins with a dash")
	}
	if err == nil && help.err != nil {
		p.parsed, err = true, help.err
	}
	code := p.report(cmd, err)
	p.pending.warn(p)
	p.CloseLog()
	return code
}

// takesAnotherName reports whether the help flag may have been meant as a name, as in 'jeton token revoke apps/ci -h'.
func takesAnotherName(cmd *cobra.Command) bool {
	args := cmd.Flags().Args()
	return len(args) > 0 && strings.HasSuffix(strings.TrimSuffix(cmd.Use, "]"), "NAME") && cmd.ValidateArgs(append(slices.Clip(args), "-h")) == nil
}

// Exit ends the process, with the code of Execute or by the signal of an ExitError.
func (p *Program) Exit(code int) {
	// Process 1 cannot die by its own signal, and Windows cannot send one.
	if self, err := os.FindProcess(os.Getpid()); err == nil && p.fatal != nil && self.Pid != 1 {
		if signal.Reset(p.fatal); self.Signal(p.fatal) == nil {
			time.Sleep(time.Second) // a different thread may receive it
		}
	}
	os.Exit(code)
}

// LastArgs returns the last n arguments unchanged, for another program. Commands get theirs without final line
// breaks.
func (p *Program) LastArgs(n int) []string { return p.args[len(p.args)-n:] }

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
			cmd.Args = func(help *cobra.Command, args []string) error {
				if _, _, err := root.Find(args); err != nil {
					return UsageErrorf("there is no help for %q; 'jeton help' lists the commands, and 'jeton docs' the pages of the manual", UnknownCommand(help, args[0]))
				}
				return nil
			}
		}
	}
}

// Group makes a command that only holds other commands.
func (p *Program) Group(cmd *cobra.Command, commands ...*cobra.Command) *cobra.Command {
	cmd.AddCommand(commands...)
	cmd.Use += " COMMAND"
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return UsageErrorf("unknown command") // ParseError says more
		}
		fmt.Fprint(p.Stderr, cmd.UsageString(), "\n")
		return UsageErrorf("a command is missing")
	}
	return cmd
}

// Getenv returns the variable's text, "" when it is not set.
func (p *Program) Getenv(name string) string {
	value := ""
	for _, e := range p.Environ {
		if text, ok := machine.CutVariable(e, name); ok {
			value = localfile.Text(text)
		}
	}
	return value
}

// usageError is a wrong command line.
type usageError struct{ reason string }

func (e *usageError) Error() string { return e.reason }

func UsageErrorf(format string, a ...any) error {
	return &usageError{fmt.Sprintf(format, a...)}
}

// ExitError ends a command with the exit code of a program that it has run.
type ExitError struct {
	Code    int
	Message string    // empty if that program has spoken for itself
	Signal  os.Signal // if not nil, the process should die by it instead
}

func (e *ExitError) Error() string { return e.Message }

// report prints why a command failed, and returns the exit code.
func (p *Program) report(cmd *cobra.Command, err error) int {
	var usage *usageError
	var tool *ToolError
	var exit *ExitError
	switch {
	case err == nil:
		return p.exitCode(nil)
	case errors.Is(err, ErrDrift): // the plan has been printed
		return exitDrift
	case errors.As(err, &exit):
		if exit.Message != "" {
			fmt.Fprintf(p.Stderr, "jeton: %s\n", p.errorText(cmd, exit.Message))
		}
		p.fatal = exit.Signal
		return exit.Code
	case errors.As(err, &tool):
		tool.Message = p.errorText(cmd, tool.Message)
		return tool.report(p.Stderr)
	case errors.As(err, &usage) || !p.parsed:
		fmt.Fprintf(p.Stderr, "jeton: %s\nusage: %s\nRun '%s --help' for more.\n", p.errorText(cmd, p.usageText(cmd, err)), cmd.UseLine(), cmd.CommandPath())
		return ExitUsage
	default:
		fmt.Fprintf(p.Stderr, "jeton: %s\n", p.errorText(cmd, failureText(err)))
		return p.exitCode(err)
	}
}

// UntilSignal returns a context that ends when a signal asks the command to end. It is for
// commands that must clean up before they exit. After stop, a signal ends the process at
// once, unless it is a duplicate of the first.
func UntilSignal(ctx context.Context) (_ context.Context, stop func()) {
	signal.Ignore(syscall.SIGPIPE) // sent when the reader of the output has gone
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // nohup ignores it
		signals = append(signals, syscall.SIGHUP)
	}
	return IgnoreDuplicateSignals(signal.NotifyContext(ctx, signals...))
}

// exitDrift is the exit code of apply --check if the cluster differs from the files.
const exitDrift = 2

var ErrDrift = errors.New("the cluster differs from the files")

// Pause waits for d. It returns false if ctx ends first.
func Pause(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
