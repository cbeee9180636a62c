// Package program puts the commands together. It is not package main, so that tests in other
// packages can be the program without building it.
package program

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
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
	"jeton/cmd/internal/cli/gateway"
	"jeton/cmd/internal/cli/guard"
	"jeton/cmd/internal/cli/identity"
	"jeton/cmd/internal/cli/manual"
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
	p := &cli.Program{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Environ: os.Environ(), Version: version, OwnsProcess: true}
	p.Exit(Run(context.Background(), p, os.Args))
}

// Run runs the command line and returns the exit code. args[0] is the name that the program
// was called by. The end of ctx acts like SIGTERM.
func Run(ctx context.Context, p *cli.Program, args []string) int {
	var root *cobra.Command
	switch strings.TrimSuffix(filepath.Base(args[0]), ".exe") {
	case filetools.ServiceTokensTool:
		root = filetools.ServiceTokensCommand(p, filetools.ServiceTokensTool)
	case filetools.UsersTool:
		root = filetools.UsersCommand(p, filetools.UsersTool)
	case filetools.ResetPasswordTool:
		root = filetools.ResetPasswordToolCommand(p)
	default:
		args = helpAsDocs(args)
		root = rootFor(p, args[1:])
	}
	return p.Execute(ctx, root, args[1:])
}

// helpAsDocs turns 'jeton help runbooks' into 'jeton docs runbooks'. A command's name still means its help.
func helpAsDocs(args []string) []string {
	if len(args) == 3 && args[1] == "help" && builders()[args[2]] == nil && manual.IsTopic(args[2]) {
		return []string{args[0], "docs", args[2]}
	}
	return args
}

// rootFor builds only the command that args begin with, because building all commands takes longer than
// running most of them. Help, completion and the advice for an unknown command get the whole tree.
func rootFor(p *cli.Program, args []string) *cobra.Command {
	build := builders()
	if len(args) == 0 || build[args[0]] == nil {
		return Root(p)
	}
	root := emptyRoot(p)
	root.AddCommand(build[args[0]](p))
	return root
}

// Root is the command jeton, with all commands below it.
func Root(p *cli.Program) *cobra.Command {
	root, build := emptyRoot(p), builders()
	for _, section := range sections {
		root.AddGroup(&cobra.Group{ID: section.title, Title: section.title + ":"})
		for name := range strings.FieldsSeq(section.commands) {
			cmd := build[name](p)
			cmd.GroupID = section.title
			root.AddCommand(cmd)
			delete(build, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(build)) { // help lists these as additional commands
		root.AddCommand(build[name](p))
	}
	root.AddCommand(manCommand(p))
	return root
}

func emptyRoot(p *cli.Program) *cobra.Command {
	root := p.Group(&cobra.Command{
		Use:   "jeton",
		Short: "A replicated token store for machine credentials",
		Long: `Jeton is a replicated token store for machine credentials, with Elasticsearch's security API.
It also controls which program may call which service.

To try it, run 'jeton dev'. It starts a whole cluster on this machine, and prints an export line.
Paste that into a second terminal. Then create a token, see it at every node, and revoke it:

    jeton token create elastic/fleet-server/token1
    jeton token inspect elastic/fleet-server --all-nodes
    jeton token revoke elastic/fleet-server/token1

A revoked token stops working everywhere before the command returns, unless the command warns you
about an outage. To protect a service, see 'jeton service --help' and 'jeton guard --help'.

To use your company's cluster, run 'jeton login --url URL' with the address of a node.

'jeton docs' prints the manual, including the pages that messages cite, such as docs/operate/disk.md.`,
		Version: p.Version,
	})
	root.Flags().Bool("version", false, "print the version") // cobra's own would also take -v, which elsewhere means verbose
	root.SetVersionTemplate(versionLine(p))
	p.OfferDetailedExitCodes(root)
	return root
}

// builders returns the constructor of each top-level command, by the command's name.
func builders() map[string]func(*cli.Program) *cobra.Command {
	all := map[string]func(*cli.Program) *cobra.Command{
		"role": access.RoleCommand, "user": access.UserCommand, "whoami": access.WhoAmICommand,
		"apply": apply.ApplyCommand, "export": apply.ExportCommand, "audit": audit.AuditCommand, "backup": backup.BackupCommand,
		"ca": cluster.CACommand, "node": cluster.NodeCommand, "settings": cluster.SettingsCommand, "budget": record.BudgetCommand,
		"fleet": cluster.FleetCommand, "gateway": gateway.GatewayCommand, "guard": guard.Command, "enroll": identity.Command, "proxy": proxy.Command,
		"dev": server.DevCommand, "init": server.InitCommand, "join-secret": server.JoinSecretCommand, "start": server.StartCommand,
		"health": status.HealthCommand, "ready": status.ReadyCommand, "status": status.StatusCommand,
		"login": tokens.LoginCommand, "logout": signin.LogoutCommand, "token": tokens.TokenCommand, "version": versionCommand,
		"docs":           manual.Command,
		"reset-password": filetools.ResetPasswordCommand,
		"service-tokens": func(p *cli.Program) *cobra.Command { return filetools.ServiceTokensCommand(p, "service-tokens") },
		"users":          func(p *cli.Program) *cobra.Command { return filetools.UsersCommand(p, "users") },
	}
	maps.Copy(all, record.Builders())
	return all
}

// sections is the order of the help, which begins with what a new user needs.
var sections = []struct{ title, commands string }{
	{"Get started", "dev login whoami logout docs"},
	{"Give programs an identity", "account token enroll trust issuer"},
	{"Protect and call services", "service guard gateway proxy apply export"},
	{"Give people access", "user role role-mapping budget"},
	{"Watch a cluster", "status fleet audit health ready"},
	{"Run a cluster", "init start node backup ca settings join-secret"},
	{"Edit a node's files", "reset-password service-tokens users"},
}

var platform = runtime.GOOS + "/" + runtime.GOARCH

func versionLine(p *cli.Program) string {
	return fmt.Sprintf("jeton %s (feature level %d, %s, %s)\n", p.Version, node.FeatureLevel, runtime.Version(), platform)
}

func versionCommand(p *cli.Program) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cobra.NoArgs,
	}
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = func(*cobra.Command, []string) error {
		v := struct {
			Version  string `json:"version"`
			Level    int    `json:"level"` // the highest feature level
			Go       string `json:"go"`
			Platform string `json:"platform"`
		}{p.Version, node.FeatureLevel, runtime.Version(), platform}
		return p.Print(output, v, cli.Text(versionLine(p)))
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
