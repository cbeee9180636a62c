package cli

import (
	"cmp"
	"log/slog"
	"net/url"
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
// directory, and sends token, which may be nil. Unless allow is nil, it must accept each node's address.
// Use only API and the methods that explain its errors.
func (p *Program) ServerClient(f ClientFlags, token jetonclient.Source, allow func(*url.URL) error, log *slog.Logger) (_ *Client, err error) {
	c := &Client{Unattended: true, remembered: f.rememberedURL != "", enrolled: f.Enrolled != nil, flags: f.Words(), URLFromEnv: p.urlFromEnv(f.url), progress: p.progress}
	c.staleCAAdvice = p.staleCAAdvice(f)
	c.HTTP = p.httpClientFor(nil) // tells Where about proxies
	config := jetonclient.Config{CAFile: p.caFile(f), Token: token, Dialer: p.Machine.Dialer(ConnectTimeout), Logger: log}
	if f.Enrolled == nil {
		config.URL = strings.Join(p.Addresses(f), ",")
		if c.Nodes, err = allowedURLs(config.URL, allow); err != nil {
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
				_, err = allowedURLs(at.URL, allow)
			}
			return at, err
		}
		if f.url == "" {
			c.urlFile = f.Enrolled.URLFile()
		}
	}
	if c.API, err = jetonclient.New(config); err != nil {
		_, withFlags := p.trustedCAs(f)
		return nil, cmp.Or(withFlags, c.Explained(err))
	}
	return c, nil
}

func allowedURLs(addresses string, allow func(*url.URL) error) (nodes []*url.URL, err error) {
	for address := range strings.SplitSeq(addresses, ",") {
		node, err := parseURL(strings.TrimSpace(address))
		if err == nil && allow != nil {
			err = allow(node)
		}
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, node)
	}
	return nodes, nil
}
