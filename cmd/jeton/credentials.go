package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"jeton/internal/localfile"
	"jeton/internal/shell"
)

const defaultURL = "http://127.0.0.1:9200"

// dialer bounds the time until the next node is tried. With TLS, that includes the handshake.
var dialer = &net.Dialer{Timeout: 10 * time.Second}

// clientFlags say where the cluster is and who the user is. The environment gives what no
// flag does.
type clientFlags struct {
	url          string
	caCert       string
	user         string
	passwordFile string
	token        string
	tokenFile    string
}

func (f *clientFlags) registerAddress(flags *pflag.FlagSet) {
	flags.StringVar(&f.url, "url", "", "address of any node, or of several, separated by commas: if one does not answer, the next is asked (JETON_URL; default "+defaultURL+")")
	flags.StringVar(&f.caCert, "cacert", "", "`file` with the CA certificates to trust instead of the system's (JETON_CACERT)")
}

func (f *clientFlags) register(flags *pflag.FlagSet) {
	f.registerAddress(flags)
	flags.StringVar(&f.user, "user", "", "user name (JETON_USER; default elastic when there is a password)")
	flags.StringVar(&f.passwordFile, "password-file", "", "`file` with the user's password, - for stdin (JETON_PASSWORD; a terminal is asked)")
	flags.StringVar(&f.token, "token", "", "bearer token; others may see it in the list of processes (JETON_TOKEN)")
	flags.StringVar(&f.tokenFile, "token-file", "", "`file` with a bearer token, - for stdin")
}

// words returns the flags that were given, as a shell reads them, but without --token.
func (f clientFlags) words() string {
	var words []string
	for _, flag := range [][2]string{{"--url", f.url}, {"--cacert", f.caCert}, {"--user", f.user}, {"--password-file", f.passwordFile}, {"--token-file", f.tokenFile}} {
		if flag[1] != "" {
			words = append(words, flag[0], shell.Quote(flag[1]))
		}
	}
	return strings.Join(words, " ")
}

// client makes the client for the flags and the environment.
func (p *program) client(f clientFlags) (*client, error) {
	c, err := p.anonymousClient(f)
	if err != nil {
		return nil, err
	}
	c.authorization, err = p.authorization(f)
	return c, err
}

// anonymousClient is like client, but ignores all credentials.
func (p *program) anonymousClient(f clientFlags) (*client, error) {
	var nodes []*url.URL
	for address := range strings.SplitSeq(cmp.Or(f.url, p.getenv("JETON_URL"), defaultURL), ",") {
		u, err := parseURL(strings.TrimSpace(address))
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, u)
	}
	h, err := newHTTPClient(cmp.Or(f.caCert, p.getenv("JETON_CACERT")))
	if err != nil {
		return nil, err
	}
	return client{http: h, flags: f.words()}.to(nodes...)
}

// withClient is the RunE of a command that begins with a client.
func (p *program) withClient(f *clientFlags, run func(ctx context.Context, c *client, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		c, err := p.client(*f)
		if err != nil {
			return err
		}
		err = run(cmd.Context(), c, args)
		switch {
		case !isStatus(err, http.StatusUnauthorized):
			return err
		case c.authorization == "":
			return fmt.Errorf("%w; give --user with --password-file, or --token-file, or set JETON_USER and JETON_PASSWORD, which 'jeton dev' prints", err)
		}
		p.warnRefusedPassword(c.authorization)
		return fmt.Errorf("%w; check the credentials for %s in your flags, or in JETON_USER, JETON_PASSWORD and JETON_TOKEN", err, c.base)
	}
}

func parseURL(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || u.RawQuery != "" || u.Fragment != "" {
		return nil, usageErrorf("the node's address, from --url or JETON_URL, must have the form http://host:port or https://host:port")
	}
	if strings.Contains(text, "@") { // a slash in the password would make the rest a path
		return nil, usageErrorf("the node's address must not contain a password: use --user and --password-file")
	}
	u.Path, u.RawPath = strings.TrimRight(u.Path, "/"), ""
	return u, nil
}

// newHTTPClient trusts the CA certificates in the file caCert, or the system's if it is "".
func newHTTPClient(caCert string) (*http.Client, error) {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12}
	if caCert != "" {
		pem, err := localfile.ReadPEM(caCert)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, &noCAError{caCert}
		}
		if err != nil {
			return nil, fmt.Errorf("the CA of --cacert or JETON_CACERT: %w", err)
		}
		pool := x509.NewCertPool()
		if !pool.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%s contains no PEM certificate", caCert)
		}
		transport.TLSClientConfig.RootCAs = pool
	}
	transport.DialContext = dialer.DialContext
	transport.DialTLSContext = dialTLS(transport.TLSClientConfig)
	return &http.Client{
		Transport:     transport,
		Timeout:       clientTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, nil
}

// dialTLS returns a dialer that accepts certificates that are not valid yet. A cluster that
// was bootstrapped while a clock was ahead has them, and `jeton ca rotate` must be able to
// replace them.
func dialTLS(config *tls.Config) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		at := time.Now()
		for {
			c := config.Clone()
			c.Time = func() time.Time { return at }
			conn, err := (&tls.Dialer{NetDialer: dialer, Config: c}).DialContext(ctx, network, address)
			invalid, ok := errors.AsType[x509.CertificateInvalidError](err)
			if !ok || invalid.Reason != x509.Expired || !invalid.Cert.NotBefore.After(at) {
				return conn, err
			}
			at = invalid.Cert.NotBefore
		}
	}
}

// authorization is the Authorization header, or "" without credentials. Credentials in flags
// take precedence over all of those in the environment.
func (p *program) authorization(f clientFlags) (string, error) {
	byToken, byUser := f.token != "" || f.tokenFile != "", f.user != "" || f.passwordFile != ""
	switch {
	case byToken && byUser, f.token != "" && f.tokenFile != "":
		return "", usageErrorf("--token, --token-file and --user with --password-file exclude each other")
	case byToken:
		return p.bearer(f.token, f.tokenFile)
	case byUser:
		return p.basic(f.user, f.passwordFile)
	}
	byToken, byUser = p.getenv("JETON_TOKEN") != "", p.getenv("JETON_USER") != "" || p.getenv("JETON_PASSWORD") != ""
	switch {
	case byToken && byUser:
		return "", usageErrorf("JETON_TOKEN and JETON_USER with JETON_PASSWORD exclude each other")
	case byToken:
		return p.bearer(p.getenv("JETON_TOKEN"), "")
	case byUser:
		return p.basic("", "")
	}
	return "", nil
}

func (p *program) bearer(token, file string) (string, error) {
	if file != "" {
		var err error
		if token, err = p.readToken(file); err != nil {
			return "", fmt.Errorf("--token-file: %w", err)
		}
	}
	token = strings.TrimSpace(token)
	if strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", usageErrorf("the token must be one line of base64")
	}
	return "Bearer " + token, nil
}

func (p *program) basic(user, file string) (string, error) {
	user = cmp.Or(user, p.getenv("JETON_USER"), "elastic")
	if strings.Contains(user, ":") {
		return "", usageErrorf("the user name must not contain a colon: give the password with --password-file or JETON_PASSWORD")
	}
	password, err := p.userPassword(user, file)
	if err != nil {
		return "", err
	}
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password)), nil
}

func (p *program) userPassword(user, file string) (string, error) {
	if file != "" {
		password, err := p.readSecret(file)
		if err != nil {
			return "", fmt.Errorf("--password-file: %w", err)
		}
		return password, nil
	}
	if password := p.getenv("JETON_PASSWORD"); password != "" {
		return password, nil
	}
	password, asked, err := p.askPassword(user)
	if err == nil && !asked {
		err = usageErrorf("the password of %s is missing: give --password-file, - for stdin, or JETON_PASSWORD", user)
	}
	return password, err
}
