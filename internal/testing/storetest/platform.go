package storetest

import (
	"cmp"
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/testissuer"
	"jeton/model/workload"
	"jeton/store/oauth"
)

const ClusterURL = "https://jeton.example"

// Platform is an issuer that a node knows by pasted keys.
type Platform struct {
	*testissuer.Issuer
	Node *Node
	Name string
}

// PlatformOf adds an issuer, and the accounts apps/deploy and apps/other with two roles.
func PlatformOf(n *Node, name, url string) *Platform {
	p := &Platform{testissuer.Offline(url, "ES256"), n, name}
	p.Publish(nil)
	for _, role := range []string{"read", "write"} {
		p.Apply(&fsm.PutRole{Role: fsm.Role{Name: role, Descriptor: []byte(`{}`)}})
	}
	p.Account("apps/deploy", false)
	p.Account("apps/other", false)
	return p
}

// GitHub returns a platform that a new cluster of one node has as an issuer.
func GitHub(t testing.TB) *Platform {
	return PlatformOf(OneNode(t), "github", "https://github.example")
}

func (p *Platform) Apply(c fsm.Command) {
	p.Node.World.T.Helper()
	if code, _, err := p.Node.AsNode().Propose(p.Node.World.T.Context(), c); err != nil || !slices.Contains([]fsm.Code{fsm.OK, fsm.Replaced, fsm.Unchanged}, code) {
		p.Node.World.T.Fatalf("%T: outcome %q, %v", c, code, err)
	}
}

// Account puts an account with the roles read and write.
func (p *Platform) Account(name string, disabled bool) {
	p.Apply(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: name, Roles: []string{"read", "write"}, Disabled: disabled}})
}

// Publish stores the issuer with a key set; nil is its current one.
func (p *Platform) Publish(jwks []byte) {
	if jwks == nil {
		jwks = p.JWKS()
	}
	p.Node.World.Later(time.Second)
	p.Apply(&fsm.PutIssuer{Issuer: fsm.Issuer{
		Name: p.Name, ID: rand.Text(), URL: p.URL, Audience: ClusterURL, Pasted: true, Keys: p.Stored(jwks), Created: p.Node.World.Now.UnixMilli(),
	}})
}

// Stored returns the records of a key set.
func (p *Platform) Stored(jwks []byte) (stored []fsm.IssuerKey) {
	keys, _, err := workload.ParseKeySet(jwks)
	if err != nil {
		p.Node.World.T.Fatal(err)
	}
	for _, key := range keys {
		stored = append(stored, fsm.IssuerKey{Thumbprint: key.Thumbprint, JWK: key.JWK})
	}
	return stored
}

// Trust stores a trust, by default the trust main of apps/deploy. Each condition is NAME=VALUE.
func (p *Platform) Trust(t fsm.Trust, conditions ...string) {
	t.Account, t.Name, t.ID, t.Issuer, t.Claims = cmp.Or(t.Account, "apps/deploy"), cmp.Or(t.Name, "main"), rand.Text(), p.Name, map[string]string{}
	for _, c := range conditions {
		name, value, _ := strings.Cut(c, "=")
		t.Claims[name] = value
	}
	p.Apply(&fsm.PutTrust{Trust: t})
}

// SignNow returns a JWT with these claims that is valid at the world's time.
func (p *Platform) SignNow(claims testissuer.Claims) string {
	return p.Sign(claims.At(p.Node.World.Now))
}

// Job returns the claims of a GitHub job.
func (p *Platform) Job() testissuer.Claims { return p.GitHub(ClusterURL).At(p.Node.World.Now) }

// AtGateway returns who the JWT passes as, or why it is refused.
func (p *Platform) AtGateway(jwt string, gateway auth.GatewayRequirement) string {
	who, err := p.Node.AuthenticateFor(p.Node.World.T.Context(), gateway, "Bearer "+jwt)
	if err != nil {
		return err.Error()
	}
	return who.Username + " " + who.Workload.Trust
}

// AsBearer authenticates a bearer token.
func (n *Node) AsBearer(value string) (auth.Identity, error) {
	return n.Authenticate(n.World.T.Context(), "Bearer "+value, "")
}

// Exchange exchanges a JWT for an access token.
func (n *Node) Exchange(jwt, account string, scope ...string) (oauth.IssuedToken, error) {
	return n.ExchangeJWT(n.World.T.Context(), auth.Assertion{JWT: n.World.Secret(jwt), Account: account}, oauth.AccessRequest{Scope: scope})
}

// AccessTokenFor is Exchange for a JWT that must be accepted.
func (n *Node) AccessTokenFor(jwt, account string, scope ...string) string {
	n.World.T.Helper()
	issued, err := n.Exchange(jwt, account, scope...)
	if err != nil {
		n.World.T.Fatal(err)
	}
	return issued.AccessToken
}

// ExpectRefusal checks that err refuses a credential with that text.
func ExpectRefusal(t testing.TB, err error, want string) string {
	t.Helper()
	if _, ok := errors.AsType[*auth.AuthenticationError](err); !ok || !strings.Contains(err.Error(), want) {
		t.Fatalf("error %v, want a refusal with %q", err, want)
	}
	return err.Error()
}
