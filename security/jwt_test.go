package security

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/auth/audit"
	"jeton/fsm"
	"jeton/internal/testing/testissuer"
	"jeton/model/token"
	"jeton/model/workload"
)

const clusterURL = "https://jeton.example"

// platform is an issuer that a node knows by pasted keys.
type platform struct {
	*testissuer.Issuer
	n    *node
	name string
}

// platformOf adds an issuer, and the accounts apps/deploy and apps/other with two roles.
func platformOf(n *node, name, url string) *platform {
	p := &platform{testissuer.Offline(url, "ES256"), n, name}
	p.publish(nil)
	for _, role := range []string{"read", "write"} {
		p.apply(&fsm.PutRole{Role: fsm.Role{Name: role, Descriptor: []byte(`{}`)}})
	}
	p.account("apps/deploy", false)
	p.account("apps/other", false)
	return p
}

func github(t testing.TB) *platform {
	return platformOf(oneNode(t), "github", "https://github.example")
}

func (p *platform) apply(c fsm.Command) {
	p.n.world.T.Helper()
	if code, _, err := p.n.AsNode().Propose(p.n.world.T.Context(), c); err != nil || !slices.Contains([]fsm.Code{fsm.OK, fsm.Replaced, fsm.Unchanged}, code) {
		p.n.world.T.Fatalf("%T: outcome %q, %v", c, code, err)
	}
}

func (p *platform) account(name string, disabled bool) {
	p.apply(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: name, Roles: []string{"read", "write"}, Disabled: disabled}})
}

// publish stores the issuer with a key set; nil is its current one.
func (p *platform) publish(jwks []byte) {
	if jwks == nil {
		jwks = p.JWKS()
	}
	p.n.world.Later(time.Second)
	p.apply(&fsm.PutIssuer{Issuer: fsm.Issuer{
		Name: p.name, ID: rand.Text(), URL: p.URL, Audience: clusterURL, Pasted: true, Keys: p.stored(jwks), Created: p.n.world.Now.UnixMilli(),
	}})
}

func (p *platform) stored(jwks []byte) (stored []fsm.IssuerKey) {
	keys, _, err := workload.ParseKeySet(jwks)
	if err != nil {
		p.n.world.T.Fatal(err)
	}
	for _, key := range keys {
		stored = append(stored, fsm.IssuerKey{Thumbprint: key.Thumbprint, JWK: key.JWK})
	}
	return stored
}

// trust stores a trust, by default the trust main of apps/deploy. Each condition is NAME=VALUE.
func (p *platform) trust(t fsm.Trust, conditions ...string) {
	t.Account, t.Name, t.ID, t.Issuer, t.Claims = cmp.Or(t.Account, "apps/deploy"), cmp.Or(t.Name, "main"), rand.Text(), p.name, map[string]string{}
	for _, c := range conditions {
		name, value, _ := strings.Cut(c, "=")
		t.Claims[name] = value
	}
	p.apply(&fsm.PutTrust{Trust: t})
}

func (p *platform) sign(claims testissuer.Claims) string { return p.Sign(claims.At(p.n.world.Now)) }

func (p *platform) job() testissuer.Claims { return p.GitHub(clusterURL).At(p.n.world.Now) }

func (n *node) asBearer(value string) (Identity, error) {
	return n.Authenticate(n.world.T.Context(), "Bearer "+value, "")
}

func (n *node) exchangeJWT(jwt, account string, scope ...string) (IssuedToken, error) {
	return n.ExchangeJWT(n.world.T.Context(), Assertion{n.world.Secret(jwt), account}, AccessRequest{Scope: scope})
}

func (n *node) accessTokenFor(jwt, account string, scope ...string) string {
	n.world.T.Helper()
	issued, err := n.exchangeJWT(jwt, account, scope...)
	if err != nil {
		n.world.T.Fatal(err)
	}
	return issued.AccessToken
}

// admits expects a bearer token to pass as "ACCOUNT TRUST ROLES".
func (n *node) admits(value, want string) {
	n.world.T.Helper()
	who, err := n.asBearer(value)
	if err != nil {
		n.world.T.Fatalf("refused: %v", err)
	}
	if got := fmt.Sprint(who.Username, " ", who.Workload.Trust, " ", who.Roles); got != want {
		n.world.T.Errorf("admitted as %q, want %q", got, want)
	}
}

// turnsAway expects a bearer token to be refused with a reason, which it returns.
func (n *node) turnsAway(value, want string) string {
	n.world.T.Helper()
	_, err := n.asBearer(value)
	return expectRefusal(n.world.T, err, want)
}

func expectRefusal(t testing.TB, err error, want string) string {
	t.Helper()
	if _, ok := errors.AsType[*AuthenticationError](err); !ok || !strings.Contains(err.Error(), want) {
		t.Fatalf("error %v, want a refusal with %q", err, want)
	}
	return err.Error()
}

const asDeploy = "apps/deploy main [read write]"

func TestTheTokensOfEachPlatformPassTheirTrust(t *testing.T) {
	for name, c := range map[string]struct {
		url        string
		claims     func(*platform) testissuer.Claims
		conditions string
	}{
		"GitHub":  {"https://a.example", func(p *platform) testissuer.Claims { return p.GitHub(clusterURL) }, "repository_id=42 ref=refs/heads/*"},
		"Forgejo": {"https://a.example/api/actions", func(p *platform) testissuer.Claims { return p.Forgejo(clusterURL) }, "repository_id=42"},
		"GitLab":  {"https://a.example", func(p *platform) testissuer.Claims { return p.GitLab(clusterURL) }, "project_id=42 runner_id=31 groups_direct=acme/platform"},
		"Google":  {"https://a.example", func(p *platform) testissuer.Claims { return p.Google(clusterURL) }, "email_verified=true /google/compute_engine/project_number=739419398126"},
		"a pod":   {"https://a.example/", func(p *platform) testissuer.Claims { return p.Kubernetes(clusterURL, "shop", "web") }, "/kubernetes.io/namespace=shop"},
		"SPIFFE":  {"spiffe://a.example", func(p *platform) testissuer.Claims { return p.SPIFFE(clusterURL, "/web") }, "sub=spiffe://a.example/web"},
	} {
		t.Run(name, func(t *testing.T) {
			p := platformOf(oneNode(t), "platform", c.url)
			p.trust(fsm.Trust{}, strings.Fields(c.conditions)...)
			jwt := p.SignAs("", c.claims(p).At(p.n.world.Now))
			p.n.admits(jwt, asDeploy)
			p.n.admits(p.n.accessTokenFor(jwt, ""), asDeploy)
		})
	}
}

func TestARefusalNamesTheClaimButNoValueOfATrust(t *testing.T) {
	p := github(t)
	p.n.turnsAway(p.Sign(p.job()), "there is none for its issuer")
	p.trust(fsm.Trust{}, "repository_id=42", "ref=refs/heads/hidden")
	for i := range 2 * 64 { // more than a refusal is compared with
		p.trust(fsm.Trust{Account: "apps/other", Name: fmt.Sprint("t", i)}, fmt.Sprint("repository_id=hidden", i), "ref=refs/heads/main")
	}
	wanted := p.job().With("ref", "refs/heads/hidden")
	for want, jwt := range map[string]string{
		"fails on the claim [ref]":              p.Sign(p.job()),
		"fails on the claim [repository_id]":    p.Sign(wanted.With("repository_id", "43")),
		"pull_request_target passes only":       p.Sign(wanted.With("event_name", "pull_request_target")),
		"for the audience [" + clusterURL + "]": p.Sign(wanted.With("aud", "https://github.com/acme")),
		"no claim [exp]":                        p.Sign(wanted.Without("exp")),
		"expired at":                            p.Sign(wanted.At(p.n.world.Now.Add(-5 * time.Minute))),
		"signature is not valid":                p.SignWithOtherKey(p.job()),
		"(kid [next])":                          p.SignAs("next", wanted),
		"algorithm [none]":                      testissuer.Unsigned(wanted),
		"algorithm [HS256]":                     p.SignWithPublicKey(wanted),
		"[https://github.example/] (claim":      p.Sign(wanted.With("iss", p.URL+"/")),
		"names no issuer":                       p.Sign(wanted.Without("iss")),
		"longer than":                           p.Sign(wanted.With("pad", strings.Repeat("x", maxCredential))),
	} {
		if reason := p.n.turnsAway(jwt, want); strings.Contains(reason, "hidden") || strings.Contains(reason, "apps/") {
			t.Errorf("the refusal reveals a trust: %s", reason)
		}
	}
	_, err := p.n.exchangeJWT(p.Sign(p.job()), "apps/other")
	expectRefusal(t, err, "no trust of the service account [apps/other]: it fails on the claim [repository_id]")
}

func TestClustersWithTheSameURLDoNotShareTrusts(t *testing.T) {
	const url = "https://kubernetes.default.svc.cluster.local"
	n := oneNode(t)
	staging, production := platformOf(n, "staging", url), platformOf(n, "production", url)
	production.trust(fsm.Trust{}, "/kubernetes.io/namespace=shop")
	pod := production.Kubernetes(clusterURL, "shop", "web").At(n.world.Now)
	n.admits(production.Sign(pod), asDeploy)
	n.turnsAway(staging.Sign(pod), "matches no trust")
	n.turnsAway(staging.SignAs(production.KeyID(), pod), "signature is not valid")
}

func TestAJWTOfSeveralAccountsMustNameOne(t *testing.T) {
	p := github(t)
	jwt := p.Sign(p.job())
	p.trust(fsm.Trust{}, "repository_id=42")
	p.n.admits(jwt, asDeploy)
	p.trust(fsm.Trust{Account: "apps/other"}, "repository_owner_id=7")
	p.n.turnsAway(jwt, "several service accounts")
	p.n.admits(p.n.accessTokenFor(jwt, "apps/other"), "apps/other main [read write]")
	p.account("apps/deploy", true)
	_, err := p.n.exchangeJWT(jwt, "")
	expectRefusal(t, err, "several service accounts")
	_, err = p.n.exchangeJWT(jwt, "apps/deploy")
	expectRefusal(t, err, "disabled")
}

func TestTheTrustOfAnotherTeamDoesNotLockAJWTOutOfItsGateway(t *testing.T) {
	p := github(t)
	jwt := p.Sign(p.job())
	p.trust(fsm.Trust{Name: "a", Roles: []string{"read"}}, "repository_id=42")
	p.trust(fsm.Trust{Name: "b", Roles: []string{"write"}}, "repository_id=42")
	p.trust(fsm.Trust{Account: "apps/other", Roles: []string{"read"}}, "repository_owner_id=7")
	for _, c := range []struct {
		gateway GatewayRequirement
		want    string // "": it is refused
	}{
		{requires(RequireAccount, "apps/deploy"), "apps/deploy a"},
		{requires(RequireAccount, "apps/other", "shop/*"), "apps/other main"},
		{requires(RequireRole, "write"), "apps/deploy b"},
		{requires(RequireRole, "read"), ""},
		{requires(RequireAccount, "apps/*"), ""},
		{requires(RequireAccount, "shop/*"), ""},
		{requires(RequirePrivilege, "shop:read"), ""},
	} {
		who, err := p.n.AuthenticateFor(t.Context(), GatewayRequirement{Conditions: c.gateway.Conditions}, "Bearer "+jwt)
		if c.want == "" {
			expectRefusal(t, err, "several service accounts")
		} else if err != nil || who.Username+" "+who.Workload.Trust != c.want || !p.n.passes(who, c.gateway) {
			t.Errorf("%v: admitted as %s, want %s; %v", c.gateway.Conditions, who.Username, c.want, err)
		}
	}
	p.account("apps/deploy", true)
	_, err := p.n.AuthenticateFor(t.Context(), requires(RequireRole, "read"), "Bearer "+jwt)
	expectRefusal(t, err, "several service accounts")
}

func TestOfSeveralTrustsTheOneWithTheScopeOrTheMostRolesAdmits(t *testing.T) {
	p := github(t)
	jwt := p.Sign(p.job())
	p.trust(fsm.Trust{Name: "a", Roles: []string{"read"}}, "repository_id=42")
	p.trust(fsm.Trust{Name: "b", Roles: []string{"write"}}, "repository_id=42")
	p.n.admits(jwt, "apps/deploy a [read]")
	p.n.admits(p.n.accessTokenFor(jwt, "", "write"), "apps/deploy b [write]")
	if _, err := p.n.exchangeJWT(jwt, "", "read", "write"); err == nil || !strings.HasPrefix(err.Error(), "invalid_scope") {
		t.Errorf("a scope that no trust has: %v", err)
	}
	p.trust(fsm.Trust{}, "repository_id=42")
	p.n.admits(jwt, asDeploy)
}

func TestAnAccessTokenOutlivesItsJWTButNotItsTrustOrKey(t *testing.T) {
	for name, endAndRestore := range map[string]func(p *platform){
		"the trust is recreated": func(p *platform) {
			p.apply(&fsm.DeleteTrust{Account: "apps/deploy", Name: "main"})
			p.trust(fsm.Trust{}, "repository_id=42")
		},
		"the trust is changed and changed back": func(p *platform) {
			p.trust(fsm.Trust{}, "repository_id=43")
			p.trust(fsm.Trust{}, "repository_id=42")
		},
		"the key is withdrawn and published again": func(p *platform) {
			p.publish(testissuer.Offline(p.URL, "ES256").JWKS())
			p.publish(nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := github(t)
			p.trust(fsm.Trust{}, "repository_id=42")
			jwt := p.Sign(p.job())
			access := p.n.accessTokenFor(jwt, "apps/deploy")
			p.n.world.Later(10 * time.Minute)
			p.n.turnsAway(jwt, "expired at")
			p.n.admits(access, asDeploy)
			endAndRestore(p)
			p.n.turnsAway(access, "no longer valid")
			p.n.admits(p.Sign(p.job()), asDeploy)
		})
	}
}

func TestANodeThatIsBehindAcceptsANewKeyAndANewTrust(t *testing.T) {
	p := github(t)
	behind := p.n.world.node()
	behind.turnsAway(p.Sign(p.job()), "matches no trust")
	p.Rotate()
	p.publish(nil)
	p.trust(fsm.Trust{}, "repository_id=42")
	behind.admits(p.Sign(p.job()), asDeploy)
}

func TestASingleUseJWTIsExchangedOnceInTheCluster(t *testing.T) {
	p := github(t)
	p.trust(fsm.Trust{SingleUse: true}, "repository_id=42")
	jwt := p.Sign(p.job())
	p.n.turnsAway(jwt, "single-use")
	if _, err := p.n.exchangeJWT(jwt, "", "unknown"); err == nil {
		t.Fatal("an unknown scope was granted")
	}
	p.n.admits(p.n.accessTokenFor(jwt, ""), asDeploy)
	entries := p.n.world.Entries()
	for _, n := range []*node{p.n, p.n.world.node()} {
		for _, replay := range []string{jwt, testissuer.Twin(jwt)} {
			_, err := n.exchangeJWT(replay, "apps/deploy")
			expectRefusal(t, err, "already used")
		}
	}
	if p.n.world.Entries() != entries {
		t.Error("a replay has reached the log")
	}
	p.n.accessTokenFor(p.Sign(p.job()), "")
}

func TestTheLimitOfAccessTokensCountsForEachJWT(t *testing.T) {
	p := github(t)
	p.trust(fsm.Trust{}, "repository_id=42")
	jwt := p.Sign(p.job())
	for range 1000 {
		if _, err := p.n.ExchangeJWT(t.Context(), Assertion{JWT: token.SecretFrom(jwt)}, AccessRequest{}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := p.n.exchangeJWT(testissuer.Twin(jwt), ""); err == nil || !strings.Contains(err.Error(), "the limit") {
		t.Errorf("one more: %v", err)
	}
	p.n.accessTokenFor(p.Sign(p.job()), "")
}

func TestFetchedKeysAreRefreshedForAnUnknownKidAndRefusedWhenStale(t *testing.T) {
	p := github(t)
	p.trust(fsm.Trust{}, "repository_id=42")
	p.apply(&fsm.PutIssuer{Issuer: fsm.Issuer{Name: p.name, URL: p.URL, Audience: clusterURL}})
	issuer, _ := p.n.state.Current().Issuer(p.name)
	p.apply(&fsm.SetIssuerKeys{Name: p.name, ID: issuer.ID, Version: issuer.Version, Keys: p.stored(p.JWKS()), Now: p.n.world.Now.UnixMilli()})
	var asked []string
	p.n.ResetJWTs(func(issuer string) bool {
		asked = append(asked, issuer)
		return true
	})
	p.n.admits(p.Sign(p.job()), asDeploy)
	p.n.turnsAway(p.SignAs("next", p.job()), "retry in a few seconds")
	if !slices.Equal(asked, []string{p.name}) {
		t.Errorf("asked for the keys of %v", asked)
	}
	p.n.world.Later(24 * time.Hour)
	p.n.turnsAway(p.Sign(p.job()), "could not be fetched since")
}

// authentications is an Auditor that keeps how callers have authenticated.
type authentications struct {
	Auditor
	list []audit.Authentication
}

func (a *authentications) Record(e audit.Event) { a.list = append(a.list, e.Authentication) }

func TestTheUseOfATrustIsRecordedAndAudited(t *testing.T) {
	p := github(t)
	p.trust(fsm.Trust{}, "repository_id=42")
	recorded := &authentications{Auditor: p.n.Audited}
	p.n.SetAuditor(recorded)
	job := p.job().With("sub", "the job")
	p.n.admits(p.Sign(job), asDeploy)
	other, unsigned, state := p.Sign(job.With("repository_id", "43")), p.SignWithOtherKey(job), p.n.state.Current()
	mismatch, forged := p.n.turnsAway(other, "[repository_id]"), p.n.turnsAway(unsigned, "signature")
	if want := []audit.Authentication{
		{Type: "TOKEN", TokenName: "main", TokenType: TokenTypeTrust, Subject: "the job"},
		{Type: "TOKEN", Subject: "the job", Failure: mismatch, Fingerprint: fingerprint(state, other)},
		{Type: "TOKEN", Failure: forged, Fingerprint: fingerprint(state, unsigned)}, // anybody can have written its subject
	}; !slices.Equal(recorded.list, want) {
		t.Errorf("recorded %+v, want %+v", recorded.list, want)
	}
	if err := p.n.NoteUses(t.Context()); err != nil {
		t.Fatal(err)
	}
	if trust, _ := p.n.state.Current().Trust("apps/deploy", "main"); trust.LastUsed == 0 {
		t.Error("the trust has no last use")
	}
}

func TestAnExplanationComparesEvenAnExpiredJWT(t *testing.T) {
	p := github(t)
	p.trust(fsm.Trust{Name: "far"}, "repository_id=43", "environment=prod")
	p.trust(fsm.Trust{SingleUse: true}, "repository_id=42")
	explain := func(jwt string) string {
		e, err := p.n.ExplainJWT(t.Context(), elastic, Assertion{JWT: token.SecretFrom(jwt)})
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint(e.Exchange, e.Trusts)
	}
	const trusts = " [{apps/deploy main github true true [{repository_id 42 [42] true}]} " +
		"{apps/deploy far github false false [{environment prod [] false} {repository_id 43 [42] false}]}]"
	jwt := p.Sign(p.job())
	if got := explain(jwt); got != "{true apps/deploy main }"+trusts {
		t.Error(got)
	}
	p.n.accessTokenFor(jwt, "")
	if got := explain(jwt); !strings.Contains(got, "already used") {
		t.Error(got)
	}
	p.n.world.Later(time.Hour)
	if got := explain(jwt); !strings.Contains(got, "expired at") || !strings.HasSuffix(got, trusts) {
		t.Error(got)
	}
}

// BenchmarkJWTsInUse compares 1,000 JWTs with as many service tokens of the same account.
func BenchmarkJWTsInUse(b *testing.B) {
	p := github(b)
	p.trust(fsm.Trust{}, "/kubernetes.io/namespace=shop", "sub=system:serviceaccount:shop:web")
	var jwts, tokens []string
	for range 1000 {
		jwt := p.sign(p.Kubernetes(clusterURL, "shop", "web"))
		p.n.admits(jwt, asDeploy)
		created, err := p.n.CreateServiceToken(b.Context(), elastic, "apps", "deploy", "", TokenOptions{})
		if err != nil {
			b.Fatal(err)
		}
		jwts, tokens = append(jwts, "Bearer "+jwt), append(tokens, "Bearer "+created.Value)
	}
	for name, headers := range map[string][]string{"jwt": jwts, "service-token": tokens} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				if _, err := p.n.Authenticate(b.Context(), headers[i%len(headers)], ""); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// A login is the first use of a JWT, without the Raft log. "changing" replaces a trust before each.
func BenchmarkLoginByTrusts(b *testing.B) {
	for shape, conditions := range map[string]func(i int) []string{
		"exact": func(i int) []string { return []string{"ref=refs/heads/main", fmt.Sprint("repository_id=", 42+i)} },
		"grid": func(i int) []string {
			return []string{fmt.Sprint("actor_id=", 9+i%100), fmt.Sprint("repository_id=", 42+i/100)}
		},
		"prefix": func(i int) []string { return []string{fmt.Sprintf("sub=repo:acme@7/shop@%d:*", 42+i)} },
		"infix":  func(i int) []string { return []string{fmt.Sprintf("sub=repo:*/shop@%d:*", 42+i)} },
	} {
		for _, count := range []int{10, 10_000} {
			b.Run(fmt.Sprint(shape, "/", count), func(b *testing.B) {
				p := github(b)
				for i := range count {
					p.trust(fsm.Trust{Name: fmt.Sprint("t", i)}, conditions(i)...)
				}
				jwt := p.Sign(p.job())
				login := func() {
					p.n.ResetJWTs(nil) // with an empty cache
					p.n.admits(jwt, "apps/deploy t0 [read write]")
				}
				login()
				b.Run("steady", func(b *testing.B) {
					for b.Loop() {
						login()
					}
				})
				b.Run("changing", func(b *testing.B) {
					for i := 0; b.Loop(); i++ {
						p.trust(fsm.Trust{Name: "t1"}, conditions(1+i%2)...)
						login()
					}
				})
			})
		}
	}
}
