package signin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"jeton/cmd/internal/cli"
)

// LogoutCommand is `jeton logout`.
func LogoutCommand(p *cli.Program) *cobra.Command {
	var f cli.ClientFlags
	cmd := &cobra.Command{
		Use:   "logout",
		Short: "End the sign-in of 'jeton login'",
		Long: `Revoke the session that 'jeton login' has stored for this cluster, at all nodes, and
remove it from this machine, with the remembered address and CA. You stay signed in to
the console and to the provider.`,
		Args: cobra.NoArgs,
	}
	f.RegisterAddress(cmd.Flags())
	output := cli.OutputFlag(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		c, err := p.AnonymousClient(p.SignedInFlags(f))
		if err != nil {
			return err
		}
		result, err := logoutEverywhere(cmd.Context(), p, c)
		if err != nil {
			return err
		}
		text := map[string]string{
			"revoked":   "Signed out of %s.\n",
			"not_found": "You are not signed in to %s.\n",
			"removed":   "Your sign-in was removed, but not revoked, because a different cluster now has the address %s.\n",
		}[result]
		return p.Print(output, map[string]string{"result": result}, cli.Text(fmt.Sprintf(text, c.Base())))
	}
	return cmd
}

// logoutEverywhere also tries each address alone, because some may have been given to jeton login without the others.
func logoutEverywhere(ctx context.Context, p *cli.Program, c *cli.Client) (result string, err error) {
	result = "not_found"
	for _, at := range append([]*cli.Client{c}, c.ForEachAddress()...) {
		one, err := logout(ctx, p, at)
		if err != nil {
			return "", err
		}
		if one != "not_found" {
			result = one
		}
	}
	return result, nil
}

// logout keeps a session that it could not revoke, so that the person can try again.
func logout(ctx context.Context, p *cli.Program, c *cli.Client) (result string, err error) {
	switch err := p.UseSession(ctx, c); {
	case errors.Is(err, cli.ErrOtherCluster):
		return "removed", p.RemoveSession(c)
	case err != nil:
		return "", fmt.Errorf("you are still signed in: %w\nOnly if that cluster is gone, delete %s", err, strings.Join(p.SessionFiles(c), " and "))
	case c.Authorization == "":
		return "not_found", nil
	}
	switch err := c.Explained(c.API.Logout(ctx)); {
	case cli.IsStatus(err, http.StatusUnauthorized):
		return "not_found", p.RemoveSession(c)
	case err != nil:
		return "", fmt.Errorf("you may still be signed in, so run this command again: %w", err)
	}
	return "revoked", p.RemoveSession(c)
}
