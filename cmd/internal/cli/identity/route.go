package identity

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/model/token"
)

// A node knows only its members' addresses and its own CA. The person who creates a string also knows an address
// that works from outside, and the company's CA, so the command adds those. The machine then sorts out the addresses.

const probeTimeout = 3 * time.Second

// Route is how a person has reached the cluster.
type Route struct {
	urls []string
	ca   *x509.Certificate // nil without TLS
}

// RouteOf finds out which CA verifies the client's nodes.
func RouteOf(ctx context.Context, c *cli.Client) (r Route, err error) {
	for _, node := range c.Nodes {
		r.urls = append(r.urls, node.String())
	}
	_, r.ca, err = fetchCAs(ctx, c.API)
	return r, c.Explained(err)
}

// AddTo returns a node's enrollment string with the route.
func (r Route) AddTo(text client.Secret) client.Secret {
	e, err := token.ParseEnrollment(text.Reveal())
	if err != nil { // of a later release; `jeton enroll` has flags for what it may lack
		return text
	}
	members := slices.DeleteFunc(e.URLs, func(u string) bool {
		return slices.Contains(r.urls, u) || r.ca != nil && !strings.HasPrefix(u, "https:")
	})
	e.URLs = slices.Concat(r.urls, members)
	if r.ca != nil && !slices.ContainsFunc(e.CAs, func(der []byte) bool { return slices.Equal(der, r.ca.Raw) }) {
		e.CAs, e.ExternalCA = [][]byte{r.ca.Raw}, true
	}
	return client.Secret(e.Encode())
}

// trustedCAs returns the certificates of a file, or else those of the string. It returns none for a CA that this
// machine trusts anyway, so that the system's updates replace it.
func trustedCAs(e token.Enrollment, path string) (trust, error) {
	if path != "" {
		t, err := readTrust(path)
		if err == nil && t.encode() == nil {
			err = fmt.Errorf("%s contains no PEM certificate", path)
		}
		return t, err
	}
	cas, err := x509.ParseCertificates(slices.Concat(e.CAs...))
	switch {
	case err != nil:
		return trust{}, token.ErrDamagedEnrollment
	case !e.ExternalCA:
		return trust{own: cas}, nil
	}
	return trust{others: slices.DeleteFunc(cas, func(ca *x509.Certificate) bool {
		_, err := ca.Verify(x509.VerifyOptions{KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
		return err == nil
	})}, nil
}

// usableURLs returns the client's addresses without those that can never work from this machine. One that does not
// answer stays, because its node may only be down.
func usableURLs(ctx context.Context, p *cli.Program, c *cli.Client) (urls []string) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	nodes, failures := c.ForEachAddress(), make([]error, len(c.Nodes))
	var probes sync.WaitGroup
	for i, node := range nodes {
		probes.Go(func() { _, failures[i] = node.API.LoginInfo(ctx) })
	}
	probes.Wait()
	remote := !client.IsLoopback(c.Base().Hostname()) // that node has enrolled the machine
	for i, err := range failures {
		switch node := c.Nodes[i]; {
		case err == nil, *node == *c.Base():
			urls = append(urls, node.String())
		case remote && client.IsLoopback(node.Hostname()): // the string was created on a node, or through a tunnel
		case errors.As(err, new(x509.HostnameError)), errors.As(err, new(x509.UnknownAuthorityError)), errors.Is(err, http.ErrSchemeMismatch):
			p.Notef("warning: %s is left out, because it has no certificate for that address from the same CA", node)
		default:
			urls = append(urls, node.String())
			p.Notef("warning: %s does not answer this machine; if it never will, remove it from the directory's file %s", node, urlFile)
		}
	}
	return urls
}
