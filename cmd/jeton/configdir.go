package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"jeton/internal/localfile"
	"jeton/internal/safetext"
	"jeton/node/settings"
)

// configFlags say where a node's settings are.
type configFlags struct {
	dir      string
	settings []string // name=value
}

func (c *configFlags) register(flags *pflag.FlagSet) {
	flags.StringVar(&c.dir, "config", "", "config `directory` (JETON_PATH_CONF; default config)")
	flags.StringArrayVarP(&c.settings, "setting", "E", nil, "a setting, as `name=value`; may be repeated")
}

// configDir is the config directory that the flags and the environment name.
func (p *program) configDir(c configFlags) string {
	return cmp.Or(c.dir, p.getenv("JETON_PATH_CONF"), "config")
}

// isConfigDirNamed reports whether the user has chosen the config directory.
func (p *program) isConfigDirNamed(c configFlags) bool {
	return c.dir != "" || p.getenv("JETON_PATH_CONF") != ""
}

// packageConfigDir is the config directory of the deb and rpm packages.
const packageConfigDir = "/etc/jeton"

// findToolConfig lets a command that copies an Elasticsearch tool find its config directory as
// that tool does: in ES_PATH_CONF or, under the tool's own name, where the packages have it.
//
// `jeton users` and `jeton service-tokens` prefer an existing ./config, so that they do not
// start to edit the files of an Elasticsearch on the same machine.
func (p *program) findToolConfig(cmd *cobra.Command, c configFlags) {
	if p.isConfigDirNamed(c) {
		return
	}
	byToolName := strings.HasPrefix(cmd.Root().Name(), "elasticsearch-")
	hasLocal := exists(p.configDir(c))
	switch dir := p.getenv("ES_PATH_CONF"); {
	case dir != "" && (byToolName || cmd.Name() == "reset-password" || !hasLocal):
		others := slices.DeleteFunc(slices.Clone(p.environ), func(e string) bool { return strings.HasPrefix(e, "ES_PATH_CONF=") })
		p.environ = append(others, "JETON_PATH_CONF="+dir)
	case byToolName && !hasLocal && exists(packageConfigDir):
		p.environ = append(slices.Clip(p.environ), "JETON_PATH_CONF="+packageConfigDir)
	}
}

// settingsDir is configDir for commands that also run without a config directory. One that
// was named must exist: with a mistyped name, every setting would have its default.
func (p *program) settingsDir(c configFlags) (string, error) {
	dir := p.configDir(c)
	err := checkConfigDir(dir)
	if !p.isConfigDirNamed(c) && errors.Is(err, fs.ErrNotExist) {
		return dir, nil
	}
	if err != nil {
		return "", fmt.Errorf("the config directory cannot be used: %w; correct --config or JETON_PATH_CONF, or create the directory", err)
	}
	return dir, nil
}

// checkConfigDir returns nil if dir is a directory.
func checkConfigDir(dir string) error {
	info, err := os.Stat(dir)
	if err == nil && !info.IsDir() {
		return &fs.PathError{Op: "open", Path: dir, Err: errors.New("is not a directory")}
	}
	return err
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// localTool is a command that edits files in a config directory. Its texts and exit codes
// are those of the Elasticsearch tool that it copies. Its flags apply to all its commands.
type localTool struct {
	*program
	config  configFlags
	silent  bool
	verbose bool
}

// complete adds the tool's flags and commands.
func (t *localTool) complete(cmd *cobra.Command, commands ...*cobra.Command) *cobra.Command {
	cmd.Args = cobra.ArbitraryArgs
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return toolUsageError(cmd, "Missing command")
		}
		return toolUsageError(cmd, fmt.Sprintf("Unknown command [%s]", unknownCommand(cmd, args[0])))
	}
	cmd.AddCommand(commands...)
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return toolUsageError(cmd, parseError(cmd, err)) })
	cmd.CompletionOptions.HiddenDefaultCmd = true
	flags := cmd.PersistentFlags()
	t.config.register(flags)
	flags.BoolVarP(&t.silent, "silent", "s", false, "show minimal output: no warnings")
	flags.BoolVarP(&t.verbose, "verbose", "v", false, "show verbose output")
	return cmd
}

// prepare finds the config directory and reads its settings. noDir is the exit code when
// there is no such directory.
func (t *localTool) prepare(cmd *cobra.Command, noDir int) (dir string, s settings.Settings, err error) {
	if t.silent && t.verbose {
		return "", s, toolUsageError(cmd, "Options -s and -v exclude each other")
	}
	t.findToolConfig(cmd, t.config)
	dir = t.configDir(t.config)
	if err := checkConfigDir(dir); err != nil {
		return "", s, &toolError{code: noDir, message: fmt.Sprintf("The config directory cannot be used, name it with --config: %v", err)}
	}
	s, warnings, err := settings.Read(dir, t.config.settings, t.environ)
	if err != nil {
		return "", s, &toolError{code: exitConfig, message: err.Error()}
	}
	if err := localfile.ActAsOwner(dir); err != nil {
		return "", s, &toolError{code: noDir, message: err.Error()}
	}
	if t.verbose {
		t.warn(warnings)
	}
	return dir, s, nil
}

func (t *localTool) warn(warnings []string) {
	if !t.silent {
		t.program.warn(warnings)
	}
}

func (p *program) warn(warnings []string) {
	for _, w := range warnings {
		fmt.Fprintf(p.stderr, "WARNING: %s\n", safetext.Line(w))
	}
}

// Exit codes of the Elasticsearch tools.
const (
	exitData   = 65
	exitNoUser = 67
	exitCode   = 70
	exitIO     = 74
	exitConfig = 78
)

// toolError is a failure of a localTool.
type toolError struct {
	code    int
	message string
	help    string // only for a wrong command line
}

func (e *toolError) Error() string { return e.message }

func toolUsageError(cmd *cobra.Command, message string) error {
	return &toolError{exitUsage, message, cmd.Short + "\n\n" + cmd.UsageString()}
}

// report prints the error as the Elasticsearch tools do.
func (e *toolError) report(stderr io.Writer) int {
	fmt.Fprintf(stderr, "%s\nERROR: %s, with exit code %d\n", e.help, e.message, e.code)
	return e.code
}
