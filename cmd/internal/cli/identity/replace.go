package identity

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/httpapi/response"
)

// checkCluster returns an error if the directory has an identity of a cluster other than uuid, and that identity may
// still work. A different UUID alone proves nothing, because a recovery or a restore changes it. cas verify the
// string's cluster.
func (d *directory) checkCluster(ctx context.Context, p *cli.Program, uuid string, cas trust) error {
	present, err := takeSnapshot(d.path)
	if err != nil {
		return err
	}
	recorded := parseRecord(present.record).UUID
	urls, _ := parseURLFile(urlFile, present.urls)
	if d.mayReplace || urls == nil || recorded == uuid || !exists(d.file(tokenFile)) {
		return nil
	}
	c, err := p.ClientAt(urls, present.trusted())
	if err != nil {
		return err
	}
	defer c.HTTP.CloseIdleConnections()
	info, _, err := get[client.LoginInfo](ctx, c.API, "/_jeton/login/info", nil)
	if err == nil && info.ClusterUUID == uuid {
		return nil
	}
	if err == nil {
		err = d.tryToken(ctx, c.API)
	}
	stored, _ := readTrust(d.file(caFile)) // empty without TLS
	switch {
	case err == nil:
		return fmt.Errorf("it has a working identity of a different cluster, at %s; choose a different directory, or add --replace", c.Base())
	case errors.Is(err, client.ErrUnauthenticated), errors.As(err, new(x509.UnknownAuthorityError)):
	case slices.ContainsFunc(stored.own, func(ca *x509.Certificate) bool { return slices.ContainsFunc(cas.own, ca.Equal) }):
		return nil // the cluster was recovered, or all of its nodes were replaced
	case recorded != "":
		return fmt.Errorf("it has an identity of a different cluster, which does not answer at %s; "+
			"if the string's cluster has taken its place, as after a restore, add --replace", c.Base())
	}
	p.Notef("warning: replacing an identity that may be of a different cluster, because it does not work at %s", c.Base())
	return nil
}

// tryToken returns nil if the client's cluster accepts the directory's present token.
func (d *directory) tryToken(ctx context.Context, c *client.Client) error {
	value, err := readToken(d.path)
	if err == nil {
		_, _, err = get[response.Renewal](ctx, c, "/_jeton/renewal", bearer(value))
	}
	return err
}
