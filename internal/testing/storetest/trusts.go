package storetest

import (
	"strings"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/testissuer"
	"jeton/model/trust"
	"jeton/store/trusts"
)

var MainBranch = trust.Trust{Issuer: "ci", Claims: map[string]string{"repository_id": "42", "ref": "refs/heads/main", "event_name": "push"}}

// WithIssuer gives the cluster its name, the account apps/worker, and the issuer ci with pasted keys.
func (n *Node) WithIssuer() *Node {
	n.World.T.Helper()
	n.Propose(&fsm.PutSettings{Issuer: new("https://jeton.example")})
	n.PutWorker(true, "read")
	n.StoreIssuer("ci", trust.Issuer{Preset: trust.GitHub, JWKS: testissuer.Offline("", "ES256").JWKS()})
	return n
}

// StoreIssuer puts an issuer as the superuser.
func (n *Node) StoreIssuer(name string, settings trust.Issuer) (created bool) {
	n.World.T.Helper()
	created, _, err := n.PutIssuer(n.World.T.Context(), Elastic, name, settings)
	if err != nil {
		n.World.T.Fatal(err)
	}
	return created
}

// ShownIssuer returns an issuer as listings show it.
func (n *Node) ShownIssuer(name string) trust.IssuerInfo {
	n.World.T.Helper()
	list, err := n.Issuers(n.World.T.Context(), Elastic, trusts.IssuerFilter{Name: name})
	if err != nil || len(list) != 1 {
		n.World.T.Fatal(list, err)
	}
	return list[0]
}

// PutTrustAs puts the trust NAMESPACE/SERVICE/NAME.
func (n *Node) PutTrustAs(who auth.Identity, path string, settings trust.Trust) error {
	parts := strings.Split(path, "/")
	_, _, err := n.PutTrust(n.World.T.Context(), who, parts[0], parts[1], parts[2], settings)
	return err
}

func (n *Node) ExpectTrusts(who auth.Identity, f trusts.TrustFilter, want string) {
	n.World.T.Helper()
	list, err := n.Trusts(n.World.T.Context(), who, f)
	var names []string
	for _, t := range list {
		names = append(names, t.Account+"/"+t.Name)
	}
	if got := strings.Join(names, " "); got != want || err != nil {
		n.World.T.Errorf("%+v lists %q, %v; want %q", f, got, err, want)
	}
}
