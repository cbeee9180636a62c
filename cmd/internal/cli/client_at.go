package cli

import (
	"net/url"
	"strings"
)

// ClientAt makes a client without credentials, whatever the environment says. It trusts the certificates in cas,
// which is PEM, or the system's if that is nil.
func (p *Program) ClientAt(addresses []string, cas []byte) (*Client, error) {
	nodes, err := parseURLs(addresses)
	if err != nil {
		return nil, err
	}
	return Client{HTTP: p.httpClientFor(cas), Unattended: true, allowPlainHTTP: p.AllowsPlainHTTP(ClientFlags{})}.to(nodes...)
}

// AddressCorrection says how to correct the form of a node's address, or returns "" if the form is right. It does
// not repeat the address, which may contain a password.
func AddressCorrection(address string) string {
	u, err := url.Parse(address)
	switch {
	case address == "":
		return "remove the extra comma"
	case strings.Trim(address, "\"'`“”‘’") != address:
		return "remove the quotes"
	case strings.Contains(address, "@"): // a slash in the password would make the rest a path
		return "it must not contain a password: use --user and --password-file"
	case !strings.Contains(address, "://"), err == nil && u.Scheme != "http" && u.Scheme != "https":
		return "begin it with http:// or https://"
	case err != nil || u.Host == "" || u.RawQuery != "" || u.Fragment != "":
		return "give only a host and a numeric port, and put commas between addresses"
	}
	return ""
}

func parseURLs(addresses []string) (nodes []*url.URL, err error) {
	nodes = make([]*url.URL, len(addresses))
	for i, address := range addresses {
		if nodes[i], err = parseURL(strings.TrimSpace(address)); err != nil {
			return nil, err
		}
	}
	return nodes, nil
}
