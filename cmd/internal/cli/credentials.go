package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
	"jeton/internal/text/shell"
)

const defaultURL = "http://127.0.0.1:9200"

// ConnectTimeout bounds the time until the next node is tried. With TLS, that includes the handshake.
const ConnectTimeout = 10 * time.Second

// ClientFlags say where the cluster is and who the user is. The environment gives what no
// flag does.
type ClientFlags struct {
	url          string
	caCert       string
	user         string
	PasswordFile string
	token        string
	TokenFile    string
	plainHTTP    bool

	// Enrolled is set by --identity, which takes the place of JETON_CACERT even if the directory has no CA.
	// Only ServerClient uses the directory.
	Enrolled Directory
	// SendsSession makes ServerClient fail over only within the cluster of the stored session.
	SendsSession bool

	// SignedInFlags sets these. They are apart from url and caCert, because a command for copying needs neither.
	rememberedURL, rememberedCA string
	ignoreRemembered            bool
}

func (f *ClientFlags) RegisterAddress(flags *pflag.FlagSet) {
	flags.StringVar(&f.url, "url", "", "`URL` of any node, or of several, separated by commas: if one does not answer, the next is asked (JETON_URL; default "+defaultURL+")")
	flags.StringVar(&f.caCert, "cacert", "", "`file` with the CA certificates to trust instead of the system's (JETON_CACERT)")
}

// RegisterNodeURL adds a second name for --url, for a command in which --url would be ambiguous.
func (f *ClientFlags) RegisterNodeURL(flags *pflag.FlagSet) {
	flags.StringVar(&f.url, "node-url", "", "`URL` of any node; this command refuses --url (JETON_URL)")
}

// RegisterPlainHTTP adds --allow-plain-http, for a command that handles the tokens of other programs.
func (f *ClientFlags) RegisterPlainHTTP(flags *pflag.FlagSet) {
	flags.BoolVar(&f.plainHTTP, "allow-plain-http", false, "let tokens travel to and from other machines without TLS (JETON_ALLOW_PLAIN_HTTP=true)")
}

// AllowsPlainHTTP reports whether the user lets credentials leave this machine without TLS.
func (p *Program) AllowsPlainHTTP(f ClientFlags) bool {
	allowed, _ := strconv.ParseBool(p.Getenv("JETON_ALLOW_PLAIN_HTTP")) // an invalid value allows nothing
	return allowed || f.plainHTTP
}

func (f *ClientFlags) Register(flags *pflag.FlagSet) {
	f.RegisterAddress(flags)
	flags.StringVar(&f.user, "user", "", "`name` of the user (JETON_USER; default elastic when there is a password)")
	flags.StringVar(&f.PasswordFile, "password-file", "", "`file` with the user's password, - for stdin (JETON_PASSWORD; a terminal is asked)")
	flags.StringVar(&f.token, "token", "", "bearer `token`; others may see it in the list of processes (JETON_TOKEN)")
	flags.StringVar(&f.TokenFile, "token-file", "", "`file` with a bearer token, - for stdin")
}

// EmptyVariable returns a credential variable that is set but empty, or "".
func (p *Program) EmptyVariable() string {
	for _, name := range []string{"JETON_TOKEN", "JETON_PASSWORD", "JETON_USER"} {
		if p.Getenv(name) == "" && p.isSet(name) {
			return name
		}
	}
	return ""
}

// isSet reports whether the environment has a variable, which may be empty.
func (p *Program) isSet(name string) bool {
	return slices.ContainsFunc(p.Environ, machine.SetsVariable(name))
}

func (f ClientFlags) givesCredential() bool { return f.token+f.TokenFile+f.user+f.PasswordFile != "" }

// Words returns the flags that were given, as a shell reads them, but without --token.
func (f ClientFlags) Words() string {
	var words []string
	for _, flag := range [][2]string{{"--url", f.url}, {"--cacert", f.caCert}, {"--user", f.user}, {"--password-file", f.PasswordFile}, {"--token-file", f.TokenFile}} {
		if flag[1] != "" {
			words = append(words, flag[0], shell.Quote(flag[1]))
		}
	}
	return strings.Join(words, " ")
}

// NewClient makes the client for the flags and the environment. If they give neither an address nor
// credentials, it is for the address that `jeton login` has remembered.
func (p *Program) NewClient(f ClientFlags) (*Client, error) {
	empty := p.EmptyVariable()
	if p.Getenv("JETON_TOKEN")+p.Getenv("JETON_USER")+p.Getenv("JETON_PASSWORD") == "" {
		if empty != "" && p.RememberedAddresses(f) != nil {
			return nil, emptyCredentialError(empty)
		}
		f = p.SignedInFlags(f)
	}
	c, err := p.AnonymousClient(f)
	if err != nil {
		return nil, err
	}
	if f.rememberedURL == "" { // the remembered address gets only its session
		c.Authorization, err = p.authorization(f)
	}
	c.emptyCredential = empty
	return c, err
}

// Addresses returns the addresses of the nodes, unchecked.
func (p *Program) Addresses(f ClientFlags) (all []string) {
	for address := range strings.SplitSeq(cmp.Or(f.url, p.Getenv("JETON_URL"), f.rememberedURL, defaultURL), ",") {
		all = append(all, strings.TrimSpace(address))
	}
	return all
}

func (p *Program) urlFromEnv(urlFlag string) bool {
	return urlFlag == "" && p.Getenv("JETON_URL") != ""
}

// AnonymousClient is like NewClient, but ignores all credentials.
func (p *Program) AnonymousClient(f ClientFlags) (*Client, error) {
	nodes, err := p.nodes(f)
	if err != nil {
		return nil, err
	}
	cas, err := p.trustedCAs(f)
	if err != nil {
		return nil, err
	}
	return Client{HTTP: p.httpClientFor(cas), cas: cas, staleCAAdvice: p.staleCAAdvice(f), remembered: f.rememberedURL != "", URLFromEnv: p.urlFromEnv(f.url), flags: f.Words(), warnings: &nodeWarnings{p: p}, progress: p.progress, allowPlainHTTP: p.AllowsPlainHTTP(f)}.to(nodes...)
}

func (p *Program) caFile(f ClientFlags) string {
	if f.Enrolled != nil {
		return f.caCert
	}
	return cmp.Or(f.caCert, p.Getenv("JETON_CACERT"), f.rememberedCA)
}

// trustedCAs returns the content of the CA file, or nil for the system's CAs.
func (p *Program) trustedCAs(f ClientFlags) ([]byte, error) {
	cas, err := readCAs(p.caFile(f))
	if err != nil && p.caFile(f) == f.rememberedCA {
		return nil, fmt.Errorf("%s, the CA of your sign-in, is missing or damaged; sign in again with: %s", f.rememberedCA, f.loginWithCA())
	}
	return cas, err
}

func (p *Program) nodes(f ClientFlags) ([]*url.URL, error) {
	if f.url+f.rememberedURL+p.Getenv("JETON_URL") == "" && p.isSet("JETON_URL") {
		return nil, UsageErrorf("JETON_URL is empty: give it a value, or unset it")
	}
	return parseURLs(p.Addresses(f))
}

// WithClient is the RunE of a command that begins with a client. Without credentials in the flags or
// the environment, the client has the session of `jeton login`.
func (p *Program) WithClient(f *ClientFlags, run func(ctx context.Context, c *Client, args []string) error) func(*cobra.Command, []string) error {
	return p.WithWaitingClient(f, func(ctx context.Context, c *Client, args []string) error {
		if err := p.UseSession(ctx, c); err != nil {
			return err
		}
		return run(ctx, c, args)
	})
}

// WithWaitingClient is WithClient for a command that waits until a node answers. It must call UseSession
// itself, because that needs an answer too.
func (p *Program) WithWaitingClient(f *ClientFlags, run func(ctx context.Context, c *Client, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		c, err := p.NewClient(*f)
		if err != nil {
			return err
		}
		given := c.Authorization != ""
		err = run(cmd.Context(), c, args)
		switch {
		case !IsStatus(err, http.StatusUnauthorized):
			return err
		case c.Authorization == "" && c.emptyCredential != "":
			return fmt.Errorf("%w; %s is empty: give it a value, or use other credentials", err, c.emptyCredential)
		case c.Authorization == "" && p.hasSomeSession(c.Nodes):
			return &explainedError{"your stored sign-in is for other addresses, so it was not sent; sign in for these with: " + c.Command("jeton login", ""), err}
		case c.Authorization == "":
			return fmt.Errorf("%w; give --user with --password-file, or --token-file, or set JETON_USER and JETON_PASSWORD, which 'jeton dev' prints, or sign in with 'jeton login'", err)
		case !given:
			return &explainedError{fmt.Sprintf("your sign-in to %s has ended, or you were disabled or have lost your last role; "+
				"to sign in again, or to see why you cannot, run: %s", c.Base(), c.Command("jeton login", "")), err}
		}
		p.warnRefusedPassword(c.Authorization)
		advice := p.refusedCredential(*f) + mistakenCredentialFlag(cmd, *f) + FileTokenAdvice(strings.TrimPrefix(c.Authorization, "Bearer "))
		return fmt.Errorf("%w; check the credentials for %s: %s", err, c.Base(), advice)
	}
}

func parseURL(text string) (*url.URL, error) {
	if correction := AddressCorrection(text); correction != "" {
		return nil, UsageErrorf("the node's address, from --url or JETON_URL, must have the form http://host:port or https://host:port; %s", correction)
	}
	u, _ := url.Parse(text) // AddressCorrection has parsed it
	u.Path, u.RawPath = strings.TrimRight(u.Path, "/"), ""
	return u, nil
}

// newHTTPClient trusts the CA certificates in the file caCert, or the system's if it is "".
func (p *Program) newHTTPClient(caCert string) (*http.Client, error) {
	cas, err := readCAs(caCert)
	if err != nil {
		return nil, err
	}
	return p.httpClientFor(cas), nil
}

// readCAs returns the content of a file with at least one certificate, or nil if caCert is "".
func readCAs(caCert string) ([]byte, error) {
	if caCert == "" {
		return nil, nil
	}
	pem, err := localfile.ReadPEM(caCert)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &NoCAError{caCert}
	}
	if err != nil {
		return nil, fmt.Errorf("the CA of --cacert or JETON_CACERT: %w", err)
	}
	if !x509.NewCertPool().AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s contains no PEM certificate: "+caAdvice, caCert)
	}
	return pem, nil
}

// httpClientFor trusts the result of readCAs, or the system's CAs if that is nil.
func (p *Program) httpClientFor(cas []byte) *http.Client {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = fetchedAtOnce // without HTTP/2, each of those requests needs a connection
	transport.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12}
	if cas != nil {
		transport.TLSClientConfig.RootCAs = x509.NewCertPool()
		transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(cas)
	}
	transport.DialContext = p.Machine.Dialer(ConnectTimeout).DialContext
	dns := p.Machine.DNSCache("", slog.New(slog.DiscardHandler)) // the command's error names the resolver
	transport.DialTLSContext = dialTLS(dns.DialContext, transport.TLSClientConfig)
	return &http.Client{
		Transport:     transport,
		Timeout:       ClientTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// dialTLS returns a dialer that accepts certificates that are not valid yet. A cluster that
// was bootstrapped while a clock was ahead has them, and `jeton ca rotate` must be able to
// replace them.
func dialTLS(dial machine.DialFunc, config *tls.Config) machine.DialFunc {
	return func(ctx context.Context, _, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, ConnectTimeout)
		defer cancel()
		at := time.Now()
		for {
			c := config.Clone()
			c.Time = func() time.Time { return at }
			conn, err := machine.DialTLS(ctx, dial, address, c)
			if err == nil {
				return conn, nil
			}
			invalid, ok := errors.AsType[x509.CertificateInvalidError](err)
			if !ok || invalid.Reason != x509.Expired || !invalid.Cert.NotBefore.After(at) {
				return nil, err
			}
			at = invalid.Cert.NotBefore
		}
	}
}

// authorization is the Authorization header, or "" without credentials. Credentials in flags
// take precedence over all of those in the environment.
func (p *Program) authorization(f ClientFlags) (string, error) {
	byToken, byUser := f.token != "" || f.TokenFile != "", f.user != "" || f.PasswordFile != ""
	switch {
	case byToken && byUser, f.token != "" && f.TokenFile != "":
		return "", UsageErrorf("--token, --token-file and --user with --password-file exclude each other")
	case byToken:
		return p.bearer(f.token, f.TokenFile)
	case byUser:
		return p.basic(f.user, f.PasswordFile)
	}
	byToken, byUser = p.Getenv("JETON_TOKEN") != "", p.Getenv("JETON_USER") != "" || p.Getenv("JETON_PASSWORD") != ""
	switch {
	case byToken && byUser:
		return "", UsageErrorf("JETON_TOKEN and JETON_USER with JETON_PASSWORD exclude each other: unset JETON_TOKEN, or the other two")
	case byToken:
		return p.bearer(p.Getenv("JETON_TOKEN"), "")
	case byUser:
		return p.basic("", "")
	}
	return "", nil
}

func (p *Program) bearer(token, file string) (string, error) {
	if file != "" {
		var err error
		if token, err = p.ReadToken(file); err != nil {
			return "", fmt.Errorf("--token-file: %w", err)
		}
	}
	if token = strings.TrimSpace(token); token == "" {
		return "", errors.New("the token is empty: give --token or JETON_TOKEN a value that is not only white space")
	}
	if err := CheckToken(token); err != nil {
		return "", err
	}
	return "Bearer " + token, nil
}

// CheckToken refuses what cannot be sent as a token.
func CheckToken(token string) error {
	if strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return UsageErrorf("the token must be one line of base64: remove anything around it, such as the word Bearer")
	}
	return CheckNotEnrollment(token)
}

func (p *Program) basic(user, file string) (string, error) {
	user = cmp.Or(user, p.Getenv("JETON_USER"), "elastic")
	if strings.Contains(user, ":") {
		return "", UsageErrorf("the user name must not contain a colon: give the password with --password-file or JETON_PASSWORD")
	}
	password, err := p.userPassword(user, file)
	if err != nil {
		return "", err
	}
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password)), nil
}

func (p *Program) userPassword(user, file string) (string, error) {
	if p.IsTyped(file) {
		password, _, err := p.askPassword(user)
		return password, err
	}
	if file != "" {
		password, err := p.ReadSecret(file)
		if err != nil {
			return "", fmt.Errorf("--password-file: %w", err)
		}
		return password, nil
	}
	if password := p.Getenv("JETON_PASSWORD"); password != "" {
		return password, nil
	}
	password, asked, err := p.askPassword(user)
	if err == nil && !asked {
		err = UsageErrorf("the password of %s is missing: give --password-file, - for stdin, or JETON_PASSWORD", user)
	}
	return password, err
}

// AddTrustedCAs returns a client that trusts the cluster's CAs too, if c was given CAs to trust.
// During a rotation, the nodes switch to certificates from the new CA.
func (c *Client) AddTrustedCAs(cas string) *Client {
	transport, ok := c.HTTP.Transport.(*http.Transport)
	if !ok || transport.TLSClientConfig.RootCAs == nil {
		return c
	}
	roots := transport.TLSClientConfig.RootCAs.Clone()
	if !roots.AppendCertsFromPEM([]byte(cas)) || roots.Equal(transport.TLSClientConfig.RootCAs) {
		return c
	}
	next := transport.Clone()
	next.TLSClientConfig.RootCAs = roots
	next.DialTLSContext = dialTLS(transport.DialContext, next.TLSClientConfig)
	h, other := *c.HTTP, *c // a request to a slow node may still be using c
	h.Transport, other.HTTP = next, &h
	c, _ = other.to(c.Nodes...) // these addresses were accepted before
	return c
}
