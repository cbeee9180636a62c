package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
)

const beforeRemoval = AuditAdvice + `
The command first names the guards and proxies that would have no member's address
left. In a terminal, it then asks for confirmation. A script gets only the warning.`

const yesUsage = "do not ask before a removal that may leave guards or proxies without an address"

const afterRemoval = `The removed node deletes its keys and its copy of the cluster's state as soon as it
reaches another node. If it never does, or if you no longer control its machine, its
disk still has the join secret and the key of the cluster's CA. Then first replace
cluster.join_secret on every node, and after that the CA, with 'jeton ca rotate'. In
the other order, the machine could join again and get the new key.
`

func nodeRemoveCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "remove NAME",
		Short: "Remove a member from the cluster permanently",
		Long: `Remove a member from the cluster permanently, running or not. It can join again
only with an empty data directory and a new token.

` + beforeRemoval + "\n\n" + afterRemoval,
		Args: cobra.ExactArgs(1),
	}
	yes := cmd.Flags().BoolP("yes", "y", false, yesUsage)
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, args []string) error {
		if err := ConfirmRemoval(ctx, p, c, args[0], *yes); err != nil {
			return err
		}
		if err := c.API.RemoveNode(ctx, args[0]); err != nil {
			return c.Explained(err)
		}
		if err := p.ChangedTo(output, args[0], "removed", args[0]+" was removed from the cluster"); err != nil {
			return err
		}
		_, _ = fmt.Fprint(p.Stderr, afterRemoval) // the node is removed even if this advice is lost
		return nil
	})
	return cmd
}

func nodeLeaveCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "leave",
		Short: "Remove the node at --url from the cluster permanently, and stop it",
		Long: `Remove the node at --url from the cluster permanently, and stop it. The node deletes
its keys and its copy of the cluster's state, but not its config directory. If you no
longer control the machine afterwards, replace cluster.join_secret on the other nodes.

` + beforeRemoval,
		Args: cobra.NoArgs,
	}
	yes := cmd.Flags().BoolP("yes", "y", false, yesUsage)
	output := cli.OutputFlag(cmd.Flags())
	cmd.PreRun = func(*cobra.Command, []string) { f.IgnoreRemembered() }
	cmd.RunE = p.WithClient(f, func(ctx context.Context, c *cli.Client, _ []string) error {
		if len(c.Nodes) > 1 {
			return cli.UsageErrorf("give the address of one node, the one to remove, with --url")
		}
		if name, err := nodeName(ctx, c); err != nil {
			WarnUnchecked(p, c, err)
		} else if err := ConfirmRemoval(ctx, p, c, name, *yes); err != nil {
			return err
		}
		if err := c.API.Leave(ctx); err != nil {
			return c.Explained(err)
		}
		at := c.API.URL()
		return p.ChangedTo(output, at, "leaving", "the node at "+at+" is leaving the cluster and will stop")
	})
	return cmd
}

// nodeName returns the name of the client's node, whose address may differ from the address that it publishes.
func nodeName(ctx context.Context, c *cli.Client) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "/", http.NoBody)
	if err != nil {
		return "", err
	}
	resp, err := c.API.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	var info struct{ Name string }
	err = json.NewDecoder(resp.Body).Decode(&info)
	return info.Name, err
}
