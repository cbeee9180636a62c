// Package proxy is the command proxy: a local port for each service that a program calls. It adds an access
// token that is confined to that service, so the program needs no credential.
package proxy

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/identity"
	"jeton/cmd/internal/forward"
	jetontoken "jeton/model/token"
)

type options struct {
	ports              []port
	command            []string // of the child, if there is one
	nodes              cli.ClientFlags
	account            string
	asMe               bool
	identity           *identity.Flag
	tokenFile, jwtFile string
	upstreamCA         string
	allowedHosts       []string
	allowPlainHTTP     bool
	adminListen        forward.Address
}

// port says where the callers of one service connect.
type port struct {
	service string
	address forward.Address // empty for a Unix socket
	socket  string
	to      *url.URL // nil without --to
}

// Command returns the command proxy.
func Command(p *cli.Program) *cobra.Command {
	o := options{identity: new(identity.Flag)}
	var to []string
	cmd := &cobra.Command{
		Use:   "proxy SERVICE=[ADDRESS:]PORT... [--identity DIRECTORY | --as-me] [-- COMMAND...]",
		Short: "Let a program call services through local ports, and add its tokens for it",
		Long: `Listen on a port for each service, and pass requests on to the service's url with
an access token that is useless anywhere else. Whoever reaches a port acts as the
account. A port alone means 127.0.0.1, and SERVICE=unix:PATH is a Unix socket.

The proxy logs in with --identity, --token-file or --jwt-file, or else with JETON_TOKEN,
JETON_JWT_FILE or JETON_JWT. A JWT or an imported key also needs --account. It exits if
the cluster refuses its first login. If no node can be reached, it answers 503 and keeps
trying. If one of several services does not admit it, it serves the others and keeps trying.

Once a service with tls: auto admits the caller, the proxy learns that service's root. It
then sends the token only over https, and only if that root verifies the host in the
service's url. --to, --upstream-cacert and --allow-plain-http do not change that.

Only with --as-me does it use your session from 'jeton login'. The service then needs a
rule with people. When the session has ended, sign in again; the proxy needs no restart.

With a COMMAND, the proxy starts it once the ports work, or fails after 30 seconds.
The command gets the proxy's signals, but not Jeton's credentials from the
environment. The proxy ends with it, revokes its access tokens, and has its exit
code. Without a COMMAND, SIGINT and SIGTERM stop the proxy, and SIGHUP is ignored.`,
		Example: `  jeton proxy shop/orders=8001 --identity /var/lib/shop-web
  jeton proxy shop/orders=8001 --token-file web.token -- curl http://127.0.0.1:8001/orders
  jeton proxy shop/orders=8001 --as-me`,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if dash := cmd.ArgsLenAtDash(); dash == len(args) {
				return cli.UsageErrorf("the command after -- is missing")
			} else if dash >= 0 {
				args, o.command = args[:dash], p.LastArgs(len(args)-dash)
			}
			if err := o.identity.Apply(cmd.Flags(), &o.nodes); err != nil {
				return err
			}
			if o.asMe && o.account+o.tokenFile+o.jwtFile != "" {
				return cli.UsageErrorf("--as-me calls as you, not as an account: leave out --account, --token-file and --jwt-file")
			}
			if o.account != "" && !isName(o.account) {
				return cli.UsageErrorf("give the caller's account with --account, such as --account shop/web")
			}
			if o.ports, err = parsePorts(args, to); err != nil {
				return err
			}
			o.allowPlainHTTP = p.AllowsPlainHTTP(o.nodes)
			p.TuneCollector(cli.ForwarderCollector)
			return run(cmd.Context(), p, o)
		},
	}
	flags := cmd.Flags()
	o.nodes.RegisterAddress(flags)
	flags.StringVar(&o.account, "account", "", "the `account` to log in as (default the one that a service token names)")
	flags.BoolVar(&o.asMe, "as-me", false, "call as the person who has signed in with 'jeton login', not as an account")
	flags.StringVar(&o.tokenFile, "token-file", "", "`file` with a token of the account, which is renewed if it is renewable; - for stdin")
	flags.StringVar(&o.jwtFile, "jwt-file", "", "`file` with a workload's JWT, read for each login; - for stdin (JETON_JWT_FILE)")
	o.identity.Register(flags)
	flags.StringArrayVar(&to, "to", nil, "reach a service at this address instead of its url, as `SERVICE=URL`")
	flags.StringVar(&o.upstreamCA, "upstream-cacert", "", "`file` with the CAs of https services without tls: auto, instead of the system's; read again when it changes")
	o.nodes.RegisterPlainHTTP(flags)
	flags.StringSliceVar(&o.allowedHosts, "allow-host", nil, "a further `name` by which callers may reach the ports")
	flags.Var(&o.adminListen, "admin-listen", "where to serve /livez, /readyz and /metrics, without authentication")
	return cmd
}

func isName(text string) bool {
	namespace, name, _ := strings.Cut(text, "/")
	return namespace != "" && name != "" && !strings.Contains(name, "/")
}

// parsePorts reads the arguments and the values of --to. Its errors repeat neither, because a misplaced
// word may be a secret.
func parsePorts(args, to []string) ([]port, error) {
	if len(args) == 0 {
		return nil, cli.UsageErrorf("name a service and its local port, such as shop/orders=8001")
	}
	ports := make([]port, len(args))
	for i, arg := range args {
		service, at, _ := strings.Cut(arg, "=")
		ports[i].service = service
		if path, ok := strings.CutPrefix(at, "unix:"); ok {
			ports[i].socket = strings.TrimPrefix(path, "//")
		}
		if !isName(service) || ports[i].socket == "" && ports[i].address.Set(at) != nil {
			return nil, cli.UsageErrorf("write argument %d like shop/orders=8001 or shop/orders=unix:PATH, and put -- before a command", i+1)
		}
	}
	for _, value := range to {
		service, address, _ := strings.Cut(value, "=")
		target, used := parseTarget(address), false
		for i := range ports {
			if ports[i].service == service {
				ports[i].to, used = target, true
			}
		}
		if target == nil || !used {
			return nil, cli.UsageErrorf("--to needs SERVICE=URL: a service that has a port, and a URL without a user or a query, such as shop/orders=https://orders.example")
		}
	}
	return ports, nil
}

// credential returns the account with its secret, after it has read that once. Flags take precedence over the
// environment.
func (o options) credential(ctx context.Context, p *cli.Program) (l client.Login, err error) {
	l.Account = o.account
	token, jwtFile, jwt := p.Getenv("JETON_TOKEN"), p.Getenv("JETON_JWT_FILE"), p.Getenv("JETON_JWT")
	switch {
	case o.tokenFile != "" && o.jwtFile != "":
		err = cli.UsageErrorf("--token-file and --jwt-file exclude each other")
	case o.tokenFile != "":
		l.Token, err = p.FollowToken("--token-file", o.tokenFile)
	case o.jwtFile != "" || token == "" && jwtFile != "":
		l.JWT, err = p.FollowToken("the JWT of --jwt-file or JETON_JWT_FILE", cmp.Or(o.jwtFile, jwtFile))
	case token != "":
		l.Token, err = client.Static(token), cli.CheckNotEnrollment(token)
	case jwt != "":
		l.JWT, err = client.Static(jwt), cli.CheckNotEnrollment(jwt)
	default:
		err = cli.UsageErrorf("without --as-me, the proxy logs in as an account, never as a person: give --identity, --token-file or --jwt-file, or else --as-me")
	}
	if err == nil && l.Account == "" {
		l.Account, err = accountOf(ctx, l)
	}
	return l, cli.LoginError(err, o.account)
}

// accountOf returns the account that the secret of a login names.
func accountOf(ctx context.Context, l client.Login) (string, error) {
	if l.Token == nil {
		return "", cli.UsageErrorf("a JWT does not name its account: give it with --account, such as --account shop/web")
	}
	secret, err := l.Token(ctx)
	if err != nil {
		return "", err
	}
	if bearer, ok := jetontoken.ParseBearer(strings.TrimSpace(secret.Reveal())); ok {
		return bearer.Account(), nil
	}
	return "", cli.UsageErrorf("the token does not name its account, as is usual for an imported key: give it with --account, such as --account shop/web")
}

// advice says what to do about a login that has failed.
func (o options) advice(l client.Login, err error) string {
	switch {
	case !errors.Is(err, client.ErrUnauthenticated):
		return ""
	case o.identity.Repair() != "":
		return "; " + o.identity.Repair()
	case l.JWT != nil:
		return "; an administrator can compare the JWT with the account's trusts, with 'jeton trust explain'"
	}
	return "; check --account; after a restore, a renewable token recovers within a minute; otherwise a secret that has expired or was replaced needs 'jeton token rotate', and a revoked token 'jeton token create --renewable'"
}
