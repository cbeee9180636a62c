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
	cmd := g.onRecord("rotate-roots", "Replace the root certificate of one service or of all, after a theft", func(ctx context.Context, c *cli.Client, name string) error {
		if name == "" {
			return g.rotateAllRoots(ctx, c, output)
		}
		return g.rotateRoot(ctx, c, output, name)
	})
	cmd.Use = "rotate-roots [SERVICE]"
	cmd.Long = `Replace the root certificate of one service, after the theft of a guard's token or key.
Without SERVICE, replace the roots of all services, after the theft of a node's data.
First revoke the stolen token or remove the stolen node, because the attacker could
otherwise get a new certificate.

Then restart the callers of the affected services. A caller that reaches the attacker keeps
trusting the previous root until its next login.

Other calls can fail until their guard and their caller have reached a node.
Clients with a file from 'jeton service cert' fail until you replace that file.`
	oneService := cmd.Args // it refuses "", so an unset variable in a script does not replace all roots
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		return oneService(cmd, args)
	}
	output = cli.OutputFlag(cmd.Flags())
	cmd.Flags().BoolVarP(&g.yes, "yes", "y", false, "do not ask at a terminal")
	return cmd
}

const restartCallers = "after a theft, also restart the affected callers, which trust the previous root until their next login"

func (g *group) rotateAllRoots(ctx context.Context, c *cli.Client, output *cli.Choice) error {
	if err := g.confirmRotation("Calls to services with automatic TLS may fail for a few seconds. Replace all roots?"); err != nil {
		return err
	}
	if err := c.API.RotateServiceRoots(ctx); err != nil {
		return c.Explained(err)
	}
	g.p.Notef("replace each file from 'jeton service cert'; %s", restartCallers)
	return g.p.ChangedTo(output, "service_roots", "rotated", "the roots of all services were replaced")
}

func (g *group) rotateRoot(ctx context.Context, c *cli.Client, output *cli.Choice, name string) error {
	if err := g.confirmRotation("Calls to " + cli.Visible(name) + " may fail for a few seconds, and clients with a saved root fail until they get the new root. Replace its root?"); err != nil {
		return err
	}
	if err := c.API.RotateServiceRoot(ctx, name); err != nil {
		return serviceError(c, name, err)
	}
	g.p.Notef("replace each file from 'jeton service cert %s'; %s", name, restartCallers)
	return g.p.ChangedTo(output, name, "rotated", "the root of "+name+" was replaced")
}

func (g *group) confirmRotation(question string) error {
	if g.yes {
		return nil
	}
	return g.p.ConfirmAtTerminal(question, "skip the question with --yes")
}
