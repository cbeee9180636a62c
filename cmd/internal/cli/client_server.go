package cli

import (
	"cmp"
	"log/slog"
	"strings"

	jetonclient "jeton/client"
)

// Directory is a directory that `jeton enroll` has written.
type Directory interface {
	// Locator returns a function for jetonclient.Config.Locate.
	Locator(log *slog.Logger) func() (jetonclient.Location, error)
	URLFile() string
	DNSFile() string
}

// ServerClient is AnonymousClient for a command that keeps running. Its API follows the CA file or the enrolled
// directory, and sends token, which may be nil.
// Use only API and the methods that explain its errors.
func (p *Program) ServerClient(f ClientFlags, token jetonclient.Source, log *slog.Logger) (_ *Client, err error) {
	c := &Client{Unattended: true, remembered: f.rememberedURL != "", enrolled: f.Enrolled != nil, flags: f.Words(), URLFromEnv: p.urlFromEnv(f.url), progress: p.progress}
	c.staleCAAdvice = p.staleCAAdvice(f)
	c.HTTP = p.httpClientFor(nil) // tells Where about proxies
	config := jetonclient.Config{CAFile: p.caFile(f), Token: token, Dialer: p.Machine.Dialer(ConnectTimeout), Logger: log, AllowPlainHTTP: p.AllowsPlainHTTP(f)}
	if f.Enrolled == nil {
		config.URL = strings.Join(p.Addresses(f), ",")
		if c.Nodes, err = parseURLs(p.Addresses(f)); err != nil {
			return nil, err
		}
		if f.SendsSession && len(c.Nodes) > 1 { // CheckedSession checks only one address
			config.Locate = func() (jetonclient.Location, error) {
				s, _ := p.storedSession(c) // CheckedSession reports the error
				return jetonclient.Location{URL: config.URL, ClusterUUID: s.ClusterUUID}, nil
			}
		}
	} else {
		config.DNSFile = f.Enrolled.DNSFile()
		locate := f.Enrolled.Locator(log)
		config.Locate = func() (at jetonclient.Location, err error) {
			if at, err = locate(); err == nil {
				_, err = parseURLs(strings.Split(at.URL, ","))
			}
			return at, err
		}
		if f.url == "" {
			c.urlFile = f.Enrolled.URLFile()
		}
	}
	if c.API, err = jetonclient.New(config); err != nil {
		_, withFlags := p.trustedCAs(f)
		return nil, cmp.Or[error](withFlags, &explainedError{strings.TrimPrefix(err.Error(), "jeton: "), err})
	}
	return c, nil
}
