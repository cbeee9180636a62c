package identity

import (
	"context"
	"crypto/x509"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/httpapi/response"
	"jeton/internal/system/localfile"
	"jeton/model/token"
)

// UpdateAddresses adds the addresses of new members to the directory, drops those of removed members, and reports
// whether it did. Without TLS it does nothing, because anybody on the network could then name an address. Its error
// is about the directory, and warn gets the problems with the nodes.
func (f *Flag) UpdateAddresses(ctx context.Context, p *cli.Program, c *client.Client, warn func(string)) (replaced bool, err error) {
	if f.dir == "" || !strings.HasPrefix(c.URL(), "https:") {
		return false, nil
	}
	var (
		before snapshot
		value  token.Bearer
	)
	ctx, err = c.Pin(ctx, func() (err error) {
		if before, err = takeSnapshot(f.path); err == nil {
			value, err = readToken(f.path)
		}
		return err
	})
	if err != nil {
		return false, err
	}
	listed, err := parseURLFile(f.URLFile(), before.urls)
	if err != nil {
		return false, err
	}
	recorded, cas := parseRecord(before.record), before.trusted()
	cluster, verifier, err := fetchMembers(ctx, c, value)
	switch {
	case errors.Is(err, client.ErrUnauthenticated) && recorded.UUID != "":
		// A different cluster may have taken a removed member's address, and would refuse the token for good.
		foreign := among(among(listed, recorded.Members), []string{c.URL()})
		if len(foreign) == 0 || len(statingUUID(ctx, p, foreign, cas, recorded.UUID)) > 0 || len(statingUUID(ctx, p, without(listed, foreign), cas, recorded.UUID)) == 0 {
			return false, nil
		}
		return f.store(before, recorded, nil, foreign)
	case err != nil && !errors.Is(err, client.ErrUnauthenticated) && !errors.Is(err, client.ErrUnavailable):
		warn("cannot learn the nodes' addresses: " + err.Error())
		return false, nil
	case verifier == nil, f.fixedURL != "" && cluster.UUID != recorded.UUID: // --url may name a restored copy of the cluster
		return false, nil
	case f.fixedCA:
		cas = trust{others: []*x509.Certificate{verifier}}.encode()
	}

	added := statingUUID(ctx, p, without(cluster.Members, listed), cas, cluster.UUID)
	for _, u := range without(cluster.Members, slices.Concat(listed, added, recorded.Members)) {
		warn("the member at " + u + " is not added to " + f.URLFile() + " yet; check that this machine reaches it, and that its certificate has that address")
	}
	removed := without(among(listed, recorded.Members), cluster.Members)
	// The record names a removed member until its address is gone from the urlFile, so a crash loses nothing.
	recorded.UUID, recorded.Members = cluster.UUID, slices.Concat(cluster.Members, removed)
	if len(removed) > 0 && len(added) == 0 && len(statingUUID(ctx, p, without(listed, removed), cas, cluster.UUID)) == 0 {
		removed = nil
	}
	return f.store(before, recorded, added, removed)
}

// store writes the record and the changes of the urlFile, and reports whether the urlFile has changed.
func (f *Flag) store(before snapshot, r record, added, removed []string) (replaced bool, err error) {
	moved := len(added)+len(removed) > 0
	if !moved && r.encode() == before.record {
		return false, nil
	}
	written, err := before.ifUnchanged(func() error {
		// Without the record, the machine only keeps some addresses for too long.
		_ = localfile.WriteLike(filepath.Join(f.path, recordFile), filepath.Join(f.path, urlFile), []byte(r.encode()))
		if !moved {
			return nil
		}
		return f.replace(urlFile, []byte(editURLFile(before.urls, added, removed)))
	})
	return moved && written, err
}

// among returns the URLs that are also among the others.
func among(urls, others []string) []string { return without(urls, without(urls, others)) }

// without returns the URLs that are not among the others.
func without(urls, others []string) []string {
	return slices.DeleteFunc(slices.Clone(urls), func(u string) bool {
		return slices.ContainsFunc(others, func(other string) bool {
			return strings.EqualFold(strings.TrimRight(u, "/"), strings.TrimRight(other, "/"))
		})
	})
}

// fetchMembers returns what a node says about its cluster, and the CA that has verified the node. That CA is nil after
// an error, without TLS, and if a proxy hides the path.
func fetchMembers(ctx context.Context, c *client.Client, value token.Bearer) (record, *x509.Certificate, error) {
	stated, verifier, err := get[response.Addresses](ctx, c, "/_jeton/addresses", bearer(value))
	if errors.Is(err, client.ErrNotFound) {
		return record{}, nil, nil
	}
	if err != nil || stated.ClusterUUID == "" {
		return record{}, nil, err
	}
	r := record{UUID: stated.ClusterUUID}
	for _, address := range stated.Addresses {
		r.Members = append(r.Members, "https://"+address)
	}
	return r, verifier, nil
}

// statingUUID returns the https URLs at which a node states the UUID. It sends no credentials: a company's CA
// verifies many servers, so a valid certificate identifies no cluster.
func statingUUID(ctx context.Context, p *cli.Program, urls []string, cas []byte, uuid string) []string {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	passed := make([]string, len(urls))
	var probes sync.WaitGroup
	for i, u := range urls {
		c, err := p.ClientAt([]string{u}, cas)
		if err != nil || c.Base().Scheme != "https" {
			continue
		}
		probes.Go(func() {
			defer c.HTTP.CloseIdleConnections()
			if info, err := c.API.LoginInfo(ctx); err == nil && info.ClusterUUID == uuid {
				passed[i] = u
			}
		})
	}
	probes.Wait()
	return slices.DeleteFunc(passed, func(u string) bool { return u == "" })
}
