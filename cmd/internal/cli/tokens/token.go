// Package tokens has the commands token and login.
package tokens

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
	"jeton/cmd/internal/cli"
	"jeton/ops/finding"
)

func TokenCommand(p *cli.Program) *cobra.Command {
	var f cli.ClientFlags
	cmd := p.Group(&cobra.Command{Use: "token", Short: "Create, list, rotate and revoke the tokens of service accounts"},
		cli.Named(tokenCreateCommand(p, &f)),
		tokenListCommand(p, &f),
		cli.Named(tokenShowCommand(p, &f)),
		cli.Named(tokenRotateCommand(p, &f)),
		tokenRenewCommand(p, &f),
		tokenRevokeCommand(p, &f),
		orByValue(p, &f, tokenInspectCommand(p, &f)),
		tokenImportCommand(p, &f),
	)
	f.Register(cmd.PersistentFlags())
	return cmd
}

func tokenCreateCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	var expires cli.APITime
	cmd := &cobra.Command{
		Use:   "create ACCOUNT[/NAME]",
		Short: "Create a token and print its secret",
		Long: `Create a token, with a random name if you give none. Only its secret is printed to stdout, or
written to --output-file. It is not shown again. A caller sends it as a bearer token.

    jeton token create shop/web/host1 --expires 90d

The token has all roles of its account. With --role it has only those that you name, and
only while the account has them; --role '' gives it none.

With --enroll, nobody sees the secret. The command prints a string for 'jeton enroll', with which
one machine makes the secret itself.`,
		Args: cobra.MatchAll(cobra.RangeArgs(1, 2), cli.AccountArg),
	}
	cmd.Flags().Var(&expires, "expires", "`duration` until the token expires, such as 12h or 90d, or a date unless the token is renewable (default never, or the cluster's service_token.max_lifetime)")
	renewable := cmd.Flags().Bool("renewable", false, "let the token replace itself with 'jeton token renew'; it must expire")
	roles := cli.RoleFlag(cmd.Flags(), "token")
	yes := cmd.Flags().BoolP("yes", "y", false, "let --output-file overwrite something other than this account's token")
	enroll, output := registerEnroll(cmd.Flags()), tokenOutputFlags(cmd.Flags())
	cmd.RunE = p.WithClient(f, output.reserving(p, yes, func(ctx context.Context, c *cli.Client, args []string) (err error) {
		o := jetonclient.TokenOptions{Renewable: *renewable}
		if o.Lifetime, err = lifetime(expires); err != nil {
			return err
		}
		if isDate(expires) && (o.Renewable || enroll.wanted) {
			return errRenewableDate
		}
		if cmd.Flags().Changed("role") {
			if o.Roles, err = tokenRoles(ctx, p, c, args[0], *roles); err != nil {
				return err
			}
		}
		token, err := enroll.issue(ctx, c, func(within time.Duration) (jetonclient.IssuedToken, error) {
			o.EnrollWithin = within
			token, err := c.API.CreateToken(ctx, args[0], strings.Join(args[1:], ""), o)
			return token, c.Explained(err)
		})
		if errors.Is(err, jetonclient.ErrExists) && len(args) == 2 {
			err = cli.Conflict.Errorf("token %s/%s already exists; give it a new secret with: %s", args[0], args[1], findToken(ctx, c, args[0], args[1]).rotateCommand(c, enroll.wanted))
		}
		if err != nil {
			return cli.MissingOr(ctx, err, c.Account, args[0])
		}
		noteRenewsForever(p, expires, token)
		defer p.WarnDisabled(ctx, c, args[0]) // the secret must not wait for another request
		if len(args) == 2 {
			defer warnAboutNamesake(ctx, p, c, args[0]+"/"+args[1])
		}
		return printToken(p, c, output, "created", args[0], token)
	}))
	return cmd
}

// lifetime returns the value of --expires. To the client, 0 would mean never.
func lifetime(expires cli.APITime) (time.Duration, error) {
	if expires != "" && expires.Duration() <= 0 {
		return 0, fmt.Errorf("--expires must be greater than zero, but was %s: give a time such as 90d, or leave the flag out", expires)
	}
	return expires.Duration(), nil
}

func isDate(expires cli.APITime) bool {
	_, err := cli.ParseDate(string(expires))
	return err == nil
}

var errRenewableDate = cli.UsageErrorf("a renewable token would still work after the date in --expires: give a duration for each secret, such as 30d; if access must end on that date, use a token that is not renewable")

// checkDate refuses a date in --expires if the token will be renewable after the rotation. renewable is nil if the
// rotation does not change that.
func checkDate(ctx context.Context, c *cli.Client, account, name string, renewable *bool) error {
	if renewable == nil {
		token, err := readToken(ctx, c, account, name)
		if err != nil && !cli.IsStatus(err, http.StatusNotFound) { // the rotation explains what is missing
			return fmt.Errorf("cannot check whether the token is renewable, so give a duration in --expires: %w", err)
		}
		renewable = &token.Renewable
	}
	if *renewable {
		return errRenewableDate
	}
	return nil
}

// noteRenewsForever corrects the belief that --expires ends a renewable token.
func noteRenewsForever(p *cli.Program, expires cli.APITime, token jetonclient.IssuedToken) {
	if expires == "" || !token.Renewable {
		return
	}
	p.Notef("note: --expires limits each secret, and the token can renew itself forever; if access must end, give the service's --rule an expiry, such as expires=4h")
}

// tokenRoles resolves --role, and warns about roles that the token will not have for now.
func tokenRoles(ctx context.Context, p *cli.Program, c *cli.Client, account string, values []string) ([]string, error) {
	a, unread := c.Account(ctx, account) // the caller may not be allowed to read it
	roles, err := p.Roles(ctx, c, values, a.Roles)
	for _, role := range roles {
		if unread == nil && !strings.HasPrefix(account, "elastic/") && !slices.Contains(a.Roles, role) {
			p.Notef("warning: %s does not have the role %s, so the token lacks it until the account gets it", account, role)
		}
	}
	return roles, err
}

func tokenRotateCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	var grace, expires cli.APITime
	var yes bool
	cmd := &cobra.Command{
		Use:   "rotate ACCOUNT/NAME",
		Short: "Give a token a new secret and print it; with --expires, also extend its life",
		Long: `Give a token a new secret. Only that is printed to stdout, or written to --output-file. It
is not shown again.

    jeton token rotate shop/web/host1 --grace 1h

The previous secret works until the end of --grace: replace it everywhere before then. If the
output is lost, rotate again. That revokes the oldest secret at once. If that secret is in use,
a terminal is asked, and a script needs --yes or --grace 0. The token keeps its roles. Without
--expires it also keeps the time at which it expires.

A renewable token stays renewable, and gets its whole lifetime again. Its previous secret never
renews, and works for at most half of that lifetime. To make a token renewable, give
--renewable and a duration in --expires.

With --enroll, the command prints a string for 'jeton enroll' instead. That repairs a machine whose
token has expired. Until a machine has enrolled, a further rotation keeps the previous secret.`,
		Args: cli.AccountAndNameArgs,
	}
	cmd.Flags().Var(&grace, "grace", "`duration` for which the previous secret still works, such as 1h; 0 revokes it at once (default 24h)")
	cmd.Flags().Var(&expires, "expires", "extend the token: `duration` from now until the new secret expires, such as 90d, or a date unless the token is renewable")
	renewable := cmd.Flags().Bool("renewable", false, "let the new secret replace itself with 'jeton token renew'; --renewable=false ends that")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "revoke a previous secret even if it is in use, and let --output-file overwrite something other than this account's token")
	enroll, output := registerEnroll(cmd.Flags()), tokenOutputFlags(cmd.Flags())
	cmd.RunE = p.WithClient(f, output.reserving(p, &yes, func(ctx context.Context, c *cli.Client, args []string) (err error) {
		o := jetonclient.RotateOptions{Grace: grace.Duration()}
		if cmd.Flags().Changed("renewable") {
			o.Renewable = renewable
		}
		switch {
		case o.Grace < 0:
			return errors.New("--grace must not be negative: 0 revokes the previous secret at once")
		case o.Grace == 0 && grace != "":
			o.Grace = jetonclient.NoGrace
		}
		if o.Lifetime, err = lifetime(expires); err != nil {
			return err
		}
		if isDate(expires) {
			if enroll.wanted {
				return errRenewableDate
			}
			if err := checkDate(ctx, c, args[0], args[1], o.Renewable); err != nil {
				return err
			}
		}
		if *renewable && expires == "" && !enroll.wanted {
			if token := findToken(ctx, c, args[0], args[1]); token.Expires != 0 && !token.Renewable {
				return cli.UsageErrorf("a renewable token would still work after %s: if you mean that, give the lifetime of each secret, such as --expires 30d", cli.Minute(token.Expires))
			}
		}
		if !yes && o.Grace != jetonclient.NoGrace { // --grace 0 is a revocation, which nothing may block
			if err := confirmRotation(ctx, p, c, args[0], args[1]); err != nil {
				return err
			}
		}
		token, err := enroll.issue(ctx, c, func(within time.Duration) (jetonclient.IssuedToken, error) {
			o.EnrollWithin = within
			token, err := c.API.RotateToken(ctx, args[0], args[1], o)
			return token, c.Explained(err)
		})
		err = cli.MissingOr(ctx, err, c.Account, args[0])
		switch revoked := (jetonclient.Revocations{Accounts: args[:1]}); {
		case cli.IsStatus(err, http.StatusNotFound):
			return p.Gone(ctx, c, revoked, whyNotRotated(ctx, c, args[0], args[1], enroll.wanted))
		case cli.IsMissing(err):
			return p.Gone(ctx, c, revoked, err)
		case err != nil:
			return err
		}
		noteRenewsForever(p, expires, token)
		if err := printToken(p, c, output, "rotated", args[0], token); err != nil {
			return err
		}
		p.WarnDisabled(ctx, c, args[0])
		noteSurvivors(ctx, p, c, []string{args[0] + "/" + args[1]})
		if expires == "" && !token.Renewable && !token.Expires.IsZero() && time.Until(token.Expires) < ExpiresSoon {
			p.Notef("warning: the new secret expires %s; to extend the token, first deliver this secret, then rotate it again with --expires", cli.Minute(cli.UnixMilli(token.Expires)))
		}
		return nil
	}))
	return cmd
}

const ExpiresSoon = finding.ListedBeforeExpiry
