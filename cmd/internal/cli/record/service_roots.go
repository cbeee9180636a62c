package record

import (
	"context"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/identity"
)

func serviceCertCommand(g *group) *cobra.Command {
	var output *cli.Choice
	printRoot := func(ctx context.Context, c *cli.Client, name string) error {
		root, err := c.API.ServiceRoot(ctx, name)
		if err != nil {
			return serviceError(c, name, err)
		}
		return g.p.Print(output, map[string]string{"root": root}, cli.Text(root))
	}
	cmd := g.onRecord("cert", "Print the root certificate that verifies a service's guards", printRoot)
	cmd.Long = `Print the root certificate that verifies those guards of a service that have --tls auto.
It is for clients such as curl. 'jeton proxy' gets the root by itself.

    jeton service cert shop/orders > orders.crt
    curl --cacert orders.crt https://orders.example:8443/healthz

You must be allowed to read the service, or be an account that guards or may call it.
The root changes with 'jeton service rotate-roots', with a restore into a new cluster,
and if the service is deleted and created again.`
	output = cli.OutputFlag(cmd.Flags())
	var enrolled identity.Flag
	enrolled.Register(cmd.Flags())
	withOtherCredentials := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed("identity") {
			return withOtherCredentials(cmd, args)
		}
		c, err := enrolled.Client(g.p, cmd.Flags(), &g.flags)
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(cmd.Context(), cli.ClientTimeout)
		defer cancel()
		return printRoot(ctx, c, args[0])
	}
	return cmd
}

func serviceRotateRootsCommand(g *group) *cobra.Command {
	var output *cli.Choice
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
			g.p.Notef("replace each file from 'jeton service cert'; after a theft, also restart the affected callers, which trust the previous root until their next login")
			return g.p.ChangedTo(output, "service_roots", "rotated", "the roots of all services were replaced")
		}),
	}
	output = cli.OutputFlag(cmd.Flags())
	cmd.Flags().BoolVarP(&g.yes, "yes", "y", false, "do not ask at a terminal")
	return cmd
}
