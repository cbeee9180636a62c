package cli

import (
	"net/netip"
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
	return Client{HTTP: p.httpClientFor(cas), Unattended: true}.to(nodes...)
}

// CheckAddresses returns an error unless each address could be that of a node.
func CheckAddresses(addresses []string) error {
	_, err := parseURLs(addresses)
	return err
}

// IsLoopback reports whether the host of a URL names this machine.
func IsLoopback(host string) bool {
	address, _ := netip.ParseAddr(host) // the zero address is not loopback
	return address.IsLoopback() || strings.EqualFold(host, "localhost")
}

func parseURLs(addresses []string) (nodes []*url.URL, err error) {
	nodes = make([]*url.URL, len(addresses))
	for i, address := range addresses {
		if nodes[i], err = parseURL(address); err != nil {
			return nil, err
		}
	}
	return nodes, nil
}
