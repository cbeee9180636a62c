// Package program puts the commands together. It is not package main, so that tests in other
// packages can be the program without building it.
package program

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/access"
	"jeton/cmd/internal/cli/apply"
	"jeton/cmd/internal/cli/audit"
	"jeton/cmd/internal/cli/backup"
	"jeton/cmd/internal/cli/cluster"
	"jeton/cmd/internal/cli/filetools"
	"jeton/cmd/internal/cli/fleet"
	"jeton/cmd/internal/cli/gateway"
	"jeton/cmd/internal/cli/guard"
	"jeton/cmd/internal/cli/proxy"
	"jeton/cmd/internal/cli/record"
	"jeton/cmd/internal/cli/server"
	"jeton/cmd/internal/cli/signin"
	"jeton/cmd/internal/cli/status"
	"jeton/cmd/internal/cli/tokens"
	"jeton/node"
)

// Main runs the command line of this process, and exits.
func Main(version string) {
	p := &cli.Program{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Environ: os.Environ(), Version: version}
	p.Exit(Run(context.Background(), p, os.Args))
}

// Run runs the command line and returns the exit code. args[0] is the name that the program
// was called by. The end of ctx acts like SIGTERM.
func Run(ctx context.Context, p *cli.Program, args []string) int {
	root := Root(p)
	switch strings.TrimSuffix(filepath.Base(args[0]), ".exe") {
	case filetools.ServiceTokensTool:
		root = filetools.ServiceTokensCommand(p, filetools.ServiceTokensTool)
	case filetools.UsersTool:
		root = filetools.UsersCommand(p, filetools.UsersTool)
	case filetools.ResetPasswordTool:
		root = filetools.ResetPasswordToolCommand(p)
	}
	return p.Execute(ctx, root, args[1:])
}

// Root is the command jeton, with all commands below it.
func Root(p *cli.Program) *cobra.Command {
	root := p.Group(&cobra.Command{
		Use:   "jeton",
		Short: "Control which program may call which service, and revoke that at once",
		Long: `Jeton controls which program may call which service. Each program has an account,
and each service has rules. A guard or a gateway in front of the service enforces
them, and 'jeton proxy' adds the tokens for a caller. When you revoke a token,
it stops working on every machine before the command returns.

People sign in with 'jeton login', through your company's identity provider or as
local users. Role mappings turn their groups into roles.

To try it, run 'jeton dev': it starts a whole cluster on this machine.

The exit code is 0 for success, 1 for a failure and 64 for a wrong command line.
apply --check exits with 2 if it finds a difference.
service-tokens and users have the exit codes of the Elasticsearch tools that
they copy.`,
	}, versionCommand(p), manCommand(p))
	addGroup(root, "Run a cluster",
		server.DevCommand(p),
		server.InitCommand(p),
		server.StartCommand(p),
		server.JoinSecretCommand(p),
		cluster.NodeCommand(p),
		cluster.CACommand(p),
		cluster.SettingsCommand(p),
		backup.BackupCommand(p),
	)
	addGroup(root, "Watch a cluster",
		status.StatusCommand(p),
		fleet.Command(p),
		status.HealthCommand(p),
		status.ReadyCommand(p),
		audit.AuditCommand(p),
	)
	addGroup(root, "Manage credentials", append(record.Commands(p), tokens.TokenCommand(p), tokens.LoginCommand(p), signin.LogoutCommand(p), record.BudgetCommand(p))...)
	addGroup(root, "Manage access",
		access.RoleCommand(p),
		access.UserCommand(p),
		access.WhoAmICommand(p),
		apply.ApplyCommand(p),
		apply.ExportCommand(p),
	)
	addGroup(root, "Protect and call services",
		gateway.GatewayCommand(p),
		guard.Command(p),
		proxy.Command(p),
	)
	addGroup(root, "Edit a node's files",
		filetools.ResetPasswordCommand(p),
		filetools.ServiceTokensCommand(p, "service-tokens"),
		filetools.UsersCommand(p, "users"),
	)
	return root
}

// addGroup adds commands that the help shows under one title.
func addGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, cmd := range commands {
		cmd.GroupID = title
	}
	root.AddCommand(commands...)
}

func versionCommand(p *cli.Program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cobra.NoArgs,
	}
	output := cli.OutputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = func(*cobra.Command, []string) error {
		v := struct {
			Version  string `json:"version"`
			Level    int    `json:"level"` // the highest feature level
			Go       string `json:"go"`
			Platform string `json:"platform"`
		}{p.Version, node.FeatureLevel, runtime.Version(), runtime.GOOS + "/" + runtime.GOARCH}
		return p.Print(output, v, cli.Text(fmt.Sprintf("jeton %s (feature level %d, %s, %s)\n", v.Version, v.Level, v.Go, v.Platform)))
	}
	return cmd
}

// manCommand is hidden: the scripts that make packages run it.
func manCommand(p *cli.Program) *cobra.Command {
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
			return doc.GenManTree(cmd.Root(), &doc.GenManHeader{Source: "jeton " + p.Version, Manual: "Jeton"}, args[0])
		},
	}
}
