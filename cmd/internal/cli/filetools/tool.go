// Package filetools has the copies of Elasticsearch's tools, which edit a node's files: service-tokens,
// users and reset-password.
package filetools

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"jeton/auth/files"
	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
	"jeton/internal/text/shell"
	"jeton/node/settings"
)

// packageConfigDir is the config directory of the deb and rpm packages.
const packageConfigDir = "/etc/jeton"

// findToolConfig lets a command that copies an Elasticsearch tool find its config directory as
// that tool does: in ES_PATH_CONF or, under the tool's own name, where the packages have it.
//
// `jeton users` and `jeton service-tokens` prefer an existing ./config, so that they do not
// start to edit the files of an Elasticsearch on the same machine. For the same reason,
// $ES_HOME/config comes last, with a warning unless it has Jeton's settings. It replaces
// only a ./config that has none of Jeton's files.
func findToolConfig(p *cli.Program, cmd *cobra.Command, c cli.ConfigFlags) (warnings []string, err error) {
	if p.IsConfigDirNamed(c) {
		return checkDir(p.ConfigDir(c))
	}
	byToolName := strings.HasPrefix(cmd.Root().Name(), "elasticsearch-")
	local := p.ConfigDir(c)
	hasLocal := cli.Exists(local) && (hasJetonFiles(local) || !cli.Exists(p.ESHomeConfigDir()))
	switch dir := p.Getenv("ES_PATH_CONF"); {
	case dir != "" && (byToolName || cmd.Name() == "reset-password" || !hasLocal):
		others := slices.DeleteFunc(slices.Clone(p.Environ), machine.SetsVariable("ES_PATH_CONF"))
		p.Environ = append(others, "JETON_PATH_CONF="+dir)
	case byToolName && !hasLocal && cli.Exists(packageConfigDir):
		p.Environ = append(slices.Clip(p.Environ), "JETON_PATH_CONF="+packageConfigDir)
	case !hasLocal && p.ESHomeConfigDir() != "":
		dir = p.ESHomeConfigDir()
		p.Environ = append(slices.Clip(p.Environ), "JETON_PATH_CONF="+dir)
		if cli.Exists(dir) && !cli.Exists(filepath.Join(dir, settings.FileName)) {
			return []string{"using " + dir + " from ES_HOME, which has no " + settings.FileName + "; if your node reads a different directory, name it with --config"}, nil
		}
	case hasLocal:
		return checkDir(local, dir, p.ESHomeConfigDir())
	}
	return checkDir(p.ConfigDir(c))
}

func hasJetonFiles(dir string) bool {
	return slices.ContainsFunc([]string{settings.FileName, "service_tokens", files.UsersFile, files.UsersRolesFile}, func(name string) bool {
		info, err := os.Stat(filepath.Join(dir, name))
		return err == nil && !info.IsDir()
	})
}

// checkDir refuses dir if it has no settings, and a subdirectory or an alternative looks like a node's config
// directory. Missing settings alone prove nothing, because a node can take them from its environment.
// If dir has credentials, checkDir only warns, because they must stay revocable.
func checkDir(dir string, alternatives ...string) (warnings []string, err error) {
	hasSettings := func(dir string) bool { return dir != "" && cli.Exists(filepath.Join(dir, settings.FileName)) }
	if hasSettings(dir) {
		return nil, nil
	}
	entries, _ := os.ReadDir(dir) // the command reports a directory that it cannot use
	for _, entry := range entries {
		alternatives = append(alternatives, filepath.Join(dir, entry.Name()))
	}
	likely := filepath.Join(dir, "config")
	if i := slices.IndexFunc(alternatives, hasSettings); i >= 0 {
		likely = alternatives[i]
	} else if cli.CheckConfigDir(likely) != nil {
		return nil, nil
	}
	doubt := fmt.Sprintf("%s has no %s, so your node may not read it; did you mean --config %s?", dir, settings.FileName, shell.Quote(likely))
	if hasJetonFiles(dir) {
		return []string{doubt}, nil
	}
	return nil, fmt.Errorf("%s If not, create an empty %s there", doubt, settings.FileName)
}

// localTool is a command that edits files in a config directory. Its texts and exit codes
// are those of the Elasticsearch tool that it copies. Its flags apply to all its commands.
type localTool struct {
	*cli.Program
	config  cli.ConfigFlags
	silent  bool
	verbose bool
}

// complete adds the tool's flags and commands.
func (t *localTool) complete(cmd *cobra.Command, commands ...*cobra.Command) *cobra.Command {
	cmd.Use, cmd.Args = cmd.Use+" COMMAND", cobra.ArbitraryArgs
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return toolUsageError(cmd, "Missing command")
		}
		return toolUsageError(cmd, fmt.Sprintf("Unknown command [%s]", cli.UnknownCommand(cmd, args[0])))
	}
	cmd.AddCommand(commands...)
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return toolUsageError(cmd, cli.ParseError(cmd, err)) })
	cmd.CompletionOptions.HiddenDefaultCmd = true
	flags := cmd.PersistentFlags()
	t.config.Register(flags)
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
	warnings, err := findToolConfig(t.Program, cmd, t.config)
	if err != nil {
		return "", s, &cli.ToolError{Code: noDir, Message: err.Error()}
	}
	t.warn(warnings)
	dir = t.ConfigDir(t.config)
	if err := cli.CheckConfigDir(dir); err != nil {
		return "", s, &cli.ToolError{Code: noDir, Message: fmt.Sprintf("The config directory cannot be used, name it with --config: %v", err)}
	}
	s, warnings, err = settings.Read(dir, t.config.Settings, t.Environ)
	if err != nil {
		return "", s, &cli.ToolError{Code: exitConfig, Message: err.Error()}
	}
	if err := localfile.ActAsOwner(dir); err != nil {
		return "", s, &cli.ToolError{Code: noDir, Message: err.Error()}
	}
	if t.verbose {
		t.warn(warnings)
	}
	return dir, s, nil
}

func (t *localTool) warn(warnings []string) {
	if !t.silent {
		t.Warn(warnings)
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

func toolUsageError(cmd *cobra.Command, message string) error {
	return &cli.ToolError{Code: cli.ExitUsage, Message: message, Help: cmd.Short + "\n\n" + cmd.UsageString()}
}
