package record

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"jeton/httpapi/response"
	"jeton/internal/cli"
	"jeton/internal/localfile"
	"jeton/security/trust"
)

// issuerFlags are the flags of issuer create.
type issuerFlags struct {
	trust.Issuer
	jwksFile, caFile string
	replace          bool
}

func issuerCreateCommand(p *cli.Program, f *cli.ClientFlags) *cobra.Command {
	var o issuerFlags
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create an issuer",
		Long: `Create an issuer. The leader finds its keys by OpenID Connect discovery, unless you give
--jwks-url or --jwks-file. The issuer's address is --issuer-url; --url is that of Jeton.

    jeton issuer create github --preset github
    jeton issuer create gitlab --preset gitlab --issuer-url https://gitlab.example
    jeton issuer create cluster --preset kubernetes      # the cluster in which Jeton runs
    jeton issuer create openshift --preset kubernetes --issuer-url https://kubernetes.default.svc
    jeton issuer create eks --preset kubernetes --issuer-url https://oidc.eks.REGION.amazonaws.com/id/ID
    jeton issuer create spire --preset spiffe --issuer-url spiffe://example.org --jwks-url https://spire.example/keys`,
		Args: cobra.ExactArgs(1),
	}
	flags := cmd.Flags()
	flags.StringVar(&o.Preset, "preset", "", "the `platform`: "+strings.Join(trust.Presets(), ", "))
	flags.StringVar(&o.URL, "issuer-url", "", "the `URL` or other text in the claim iss of its JWTs (default the preset's)")
	flags.StringVar(&o.Audience, "audience", "", "the `audience` that its JWTs must name (default the cluster setting oauth.issuer)")
	flags.StringVar(&o.JWKSURL, "jwks-url", "", "`URL` of its keys")
	flags.StringVar(&o.jwksFile, "jwks-file", "", "`file` with its keys, which are then never fetched; - for standard input")
	flags.StringVar(&o.caFile, "ca-file", "", "`file` with the CA of the server that has its keys (default the system's CAs)")
	flags.StringVar(&o.BearerTokenFile, "bearer-token-file", "", "`name` of a file with a token for that server, in "+trust.TokenFolder+" in each node's config directory")
	flags.BoolVar(&o.AllowPrivate, "allow-private-addresses", false, "let the leader fetch the keys from private and loopback addresses")
	flags.BoolVar(&o.replace, "replace", false, "change an issuer that exists, in what you give; a new URL or audience revokes what was obtained through it")
	cmd.MarkFlagsMutuallyExclusive("jwks-url", "jwks-file")
	output := cli.OutputFlag(flags, "text", "json")
	create := p.WithClient(f, Updating(response.IssuerRecord, func(ctx context.Context, c *cli.Client, args []string) error {
		name := args[0]
		known, err := getIssuer(ctx, c, name)
		result, err := CreatedOrReplaced("issuer", name, o.replace, err)
		if err != nil {
			return err
		}
		settings := o.over(known.Issuer, flags)
		if result, err = putAndWarn(ctx, p, c, IssuerURL(name), settings, result); err != nil {
			return err
		}
		if settings.JWKS == nil {
			if err := awaitFetch(ctx, c, name, known.Keys, 3*time.Second); err != nil {
				p.Notef("warning: %v", err)
			}
		}
		return p.Changed(output, name, result)
	}))
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		// Before any request: a mistaken --url would send the user's password to the issuer.
		if mistaken := (trust.Issuer{URL: flags.Lookup("url").Value.String()}); o.URL == "" && mistaken.Platform() != "" {
			return cli.UsageErrorf("--url is the address of Jeton; give the issuer's as --issuer-url")
		}
		if !o.replace && o.WithDefaults().URL == "" {
			return cli.UsageErrorf("give the issuer's address as --issuer-url, or a --preset that has one: github, gitlab, google, kubernetes")
		}
		if err := readIssuerFiles(p, &o); err != nil {
			return err
		}
		return create(cmd, args)
	}
	return cmd
}

const maxIssuerFile = 512 << 10

func readIssuerFiles(p *cli.Program, o *issuerFlags) error {
	if o.jwksFile != "" {
		text, err := p.ReadText(o.jwksFile, maxIssuerFile)
		if err != nil {
			return err
		}
		o.JWKS = json.RawMessage(text)
		// Checked here too, so that a private key does not leave this machine.
		if err := trust.CheckKeySet(o.JWKS); err != nil {
			return fmt.Errorf("%s cannot be used: %s", o.jwksFile, cli.Visible(err.Error()))
		}
	}
	if o.caFile == "" {
		return nil
	}
	ca, err := localfile.ReadPEM(o.caFile)
	if o.CA = string(ca); strings.Contains(o.CA, "PRIVATE KEY") {
		return fmt.Errorf("%s holds a private key; give a file with only the CA's certificate", o.caFile)
	}
	return err
}

// over returns the settings with the flags that were given. A new source of keys replaces the
// previous one.
func (o issuerFlags) over(i trust.Issuer, flags *pflag.FlagSet) trust.Issuer {
	if i.InCluster() {
		i.AllowPrivate = false // the preset gave this consent, and only for the API server
	}
	if flags.Changed("jwks-file") {
		i = trust.Issuer{Preset: i.Preset, URL: i.URL, Audience: i.Audience, JWKS: o.JWKS}
	}
	if flags.Changed("jwks-url") {
		i.JWKSURL, i.JWKS = o.JWKSURL, nil
	}
	change(flags, "preset", &i.Preset, o.Preset)
	change(flags, "issuer-url", &i.URL, o.URL)
	change(flags, "audience", &i.Audience, o.Audience)
	change(flags, "ca-file", &i.CA, o.CA)
	change(flags, "bearer-token-file", &i.BearerTokenFile, o.BearerTokenFile)
	change(flags, "allow-private-addresses", &i.AllowPrivate, o.AllowPrivate)
	return i
}

// change sets a field if its flag was given.
func change[T any](flags *pflag.FlagSet, flag string, field *T, value T) {
	if flags.Changed(flag) {
		*field = value
	}
}

// putAndWarn is Put for an issuer, whose response may have warnings.
func putAndWarn(ctx context.Context, p *cli.Program, c *cli.Client, path string, body any, expected string) (result string, err error) {
	var answer struct {
		Created  bool
		Warnings []string
	}
	if err := c.Do(ctx, cli.Request{Method: http.MethodPut, Path: path, Body: body}, &answer); err != nil {
		return "", err
	}
	for _, warning := range answer.Warnings {
		p.Notef("warning: %s", cli.Visible(warning))
	}
	return PutResult(answer.Created, expected)
}
