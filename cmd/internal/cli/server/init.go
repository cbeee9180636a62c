package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
	"jeton/node"
)

// InitCommand bootstraps apart from the start, so that no service file needs --bootstrap.
func InitCommand(p *cli.Program) *cobra.Command {
	o := startOptions{bootstrap: true}
	cmd := &cobra.Command{
		Use:   "init",
		Short: "Create a new cluster in this node's empty data directory",
		Long: `Create a new cluster in this node's empty data directory, and exit. Run it once, on
the first node, with that node's settings. Then run 'jeton start', and let the other
nodes join with a token from 'jeton node join-token'.

Never run it for a node that has lost its data: that would create a second cluster.

The first password of the user elastic is in ELASTIC_PASSWORD, or in the file that
ELASTIC_PASSWORD_FILE names. Without either, it is random.`,
		Args: cobra.NoArgs,
	}
	output := cli.OutputFlag(cmd.Flags())
	o.config.Register(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		options, err := nodeOptions(p, o)
		if err != nil {
			return err
		}
		made, err := initCluster(cmd.Context(), options)
		if err != nil {
			return err
		}
		return p.Print(output, made, cli.Text(fmt.Sprintf("%s is the first node of the cluster %s. Start its service, or run 'jeton start' with the same settings.\n", made.Node, made.Cluster)))
	}
	return cmd
}

// initialized is the output of init -o json.
type initialized struct {
	Node    string `json:"node_name"`
	Cluster string `json:"cluster"` // its name and UUID, as in the log
}

func initCluster(ctx context.Context, o node.Options) (made initialized, err error) {
	data := o.Settings.PathData
	if err := localfile.ActAsOwner(data); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return made, err
	}
	if err := node.CheckBootstrap(data); err != nil {
		return made, err
	}
	n, err := node.Start(ctx, o)
	if err != nil {
		return made, err
	}
	made = initialized{Node: n.Name(), Cluster: n.Cluster()}
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	if err := n.Stop(ctx); err != nil {
		return made, fmt.Errorf("the cluster %s was created, but the node did not stop cleanly: %w", made.Cluster, err)
	}
	return made, nil
}
