package cli

import (
	"crypto/x509"
	"net/http"
	"net/url"
)

// ClientAt makes a client without credentials, whatever the environment says. Without cas, it trusts the system's.
func (p *Program) ClientAt(addresses []string, cas []*x509.Certificate) (*Client, error) {
	nodes, err := parseURLs(addresses)
	if err != nil {
		return nil, err
	}
	h, err := p.newHTTPClient("")
	if err != nil {
		return nil, err
	}
	if len(cas) > 0 {
		roots := x509.NewCertPool()
		for _, ca := range cas {
			roots.AddCert(ca)
		}
		h.Transport.(*http.Transport).TLSClientConfig.RootCAs = roots
	}
	return Client{HTTP: h, Unattended: true}.to(nodes...)
}

// CheckAddresses returns an error unless each address could be that of a node.
func CheckAddresses(addresses []string) error {
	_, err := parseURLs(addresses)
	return err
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
