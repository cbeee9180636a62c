package storetest

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/auth/budget"
	"jeton/fsm"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
	"jeton/model/workload"
	"jeton/store/oauth"
	"jeton/store/records"
	"jeton/store/tokens"
)

func Basic(name, password string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(name+":"+password))
}

func Bearer(account, name, secret string) string {
	namespace, service, _ := strings.Cut(account, "/")
	b := token.Bearer{Namespace: namespace, Service: service, Name: name, Secret: token.SecretFrom(secret)}
	return "Bearer " + b.Encode()
}

func Presented(b token.Bearer) string { return "Bearer " + b.Encode() }

func BadToken(account, name string) *auth.AuthenticationError {
	return &auth.AuthenticationError{Kind: auth.BadServiceToken, Principal: account, TokenName: name}
}

// ExpectAccepted returns the identity for the header.
func (n *Node) ExpectAccepted(authorization string) auth.Identity {
	n.World.T.Helper()
	who, err := n.Authenticate(n.World.T.Context(), authorization, "")
	if err != nil {
		n.World.T.Fatalf("not authenticated: %v", err)
	}
	return who
}

func (n *Node) ExpectRefused(authorization string, want *auth.AuthenticationError) {
	n.World.T.Helper()
	who, err := n.Authenticate(n.World.T.Context(), authorization, "")
	if !reflect.DeepEqual(who, auth.Identity{}) {
		n.World.T.Errorf("authenticated as %s", who.Username)
	}
	ExpectError(n.World.T, err, want)
}

// ExpectUndecided checks that the caller hears neither yes nor no.
func (n *Node) ExpectUndecided(authorization string, want error) {
	n.World.T.Helper()
	who, err := n.Authenticate(n.World.T.Context(), authorization, "")
	if !errors.Is(err, want) || !reflect.DeepEqual(who, auth.Identity{}) {
		n.World.T.Errorf("as [%s], %v; want %v", who.Username, err, want)
	}
}

// ExpectIdentity compares what callers see of two identities, apart from Issued.
func ExpectIdentity(t *testing.T, got, want auth.Identity) {
	t.Helper()
	got.Issued = 0
	for field, value := range reflect.ValueOf(got).Fields() {
		if wanted := reflect.ValueOf(want).FieldByIndex(field.Index); field.IsExported() && !reflect.DeepEqual(value.Interface(), wanted.Interface()) {
			t.Errorf("the identity's %s is %+v, want %+v", field.Name, value, wanted)
		}
	}
	if got.RoleLimit() != nil {
		t.Errorf("the identity is limited to the roles %v", got.RoleLimit())
	}
}

func (n *Node) Eventually(condition func() bool) {
	n.World.T.Helper()
	testkit.Eventually(n.World.T, "the condition", condition)
}

func (n *Node) SetBudget(bytes int64) {
	n.World.T.Helper()
	n.Propose(&fsm.PutSettings{Was: n.State.Current().Settings().Version, Budget: &bytes})
}

// Fill repeats a change until the budget refuses it, and returns how often it worked.
func Fill(t *testing.T, change func(i int) error) (accepted int) {
	t.Helper()
	for ; accepted < 5000; accepted++ {
		if err := change(accepted); err != nil {
			testkit.WantError(t, err, "[namespace.budget]")
			return accepted
		}
	}
	t.Fatal("the budget refused nothing")
	return 0
}

func (n *Node) Usages(who auth.Identity) []budget.Usage {
	n.World.T.Helper()
	report, err := n.Budgets(n.World.T.Context(), who)
	if err != nil {
		n.World.T.Fatal(err)
	}
	return report.Namespaces
}

// StoreService stores settings without checking them, which is quicker for large ones.
func (n *Node) StoreService(name, settings string) {
	n.World.T.Helper()
	n.Propose(&fsm.PutRecord{Record: fsm.Record{Kind: fsm.ServiceKind, Name: name, Fields: fsm.Fields{Level: fsm.GenericLevel, JSON: []byte(settings)}}})
}

func (n *Node) ExpectNoHashNeeded(authorization string) {
	n.World.T.Helper()
	if err := n.WithoutHashing(authorization); err != nil {
		n.World.T.Errorf("not decided without a hash: %v", err)
	}
}

func Delegating(names, roles string) string {
	return `{"global":{"service_account":{"manage":{"names":[` + names + `],"roles":[` + roles + `]}}}}`
}

// Shop is a cluster in which the user ann manages shop/* and may grant shop-*.
func Shop(t *testing.T) (n *Node, ann auth.Identity) {
	n = OneNode(t)
	n.StoreRole("shop-admin", Delegating(`"shop/*"`, `"shop-*"`))
	n.StoreRole("shop-read", `{}`)
	n.StoreRole("billing-read", `{}`)
	return n, n.User("ann", "shop-admin")
}

func (n *Node) PutAs(who auth.Identity, principal string, roles ...string) error {
	namespace, service, _ := strings.Cut(principal, "/")
	_, err := n.PutServiceAccount(n.World.T.Context(), who, namespace, service, records.AccountSettings{Roles: roles, Enabled: true})
	return err
}

func (n *Node) TokenAs(who auth.Identity, principal, name string) error {
	namespace, service, _ := strings.Cut(principal, "/")
	_, err := n.CreateServiceToken(n.World.T.Context(), who, namespace, service, name, tokens.TokenOptions{})
	return err
}

func ExpectPermitted(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func ExpectOutside(t *testing.T, err error, reason string) {
	t.Helper()
	if refused, ok := errors.AsType[*auth.PermissionError](err); !ok || !strings.Contains(refused.Outside, reason) {
		t.Errorf("got %#v, want a refusal because of %q", err, reason)
	}
}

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

func GitHub(t testing.TB) *Platform {
	return PlatformOf(OneNode(t), "github", "https://github.example")
}

func (p *Platform) Apply(c fsm.Command) {
	p.Node.World.T.Helper()
	if code, _, err := p.Node.AsNode().Propose(p.Node.World.T.Context(), c); err != nil || !slices.Contains([]fsm.Code{fsm.OK, fsm.Replaced, fsm.Unchanged}, code) {
		p.Node.World.T.Fatalf("%T: outcome %q, %v", c, code, err)
	}
}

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

func (p *Platform) SignNow(claims testissuer.Claims) string {
	return p.Sign(claims.At(p.Node.World.Now))
}

func (p *Platform) Job() testissuer.Claims { return p.GitHub(ClusterURL).At(p.Node.World.Now) }

func (n *Node) AsBearer(value string) (auth.Identity, error) {
	return n.Authenticate(n.World.T.Context(), "Bearer "+value, "")
}

func (n *Node) Exchange(jwt, account string, scope ...string) (oauth.IssuedToken, error) {
	return n.ExchangeJWT(n.World.T.Context(), auth.Assertion{JWT: n.World.Secret(jwt), Account: account}, oauth.AccessRequest{Scope: scope})
}

func (n *Node) AccessTokenFor(jwt, account string, scope ...string) string {
	n.World.T.Helper()
	issued, err := n.Exchange(jwt, account, scope...)
	if err != nil {
		n.World.T.Fatal(err)
	}
	return issued.AccessToken
}

func ExpectRefusal(t testing.TB, err error, want string) string {
	t.Helper()
	if _, ok := errors.AsType[*auth.AuthenticationError](err); !ok || !strings.Contains(err.Error(), want) {
		t.Fatalf("error %v, want a refusal with %q", err, want)
	}
	return err.Error()
}

// AtGateway returns who the JWT passes as, or why it is refused.
func (p *Platform) AtGateway(jwt string, gateway auth.GatewayRequirement) string {
	who, err := p.Node.AuthenticateFor(p.Node.World.T.Context(), gateway, "Bearer "+jwt)
	if err != nil {
		return err.Error()
	}
	return who.Username + " " + who.Workload.Trust
}

const Orders, Billing = "https://orders.example", "https://billing.example"

// NarrowNode has the account apps/worker with the roles admin, read and write.
func NarrowNode(t testing.TB) *Node {
	n := TokenNode(t)
	n.Role("admin", "manage_security")
	n.Role("read", "monitor")
	n.Role("write", "manage")
	n.PutWorker(true, "admin", "read", "write")
	return n
}

// WorkerWithRoles returns the caller with a new token that is narrowed to the roles.
func (n *Node) WorkerWithRoles(roles []string) auth.Identity {
	n.World.T.Helper()
	return n.ExpectAccepted(Presented(n.CreateOwn("", tokens.TokenOptions{Roles: roles})))
}

func (n *Node) LimitedAccess(who auth.Identity, r oauth.AccessRequest) oauth.IssuedToken {
	n.World.T.Helper()
	i, err := n.CreateAccessTokenFor(n.World.T.Context(), who, r)
	if err != nil {
		n.World.T.Fatal(err)
	}
	n.World.Keep(i)
	return i
}

func ExpectCode(t testing.TB, err error, code, description string) {
	t.Helper()
	if e, ok := errors.AsType[*oauth.GrantError](err); !ok || e.Code != code || !strings.Contains(e.Description, description) {
		t.Errorf("%v, want %s: … %s …", err, code, description)
	}
}

func IsPermissionError(err error) bool {
	_, ok := err.(*auth.PermissionError)
	return ok
}
