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

// checkCluster reports whether the directory is known to be enrolled in the cluster uuid already. Without --replace, it
// returns an error if the directory has a different cluster's identity that may still work. A different UUID alone
// proves nothing, because a recovery or a restore changes it. cas verify the string's cluster.
func (d *directory) checkCluster(ctx context.Context, p *cli.Program, uuid string, cas trust) (same bool, err error) {
	present, err := takeSnapshot(d.path)
	if err != nil || !exists(d.file(urlFile)) || !exists(d.file(tokenFile)) {
		return false, err
	}
	recorded := parseRecord(present.record).UUID
	if recorded == uuid || d.mayReplace {
		return recorded == uuid, nil
	}
	urls, err := parseURLFile(urlFile, present.urls)
	if err == nil {
		same, err = d.tryIdentity(ctx, p, urls, present.trusted(), uuid)
	}
	stored, _ := readTrust(d.file(caFile)) // empty without TLS
	sharesCA := slices.ContainsFunc(stored.own, func(ca *x509.Certificate) bool { return slices.ContainsFunc(cas.own, ca.Equal) })
	broken := errors.Is(err, client.ErrUnauthenticated) || errors.As(err, new(x509.UnknownAuthorityError))
	switch {
	case same:
		return true, nil
	case err == nil:
		return false, fmt.Errorf("it has a working identity of a different cluster, at %s; choose a different directory, or add --replace", urls[0])
	case !broken && !sharesCA && recorded != "":
		return false, fmt.Errorf("it has an identity of a different cluster, which does not answer at the addresses in its file %s; "+
			"if the string's cluster has taken its place, as after a restore, add --replace", urlFile)
	}
	p.Notef("warning: replacing an identity that does not work, and may be of a different cluster")
	return false, nil
}

// tryIdentity reports whether the directory's addresses lead to the cluster uuid. If they do not, the error is nil
// only if their cluster accepts the directory's present token.
func (d *directory) tryIdentity(ctx context.Context, p *cli.Program, urls []string, cas []byte, uuid string) (same bool, err error) {
	c, err := p.ClientAt(urls, cas)
	if err != nil {
		return false, err
	}
	defer c.HTTP.CloseIdleConnections()
	info, _, err := get[client.LoginInfo](ctx, c.API, "/_jeton/login/info", nil)
	if err != nil || info.ClusterUUID == uuid {
		return err == nil, err
	}
	value, err := readToken(d.path)
	if err == nil {
		_, _, err = get[response.Renewal](ctx, c.API, "/_jeton/renewal", bearer(value))
	}
	return false, err
}
