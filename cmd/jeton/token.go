package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	jetonclient "jeton/client"
)

func (p *program) tokenCommand() *cobra.Command {
	var f clientFlags
	cmd := p.group(&cobra.Command{Use: "token", Short: "Create, list, rotate and revoke the tokens of service accounts"},
		p.tokenCreateCommand(&f),
		p.tokenListCommand(&f),
		p.tokenRotateCommand(&f),
		p.orByValue(&f, p.tokenRevokeCommand(&f)),
		p.orByValue(&f, p.tokenInspectCommand(&f)),
		p.tokenImportCommand(&f),
	)
	f.register(cmd.PersistentFlags())
	return cmd
}

// credentialPath is the API path of the credentials of NAMESPACE/SERVICE.
func credentialPath(account string) string { return accountURL(account) + "/credential" }

// tokenPath is the API path of a token. Without a name, a POST chooses one.
func tokenPath(account, name string) string {
	path := credentialPath(account) + "/token"
	if name != "" {
		path += "/" + segment(name)
	}
	return path
}

func (p *program) tokenCreateCommand(f *clientFlags) *cobra.Command {
	var expires apiTime
	cmd := &cobra.Command{
		Use:   "create NAMESPACE/SERVICE [NAME]",
		Short: "Create a token and print its bearer value",
		Long: `Create a token, with a random name if you give none. Only its bearer value is printed to
stdout, or written to --output-file. It is not shown again.

The token has all roles of its account. With --role it has only those that you name, and
only while the account has them; --role '' gives it none.`,
		Args: cobra.MatchAll(cobra.RangeArgs(1, 2), accountArg),
	}
	cmd.Flags().Var(&expires, "expires", "`time` until the token expires, such as 12h or 90d (default never, or the cluster's service_token.max_lifetime)")
	roles := roleFlag(cmd.Flags(), "token")
	output := tokenOutputFlags(cmd.Flags())
	cmd.RunE = p.withClient(f, output.reserving(func(ctx context.Context, c *client, args []string) (err error) {
		var o jetonclient.TokenOptions
		if o.Lifetime, err = lifetime(expires); err != nil {
			return err
		}
		if cmd.Flags().Changed("role") {
			if o.Roles, err = p.tokenRoles(ctx, c, args[0], *roles); err != nil {
				return err
			}
		}
		token, err := c.api.CreateToken(ctx, args[0], strings.Join(args[1:], ""), o)
		if err = c.explained(err); errors.Is(err, jetonclient.ErrExists) && len(args) == 2 {
			err = fmt.Errorf("token %s/%s already exists; give it a new value with: %s", args[0], args[1], c.command("jeton token rotate", "", args...))
		}
		if err != nil {
			return missingOr(ctx, err, c.account, args[0])
		}
		return p.printToken(c, output, "created", args[0], token)
	}))
	return cmd
}

// lifetime returns the value of --expires. To the client, 0 would mean never.
func lifetime(expires apiTime) (time.Duration, error) {
	if expires != "" && expires.duration() <= 0 {
		return 0, fmt.Errorf("--expires must be greater than zero, but was %s: give a time such as 90d, or leave the flag out", expires)
	}
	return expires.duration(), nil
}

// tokenRoles resolves --role, and warns about roles that the token will not have for now.
func (p *program) tokenRoles(ctx context.Context, c *client, account string, values []string) ([]string, error) {
	a, unread := c.account(ctx, account) // the caller may not be allowed to read it
	roles, err := p.roles(ctx, c, values, a.Roles)
	for _, role := range roles {
		if unread == nil && !strings.HasPrefix(account, "elastic/") && !slices.Contains(a.Roles, role) {
			p.notef("warning: %s does not have the role %s, so the token lacks it until the account gets it", account, role)
		}
	}
	return roles, err
}

func (p *program) tokenRotateCommand(f *clientFlags) *cobra.Command {
	var grace, expires apiTime
	var yes bool
	cmd := &cobra.Command{
		Use:   "rotate NAMESPACE/SERVICE NAME",
		Short: "Give a token a new value and print it; with --expires, also renew it",
		Long: `Give a token a new value. Only that is printed to stdout, or written to --output-file. It
is not shown again.

The old value works until the end of --grace: replace it everywhere before. If the output
is lost, rotate again. That revokes the oldest value at once; on a terminal, the command
asks first if that value is in use. The token keeps its roles. Without --expires it also
keeps the time at which it expires.`,
		Args: cobra.MatchAll(cobra.ExactArgs(2), accountArg),
	}
	cmd.Flags().Var(&grace, "grace", "`time` for which the old value still works, such as 1h; 0 revokes it at once (default 24h)")
	cmd.Flags().Var(&expires, "expires", "renew the token: `time` from now until the new value expires, such as 90d")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask before revoking an old value that is in use")
	output := tokenOutputFlags(cmd.Flags())
	cmd.RunE = p.withClient(f, output.reserving(func(ctx context.Context, c *client, args []string) (err error) {
		o := jetonclient.RotateOptions{Grace: grace.duration()}
		switch {
		case o.Grace < 0:
			return errors.New("--grace must not be negative: 0 revokes the old value at once")
		case o.Grace == 0 && grace != "":
			o.Grace = jetonclient.NoGrace
		}
		if o.Lifetime, err = lifetime(expires); err != nil {
			return err
		}
		if !yes {
			if err := p.confirmRotation(ctx, c, args[0], args[1]); err != nil {
				return err
			}
		}
		token, err := c.api.RotateToken(ctx, args[0], args[1], o)
		err = missingOr(ctx, c.explained(err), c.account, args[0])
		if isStatus(err, http.StatusNotFound) {
			err = fmt.Errorf("token %s/%s does not exist; create it with: %s", args[0], args[1], c.command("jeton token create", "", args...))
		}
		if err != nil {
			return err
		}
		if err := p.printToken(c, output, "rotated", args[0], token); err != nil {
			return err
		}
		if expires == "" && !token.Expires.IsZero() && time.Until(token.Expires) < expiresSoon {
			p.notef("warning: the new value expires %s; to renew the token, rotate it with --expires once its callers have this value, because that revokes the old one", minute(unixMilli(token.Expires)))
		}
		return nil
	}))
	return cmd
}

// minute formats Unix milliseconds.
func minute(millis int64) string { return time.UnixMilli(millis).Local().Format("2006-01-02 15:04") }

func (p *program) tokenRevokeCommand(f *clientFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "revoke NAMESPACE/SERVICE NAME",
		Short: "Revoke a token permanently, on all nodes",
		Long: `Revoke a token permanently, on all nodes: by its name, or with --value-file by its value.

If the value is the old one of a rotation, only that is revoked. So to keep a leaked token's
callers running, rotate it, give them the new value, and then revoke the leaked one.`,
		Args: cobra.MatchAll(cobra.ExactArgs(2), accountArg),
	}
	output := outputFlag(cmd.Flags(), "text", "json")
	cmd.RunE = p.withClient(f, func(ctx context.Context, c *client, args []string) error {
		name := args[0] + "/" + args[1]
		err := missingOr(ctx, c.explained(c.api.RevokeToken(ctx, args[0], args[1])), c.account, args[0])
		if isNotFound(err) {
			return fmt.Errorf("there is no token %s in the cluster (a file token is deleted on its node, with 'jeton service-tokens delete'); list the tokens with: %s", name, c.command("jeton token list", "", args[0]))
		}
		if err != nil {
			return err
		}
		return p.changed(output, name, "revoked")
	})
	return cmd
}

// isNotFound reports whether a node says that a record does not exist. Not every 404 does.
func isNotFound(err error) bool { return errors.Is(err, jetonclient.ErrNotFound) }
