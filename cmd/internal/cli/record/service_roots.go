package record

import (
	"context"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/identity"
)

func serviceCertCommand(g *group) *cobra.Command {
	cmd := g.onRecord("cert", "Print the root certificate that verifies a service's guards", func(ctx context.Context, c *cli.Client, name string) error {
		root, err := c.API.ServiceRoot(ctx, name)
		if err != nil {
			return serviceError(c, name, err)
		}
		return cli.Text(root)(g.p.Stdout)
	})
	cmd.Long = `Print the root certificate that verifies those guards of a service that have --tls auto.
It is for clients such as curl. 'jeton proxy' gets the root by itself.

    jeton service cert shop/orders > orders.crt
    curl --cacert orders.crt https://orders.example:8443/healthz

You must be allowed to read the service, or be an account that guards or may call it.
The root changes with 'jeton service rotate-roots', with a restore into a new cluster,
and if the service is deleted and created again.`
	var enrolled identity.Flag
	enrolled.Register(cmd.Flags())
	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error { return enrolled.Apply(cmd.Flags(), &g.flags) }
	return cmd
}

func serviceRotateRootsCommand(g *group) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rotate-roots",
		Short: "Replace the root certificates of all services, after a theft",
		Long: `Replace the root certificates of all services. Do this after the theft of a guard's token,
a guard's key or a node's data. First revoke the stolen token or remove the stolen node,
because the attacker could otherwise get a new certificate.

Then restart the callers of the affected services. A caller that reaches the attacker keeps
trusting the previous root until its next login.

Other calls can fail until their guard and their caller have reached a node.
Clients with a file from 'jeton service cert' fail until you replace that file.`,
		Args: cobra.NoArgs,
		RunE: g.p.WithClient(&g.flags, func(ctx context.Context, c *cli.Client, _ []string) error {
			if !g.yes && cli.IsTerminalIn(g.p.Stdin) && cli.IsTerminal(g.p.Stderr) {
				const question = "Calls to services with automatic TLS may fail for a few seconds. Replace all roots?"
				if err := g.p.Confirm(question, "skip the question with --yes"); err != nil {
					return err
				}
			}
			if err := c.API.RotateServiceRoots(ctx); err != nil {
				return c.Explained(err)
			}
			g.p.Notef("replaced the roots of all services; now replace each file from 'jeton service cert'")
			g.p.Notef("callers trust the previous root until their next login, so after a theft, restart the callers of the affected services")
			return nil
		}),
	}
	cmd.Flags().BoolVarP(&g.yes, "yes", "y", false, "do not ask at a terminal")
	return cmd
}
