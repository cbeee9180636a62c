package cli

import (
	"cmp"
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"jeton/node/settings"
)

// LocalFlags say where the node on this machine is. The environment, and then the node's
// settings, give what no flag does.
type LocalFlags struct {
	url    string
	caCert string
	Config ConfigFlags
	// Anonymous is set by a command that sends no credential, and so needs no TLS.
	Anonymous bool
}

func (f *LocalFlags) Register(flags *pflag.FlagSet) {
	flags.StringVar(&f.url, "url", "", "`URL` of the node (JETON_URL)")
	flags.StringVar(&f.caCert, "cacert", "", "`file` with the CA certificates to trust (JETON_CACERT; default path.data/ca.crt, unless the node has a certificate of its own)")
	f.Config.Register(flags)
}

// LocalClient makes a client without credentials for the node on this machine.
func (p *Program) LocalClient(f LocalFlags, timeout time.Duration) (*Client, error) {
	address, _, _ := strings.Cut(cmp.Or(f.url, p.Getenv("JETON_URL")), ",") // of several nodes, the first
	ca := cmp.Or(f.caCert, p.Getenv("JETON_CACERT"))
	noCA := false
	if address == "" || strings.HasPrefix(address, "https:") && ca == "" {
		dir, err := p.SettingsDir(f.Config)
		if err != nil {
			return nil, err
		}
		s, _, err := settings.Load(dir, f.Config.Settings, p.Environ)
		if err != nil {
			return nil, err
		}
		address = cmp.Or(address, localURL(s))
		ca = cmp.Or(ca, ownCA(s))
		noCA = ca == "" && s.HTTPSSLCertificate == ""
	}
	base, err := parseURL(address)
	if err != nil {
		return nil, err
	}
	h, err := p.newHTTPClient(ca)
	if err != nil {
		return nil, err
	}
	h.Timeout = timeout
	return Client{HTTP: h, NoCA: noCA, URLFromEnv: p.urlFromEnv(f.url), warnings: &nodeWarnings{p: p}, allowPlainHTTP: f.Anonymous || p.AllowsPlainHTTP(ClientFlags{})}.to(base)
}

// localURL is the address of a node with these settings, from its own machine.
func localURL(s settings.Settings) string {
	u := url.URL{Scheme: "http", Host: s.HTTPBind()}
	if s.HTTPTLS() {
		u.Scheme = "https"
	}
	if bind, err := netip.ParseAddrPort(u.Host); err == nil && bind.Addr().IsUnspecified() {
		_, port, _ := net.SplitHostPort(u.Host)
		u.Host = net.JoinHostPort("127.0.0.1", port)
	}
	return u.String()
}

// ownCA is the file with the cluster's CA certificate. It is "" if the node has not joined a
// cluster yet, or uses a certificate of its own for clients.
func ownCA(s settings.Settings) string {
	path := filepath.Join(s.PathData, "ca.crt")
	if _, err := os.Stat(path); s.HTTPSSLCertificate != "" || errors.Is(err, fs.ErrNotExist) {
		return ""
	}
	return path
}
