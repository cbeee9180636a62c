// Package guard is the command guard: a reverse proxy behind client.Guard, which makes every decision
// about a caller.
package guard

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/cli/identity"
	"jeton/cmd/internal/forward"
	"jeton/internal/text/shell"
	"jeton/internal/text/spelling"
	"jeton/model/service"
)

type options struct {
	service             string
	nodes               cli.ClientFlags
	token, tokenFile    string
	identity            *identity.Flag
	listen, adminListen forward.Address
	upstream            string
	upstreamName        string
	upstreamCA          string
	trusted             cli.TrustedProxies
	tls                 string
	tlsCert, tlsKey     string
	accessLog           string
}

// Command returns the command guard.
func Command(p *cli.Program) *cobra.Command {
	o := options{identity: new(identity.Flag)}
	cmd := &cobra.Command{
		Use:   "guard SERVICE --listen [ADDRESS:]PORT",
		Short: "Protect one service with a reverse proxy that ends a revoked caller's open requests",
		Long: `Run a reverse proxy that passes on only the requests that the rules of a service
admit. It asks a node about each credential once. A revocation still takes effect
before it is acknowledged, and also ends the caller's open requests.

The guard needs an account with the same name as the service. It logs in with that
account's token, and ignores JETON_USER and JETON_PASSWORD. It exits if the cluster
refuses its first login. If no node can be reached, it answers 503 and keeps trying.
It renews a renewable token in --token-file by itself. With --identity, it also follows
a rotation of the cluster's CA, and the replacement of its nodes.

With --tls auto, it gets its certificate from the cluster, and keeps the key in memory.
Callers trust that certificate if the service has --tls auto too. Beyond loopback, the
guard needs TLS or --allow-plain-http.

After SIGINT or SIGTERM, open requests have ten seconds to finish. SIGHUP reopens
the access log.`,
		Example: `  jeton account create shop/orders
  jeton token create shop/orders/guard --output-file guard.token
  jeton guard shop/orders --token-file guard.token --listen 8000 --upstream http://127.0.0.1:8080`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.service = args[0]
			switch {
			case o.service == "list":
				return cli.UsageErrorf("this command runs a guard; did you mean 'jeton fleet list'?")
			case o.listen == "":
				return cli.UsageErrorf("--listen is missing: give a port such as 8000, or 0.0.0.0:8443 with --tls auto for callers on other machines")
			case strings.TrimSuffix(o.upstream, "/") == "http://"+string(o.listen):
				return cli.UsageErrorf("--upstream is the guard's own address: give that of the service")
			case o.tls != "" && o.tls != service.AutoTLS:
				return cli.UsageErrorf("--tls must be auto%s; for your own certificate, give --tls-cert and --tls-key instead", spelling.LowerCase(o.tls, service.AutoTLS))
			case o.tls != "" && (o.tlsCert != "" || o.tlsKey != ""):
				return cli.UsageErrorf("--tls auto gets its certificate from the cluster: leave out --tls-cert and --tls-key")
			case (o.tlsCert == "") != (o.tlsKey == ""):
				return cli.UsageErrorf("give both --tls-cert and --tls-key, or neither")
			case o.tls == "" && o.tlsCert == "" && client.CheckEncrypted(&url.URL{Host: string(o.listen)}, p.AllowsPlainHTTP(o.nodes)) != nil:
				return cli.UsageErrorf("callers would send their tokens to %s without TLS: add --tls auto, or --tls-cert and --tls-key; if you trust the network, add --allow-plain-http", o.listen)
			}
			if err := o.identity.Apply(cmd.Flags(), &o.nodes); err != nil {
				return err
			}
			p.TuneCollector(cli.ForwarderCollector)
			return run(cmd.Context(), p, o)
		},
	}
	flags := cmd.Flags()
	o.nodes.RegisterAddress(flags)
	flags.StringVar(&o.token, "token", "", "a `token` of the service's account; others may see it in the list of processes (JETON_TOKEN)")
	flags.StringVar(&o.tokenFile, "token-file", "", "`file` with such a token or a workload's JWT, read again when it changes; - for stdin")
	o.identity.Register(flags)
	flags.Var(&o.listen, "listen", "where callers connect; a port alone means 127.0.0.1")
	flags.Var(&o.adminListen, "admin-listen", "where to serve /livez, /readyz and /metrics, without authentication")
	flags.StringVar(&o.upstream, "upstream", "", "`URL` of the service, or unix:PATH (default: the upstream of its record)")
	flags.StringVar(&o.upstreamName, "upstream-server-name", "", "the `name` in the certificate of an https service (default: the upstream's host)")
	flags.StringVar(&o.upstreamCA, "upstream-cacert", "", "`file` with the CAs of an https service, instead of the system's; read again when it changes")
	o.trusted.Register(flags)
	flags.StringVar(&o.tls, "tls", "", "set `mode` to auto to serve --listen with a certificate from the cluster, for the hosts in the service's url and tls_hosts")
	flags.StringVar(&o.tlsCert, "tls-cert", "", "`file` with the certificate for --listen, read again when it changes")
	flags.StringVar(&o.tlsKey, "tls-key", "", "`file` with the certificate's key")
	o.nodes.RegisterPlainHTTP(flags)
	flags.StringVar(&o.accessLog, "access-log", "", "append a line of JSON for each request to this `file`, - for stdout")
	return cmd
}

// credential returns the guard's own credential, after it has read it once.
func (o options) credential(p *cli.Program) (client.Source, error) {
	token := strings.TrimSpace(cmp.Or(o.token, p.Getenv("JETON_TOKEN")))
	switch {
	case o.token != "" && o.tokenFile != "":
		return nil, cli.UsageErrorf("--token and --token-file exclude each other")
	case o.tokenFile != "":
		return p.FollowToken("--token-file", o.tokenFile)
	case token == "":
		return nil, cli.UsageErrorf("a guard logs in with a token of the account %s, never with a user's password; %s", o.service, o.tokenAdvice())
	}
	return client.Static(token), cli.CheckToken(token)
}

// tokenAdvice gives the new token no name, because a refused token may still exist under the usual one.
func (o options) tokenAdvice() string {
	if o.identity.Repair() != "" {
		return fmt.Sprintf("run '%s', and enroll a different directory", shell.CommandWithFlags("jeton token create", "--enroll", o.service))
	}
	return fmt.Sprintf("run '%s', and give --token-file guard.token", shell.CommandWithFlags("jeton token create", "--output-file guard.token", o.service))
}

// refusal returns an error with advice if err is the cluster's refusal of the guard, and otherwise nil.
func (o options) refusal(err error) error {
	for _, one := range unjoined(err) {
		switch e, _ := errors.AsType[*client.Error](one); {
		case errors.Is(one, client.ErrUnauthenticated) && o.identity.Repair() != "":
			return fmt.Errorf("the cluster does not accept the guard's token: %s; %s", e.Reason, o.identity.Repair())
		case errors.Is(one, client.ErrUnauthenticated):
			return fmt.Errorf("the cluster does not accept the guard's credential: %s; for a JWT, see 'jeton trust explain'; if a token has expired, 'jeton status' names the command that repairs it; for a new token, %s", e.Reason, o.tokenAdvice())
		case errors.Is(one, client.ErrForbidden):
			return fmt.Errorf("%s; check the service's name, or else %s", cli.Denial(e), o.tokenAdvice())
		case errors.Is(one, client.ErrNotFound):
			return fmt.Errorf("the service %s does not exist; create it with 'jeton service create'", o.service)
		}
	}
	return nil
}

// unjoined returns the error of each node.
func unjoined(err error) []error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return joined.Unwrap()
	}
	return []error{err}
}
