package cli_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/program"
	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

// Scripts rely on these exit codes.

// Limits of the commands.
const (
	maxAnswer  = 16 << 20
	tableBlock = 10_000
)

func TestWrongUseIsExitCode64(t *testing.T) {
	tests := map[string]struct {
		args   []string
		stderr string
	}{
		"no command":            {nil, "jeton: a command is missing"},
		"unknown command":       {[]string{"stort"}, `jeton: unknown command "stort" for "jeton"`},
		"unknown sub-command":   {[]string{"node", "elect"}, `jeton: unknown command "elect" for "jeton node", which has: list, join-token, remove, `},
		"unknown shell":         {[]string{"completion", "bsah"}, `unknown command "bsah"`},
		"unknown help topic":    {[]string{"help", "stort"}, `there is no help for "stort"`},
		"no sub-command":        {[]string{"token"}, "jeton: a command is missing"},
		"unknown flag":          {[]string{"node", "list", "--foo"}, "jeton: unknown flag: --foo\nthis command's flags are: --cacert, --output, --password-file, --token, --token-file, --url, --user\nusage: jeton node list [flags]\nRun 'jeton node list --help' for more.\n"},
		"missing argument":      {[]string{"node", "remove"}, "jeton: the argument NAME is missing"},
		"extra argument":        {[]string{"start", "now"}, "jeton: "},
		"unknown output format": {[]string{"node", "list", "-o", "xml"}, "must be one of text, json"},
		"account without slash": {[]string{"token", "create", "fleet-server"}, "must have the form NAMESPACE/NAME"},
		"two ways to join":      {[]string{"start", "--join", "a", "--join-file", "b"}, "use only one of"},
		"bootstrap and join":    {[]string{"start", "--bootstrap", "--join-file", "b"}, "use only one of"},
		"two kinds of a role":   {[]string{"role", "create", "a", "--application", "a:b", "--file", "a.json"}, "give --application or --file, not both"},
		"a kept password":       {[]string{"user", "create", "ann", "--replace", "--new-password-file", "new"}, "change it with: jeton user password ann --new-password-file new"},
		"no nodes":              {[]string{"dev", "--nodes", "0"}, "--nodes must be from 1 to 99"},
		"a port as a setting":   {[]string{"dev", "-E", "http.port=1"}, "use --http-port"},
		"port out of range":     {[]string{"dev", "--http-port", "70000"}, "--http-port"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			commandtest.Jeton(t, nil, "", test.args...).Expect(t, exit.Usage, "", test.stderr)
		})
	}
}

// The others print nothing for scripts, or what a tool of Elasticsearch prints.
func TestEveryCommandThatPrintsDataHasAnOutputFormat(t *testing.T) {
	others := []string{"dev", "gateway", "guard", "proxy", "start", "ready", "join-secret", "backup save", "backup decrypt", "man", "reset-password", "service-tokens", "users"}
	var check func(*cobra.Command)
	check = func(cmd *cobra.Command) {
		name := strings.TrimPrefix(cmd.CommandPath(), "jeton ")
		if slices.Contains(others, name) {
			return
		}
		if !cmd.HasSubCommands() && cmd.Flag("output") == nil {
			t.Errorf("%s has no -o", name)
		}
		for _, c := range cmd.Commands() {
			check(c)
		}
	}
	check(program.Root(&cli.Program{}))
}

func TestHelpSucceeds(t *testing.T) {
	for _, args := range [][]string{{"help"}, {"--help"}, {"node", "list", "-h"}, {"help", "token", "create"}, {"service-tokens", "-h"}} {
		if o := commandtest.Jeton(t, nil, "", args...); o.Code != exit.OK || !strings.Contains(o.Stdout, "Usage:") || o.Stderr != "" {
			t.Errorf("%v: %+v", args, o)
		}
	}
}

func TestHelpShowsTheCommandsInGroups(t *testing.T) {
	help := commandtest.Jeton(t, nil, "", "--help").Stdout
	if firstScreen := strings.Join(strings.Split(help, "\n")[:24], "\n"); !strings.Contains(firstScreen, "\nGet started:\n  dev ") {
		t.Error(help)
	}
	for _, cmd := range program.Root(&cli.Program{}).Commands() {
		if cmd.GroupID == "" && !cmd.Hidden && cmd.Name() != "version" {
			t.Errorf("%s is in no group", cmd.Name())
		}
	}
}

func TestCompletionSupportsEveryShell(t *testing.T) {
	for _, shell := range []string{"bash", "zsh", "fish", "powershell"} {
		if o := commandtest.Jeton(t, nil, "", "completion", shell); o.Code != exit.OK || !strings.Contains(o.Stdout, "jeton") {
			t.Errorf("%s: exit code %d, %s", shell, o.Code, o.Stderr)
		}
	}
}

func TestVersionIsOneLine(t *testing.T) {
	o := commandtest.Jeton(t, nil, "", "version")
	if o.Code != exit.OK || !strings.HasPrefix(o.Stdout, "jeton dev (feature level ") || !strings.Contains(o.Stdout, ", "+runtime.Version()+", ") || strings.Count(o.Stdout, "\n") != 1 {
		t.Errorf("%+v", o)
	}
}

func TestTheManualHasAPageForEachVisibleCommand(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "man1")
	commandtest.Jeton(t, nil, "", "man", dir).Expect(t, exit.OK, "", "")
	names := []string{"jeton", "jeton-start", "jeton-node-list", "jeton-service-tokens-create", "jeton-users-useradd", "jeton-completion-bash"}
	for _, name := range names {
		if _, err := os.Stat(filepath.Join(dir, name+".1")); err != nil {
			t.Error(err)
		}
	}
	for _, hidden := range []string{"jeton-man", "jeton-help"} {
		if _, err := os.Stat(filepath.Join(dir, hidden+".1")); err == nil {
			t.Errorf("%s has a page", hidden)
		}
	}
}

func TestAManualPageHasTheHelpText(t *testing.T) {
	dir := t.TempDir()
	commandtest.Jeton(t, nil, "", "man", dir).Expect(t, exit.OK, "", "")
	page := testkit.ReadFile(t, filepath.Join(dir, "jeton-node-join-token.1"))
	for _, want := range []string{
		`jeton-node-join-token - Create a token`,
		".EX\n(umask 077; jeton node join-token > token)\n", // an example keeps its lines
		`\fB--password-file\fP`,
	} {
		if !strings.Contains(page, want) {
			t.Errorf("no %s in\n%s", want, page)
		}
	}
}

func TestHelpDoesNotShowTheManCommand(t *testing.T) {
	if o := commandtest.Jeton(t, nil, "", "--help"); strings.Contains(o.Stdout, "\n  man ") {
		t.Error(o.Stdout)
	}
	commandtest.Jeton(t, nil, "", "man").Expect(t, exit.Usage, "", "DIRECTORY is missing")
}

func TestManFailsWithoutADirectory(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	commandtest.Jeton(t, nil, "", "man", filepath.Join(file, "man1")).Expect(t, exit.Failed, "", "not a directory")
}

func TestGroffAcceptsTheManualPages(t *testing.T) {
	groff, err := exec.LookPath("groff")
	if err != nil {
		t.Skip("groff is not installed")
	}
	dir := t.TempDir()
	commandtest.Jeton(t, nil, "", "man", dir).Expect(t, exit.OK, "", "")
	pages, err := filepath.Glob(filepath.Join(dir, "*.1"))
	if err != nil || len(pages) == 0 {
		t.Fatal(pages, err)
	}
	args := append([]string{"-man", "-Tutf8", "-ww", "-z"}, pages...)
	if out, err := exec.Command(groff, args...).CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("%v\n%s", err, out)
	}
}
