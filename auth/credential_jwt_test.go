package auth_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/auth/audit"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testissuer"
	"jeton/model/token"
	"jeton/store/oauth"
	"jeton/store/tokens"
)

// admits expects a bearer token to pass as "ACCOUNT TRUST ROLES".
func admits(n *storetest.Node, value, want string) {
	n.World.T.Helper()
	who, err := n.AsBearer(value)
	if err != nil {
		n.World.T.Fatalf("refused: %v", err)
	}
	if got := fmt.Sprint(who.Username, " ", who.Workload.Trust, " ", who.Roles); got != want {
		n.World.T.Errorf("admitted as %q, want %q", got, want)
	}
}

// turnsAway expects a bearer token to be refused with a reason, which it returns.
func turnsAway(n *storetest.Node, value, want string) string {
	n.World.T.Helper()
	_, err := n.AsBearer(value)
	return storetest.ExpectRefusal(n.World.T, err, want)
}

const asDeploy = "apps/deploy main [read write]"

func TestTheTokensOfEachPlatformPassTheirTrust(t *testing.T) {
	for name, c := range map[string]struct {
		url        string
		claims     func(*storetest.Platform) testissuer.Claims
		conditions string
	}{
		"GitHub":  {"https://a.example", func(p *storetest.Platform) testissuer.Claims { return p.GitHub(storetest.ClusterURL) }, "repository_id=42 ref=refs/heads/*"},
		"Forgejo": {"https://a.example/api/actions", func(p *storetest.Platform) testissuer.Claims { return p.Forgejo(storetest.ClusterURL) }, "repository_id=42"},
		"GitLab":  {"https://a.example", func(p *storetest.Platform) testissuer.Claims { return p.GitLab(storetest.ClusterURL) }, "project_id=42 runner_id=31 groups_direct=acme/platform"},
		"Google":  {"https://a.example", func(p *storetest.Platform) testissuer.Claims { return p.Google(storetest.ClusterURL) }, "email_verified=true /google/compute_engine/project_number=739419398126"},
		"a pod": {"https://a.example/", func(p *storetest.Platform) testissuer.Claims {
			return p.Kubernetes(storetest.ClusterURL, "shop", "web")
		}, "/kubernetes.io/namespace=shop"},
		"SPIFFE": {"spiffe://a.example", func(p *storetest.Platform) testissuer.Claims { return p.SPIFFE(storetest.ClusterURL, "/web") }, "sub=spiffe://a.example/web"},
	} {
		t.Run(name, func(t *testing.T) {
			p := storetest.PlatformOf(storetest.OneNode(t), "platform", c.url)
			p.Trust(fsm.Trust{}, strings.Fields(c.conditions)...)
			jwt := p.SignAs("", c.claims(p).At(p.Node.World.Now))
			admits(p.Node, jwt, asDeploy)
			admits(p.Node, p.Node.AccessTokenFor(jwt, ""), asDeploy)
		})
	}
}

func TestARefusalNamesTheClaimButNoValueOfATrust(t *testing.T) {
	p := storetest.GitHub(t)
	turnsAway(p.Node, p.Sign(p.Job()), "there is none for its issuer")
	p.Trust(fsm.Trust{}, "repository_id=42", "ref=refs/heads/hidden")
	for i := range 2 * 64 { // more than a refusal is compared with
		p.Trust(fsm.Trust{Account: "apps/other", Name: fmt.Sprint("t", i)}, fmt.Sprint("repository_id=hidden", i), "ref=refs/heads/main")
	}
	wanted := p.Job().With("ref", "refs/heads/hidden")
	for want, jwt := range map[string]string{
		"fails on the claim [ref]":                        p.Sign(p.Job()),
		"fails on the claim [repository_id]":              p.Sign(wanted.With("repository_id", "43")),
		"pull_request_target passes only":                 p.Sign(wanted.With("event_name", "pull_request_target")),
		"for the audience [" + storetest.ClusterURL + "]": p.Sign(wanted.With("aud", "https://github.com/acme")),
		"no claim [exp]":                                  p.Sign(wanted.Without("exp")),
		"expired at":                                      p.Sign(wanted.At(p.Node.World.Now.Add(-5 * time.Minute))),
		"signature is not valid":                          p.SignWithOtherKey(p.Job()),
		"(kid [next])":                                    p.SignAs("next", wanted),
		"algorithm [none]":                                testissuer.Unsigned(wanted),
		"algorithm [HS256]":                               p.SignWithPublicKey(wanted),
		"[https://github.example/] (claim":                p.Sign(wanted.With("iss", p.URL+"/")),
		"names no issuer":                                 p.Sign(wanted.Without("iss")),
		"longer than":                                     p.Sign(wanted.With("pad", strings.Repeat("x", auth.MaxCredential))),
	} {
		if reason := turnsAway(p.Node, jwt, want); strings.Contains(reason, "hidden") || strings.Contains(reason, "apps/") {
			t.Errorf("the refusal reveals a trust: %s", reason)
		}
	}
	_, err := p.Node.Exchange(p.Sign(p.Job()), "apps/other")
	storetest.ExpectRefusal(t, err, "no trust of the service account [apps/other]: it fails on the claim [repository_id]")
}

func TestClustersWithTheSameURLDoNotShareTrusts(t *testing.T) {
	const url = "https://kubernetes.default.svc.cluster.local"
	n := storetest.OneNode(t)
	staging, production := storetest.PlatformOf(n, "staging", url), storetest.PlatformOf(n, "production", url)
	production.Trust(fsm.Trust{}, "/kubernetes.io/namespace=shop")
	pod := production.Kubernetes(storetest.ClusterURL, "shop", "web").At(n.World.Now)
	admits(n, production.Sign(pod), asDeploy)
	turnsAway(n, staging.Sign(pod), "matches no trust")
	turnsAway(n, staging.SignAs(production.KeyID(), pod), "signature is not valid")
}

func TestAJWTOfSeveralAccountsMustNameOne(t *testing.T) {
	p := storetest.GitHub(t)
	jwt := p.Sign(p.Job())
	p.Trust(fsm.Trust{}, "repository_id=42")
	admits(p.Node, jwt, asDeploy)
	p.Trust(fsm.Trust{Account: "apps/other"}, "repository_owner_id=7")
	turnsAway(p.Node, jwt, "several service accounts")
	admits(p.Node, p.Node.AccessTokenFor(jwt, "apps/other"), "apps/other main [read write]")
	p.Account("apps/deploy", true)
	_, err := p.Node.Exchange(jwt, "")
	storetest.ExpectRefusal(t, err, "several service accounts")
	_, err = p.Node.Exchange(jwt, "apps/deploy")
	storetest.ExpectRefusal(t, err, "disabled")
}

func TestOfSeveralTrustsTheOneWithTheScopeOrTheMostRolesAdmits(t *testing.T) {
	p := storetest.GitHub(t)
	jwt := p.Sign(p.Job())
	p.Trust(fsm.Trust{Name: "a", Roles: []string{"read"}}, "repository_id=42")
	p.Trust(fsm.Trust{Name: "b", Roles: []string{"write"}}, "repository_id=42")
	admits(p.Node, jwt, "apps/deploy a [read]")
	admits(p.Node, p.Node.AccessTokenFor(jwt, "", "write"), "apps/deploy b [write]")
	if _, err := p.Node.Exchange(jwt, "", "read", "write"); err == nil || !strings.HasPrefix(err.Error(), "invalid_scope") {
		t.Errorf("a scope that no trust has: %v", err)
	}
	p.Trust(fsm.Trust{}, "repository_id=42")
	admits(p.Node, jwt, asDeploy)
}

func TestAnAccessTokenOutlivesItsJWTButNotItsTrustOrKey(t *testing.T) {
	for name, endAndRestore := range map[string]func(p *storetest.Platform){
		"the trust is recreated": func(p *storetest.Platform) {
			p.Apply(&fsm.DeleteTrust{Account: "apps/deploy", Name: "main"})
			p.Trust(fsm.Trust{}, "repository_id=42")
		},
		"the trust is changed and changed back": func(p *storetest.Platform) {
			p.Trust(fsm.Trust{}, "repository_id=43")
			p.Trust(fsm.Trust{}, "repository_id=42")
		},
		"the key is withdrawn and published again": func(p *storetest.Platform) {
			p.Publish(testissuer.Offline(p.URL, "ES256").JWKS())
			p.Publish(nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := storetest.GitHub(t)
			p.Trust(fsm.Trust{}, "repository_id=42")
			jwt := p.Sign(p.Job())
			access := p.Node.AccessTokenFor(jwt, "apps/deploy")
			p.Node.World.Later(10 * time.Minute)
			turnsAway(p.Node, jwt, "expired at")
			admits(p.Node, access, asDeploy)
			endAndRestore(p)
			turnsAway(p.Node, access, "no longer valid")
			admits(p.Node, p.Sign(p.Job()), asDeploy)
		})
	}
}

func TestANodeThatIsBehindAcceptsANewKeyAndANewTrust(t *testing.T) {
	p := storetest.GitHub(t)
	behind := p.Node.World.AddNode()
	turnsAway(behind, p.Sign(p.Job()), "matches no trust")
	p.Rotate()
	p.Publish(nil)
	p.Trust(fsm.Trust{}, "repository_id=42")
	admits(behind, p.Sign(p.Job()), asDeploy)
}

func TestASingleUseJWTIsExchangedOnceInTheCluster(t *testing.T) {
	p := storetest.GitHub(t)
	p.Trust(fsm.Trust{SingleUse: true}, "repository_id=42")
	jwt := p.Sign(p.Job())
	turnsAway(p.Node, jwt, "single-use")
	if _, err := p.Node.Exchange(jwt, "", "unknown"); err == nil {
		t.Fatal("an unknown scope was granted")
	}
	admits(p.Node, p.Node.AccessTokenFor(jwt, ""), asDeploy)
	entries := p.Node.World.Entries()
	for _, n := range []*storetest.Node{p.Node, p.Node.World.AddNode()} {
		for _, replay := range []string{jwt, testissuer.Twin(jwt)} {
			_, err := n.Exchange(replay, "apps/deploy")
			storetest.ExpectRefusal(t, err, "already used")
		}
	}
	if p.Node.World.Entries() != entries {
		t.Error("a replay has reached the log")
	}
	p.Node.AccessTokenFor(p.Sign(p.Job()), "")
}

func TestTheLimitOfAccessTokensCountsForEachJWT(t *testing.T) {
	p := storetest.GitHub(t)
	p.Trust(fsm.Trust{}, "repository_id=42")
	jwt := p.Sign(p.Job())
	for range 1000 {
		if _, err := p.Node.ExchangeJWT(t.Context(), auth.Assertion{JWT: token.SecretFrom(jwt)}, oauth.AccessRequest{}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := p.Node.Exchange(testissuer.Twin(jwt), ""); err == nil || !strings.Contains(err.Error(), "the limit") {
		t.Errorf("one more: %v", err)
	}
	p.Node.AccessTokenFor(p.Sign(p.Job()), "")
}

func TestFetchedKeysAreRefreshedForAnUnknownKidAndRefusedWhenStale(t *testing.T) {
	p := storetest.GitHub(t)
	p.Trust(fsm.Trust{}, "repository_id=42")
	p.Apply(&fsm.PutIssuer{Issuer: fsm.Issuer{Name: p.Name, URL: p.URL, Audience: storetest.ClusterURL}})
	issuer, _ := p.Node.State.Current().Issuer(p.Name)
	p.Apply(&fsm.SetIssuerKeys{Name: p.Name, ID: issuer.ID, Version: issuer.Version, Keys: p.Stored(p.JWKS()), Now: p.Node.World.Now.UnixMilli()})
	var asked []string
	p.Node.ResetJWTs(func(issuer string) bool {
		asked = append(asked, issuer)
		return true
	})
	admits(p.Node, p.Sign(p.Job()), asDeploy)
	turnsAway(p.Node, p.SignAs("next", p.Job()), "retry in a few seconds")
	if !slices.Equal(asked, []string{p.Name}) {
		t.Errorf("asked for the keys of %v", asked)
	}
	p.Node.World.Later(24 * time.Hour)
	turnsAway(p.Node, p.Sign(p.Job()), "could not be fetched since")
}

// authentications is an Auditor that keeps how callers have authenticated.
type authentications struct {
	auth.Auditor
	list []audit.Authentication
}

func (a *authentications) Record(e audit.Event) { a.list = append(a.list, e.Authentication) }

func TestTheUseOfATrustIsRecordedAndAudited(t *testing.T) {
	p := storetest.GitHub(t)
	p.Trust(fsm.Trust{}, "repository_id=42")
	recorded := &authentications{Auditor: p.Node.Audited}
	p.Node.SetAuditor(recorded)
	job := p.Job().With("sub", "the job")
	admits(p.Node, p.Sign(job), asDeploy)
	other, unsigned, state := p.Sign(job.With("repository_id", "43")), p.SignWithOtherKey(job), p.Node.State.Current()
	mismatch, forged := turnsAway(p.Node, other, "[repository_id]"), turnsAway(p.Node, unsigned, "signature")
	if want := []audit.Authentication{
		{Type: "TOKEN", TokenName: "main", TokenType: auth.TokenTypeTrust, Subject: "the job"},
		{Type: "TOKEN", Subject: "the job", Failure: mismatch, Fingerprint: auth.Fingerprint(state, other)},
		{Type: "TOKEN", Failure: forged, Fingerprint: auth.Fingerprint(state, unsigned)}, // anybody can have written its subject
	}; !slices.Equal(recorded.list, want) {
		t.Errorf("recorded %+v, want %+v", recorded.list, want)
	}
	if err := p.Node.NoteUses(t.Context()); err != nil {
		t.Fatal(err)
	}
	if trust, _ := p.Node.State.Current().Trust("apps/deploy", "main"); trust.LastUsed == 0 {
		t.Error("the trust has no last use")
	}
}

func TestAnExplanationComparesEvenAnExpiredJWT(t *testing.T) {
	p := storetest.GitHub(t)
	p.Trust(fsm.Trust{Name: "far"}, "repository_id=43", "environment=prod")
	p.Trust(fsm.Trust{SingleUse: true}, "repository_id=42")
	explain := func(jwt string) string {
		e, err := p.Node.ExplainJWT(t.Context(), storetest.Elastic, auth.Assertion{JWT: token.SecretFrom(jwt)})
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint(e.Exchange, e.Trusts)
	}
	const trusts = " [{apps/deploy main github true true [{repository_id 42 [42] true}]} " +
		"{apps/deploy far github false false [{environment prod [] false} {repository_id 43 [42] false}]}]"
	jwt := p.Sign(p.Job())
	if got := explain(jwt); got != "{true apps/deploy main }"+trusts {
		t.Error(got)
	}
	p.Node.AccessTokenFor(jwt, "")
	if got := explain(jwt); !strings.Contains(got, "already used") {
		t.Error(got)
	}
	p.Node.World.Later(time.Hour)
	if got := explain(jwt); !strings.Contains(got, "expired at") || !strings.HasSuffix(got, trusts) {
		t.Error(got)
	}
}

// BenchmarkJWTsInUse compares 1,000 JWTs with as many service tokens of the same account.
func BenchmarkJWTsInUse(b *testing.B) {
	p := storetest.GitHub(b)
	p.Trust(fsm.Trust{}, "/kubernetes.io/namespace=shop", "sub=system:serviceaccount:shop:web")
	var jwts, bearers []string
	for range 1000 {
		jwt := p.SignNow(p.Kubernetes(storetest.ClusterURL, "shop", "web"))
		admits(p.Node, jwt, asDeploy)
		created, err := p.Node.CreateServiceToken(b.Context(), storetest.Elastic, "apps", "deploy", "", tokens.TokenOptions{})
		if err != nil {
			b.Fatal(err)
		}
		jwts, bearers = append(jwts, "Bearer "+jwt), append(bearers, "Bearer "+created.Value)
	}
	for name, headers := range map[string][]string{"jwt": jwts, "service-token": bearers} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				if _, err := p.Node.Authenticate(b.Context(), headers[i%len(headers)], ""); err != nil {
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
				p := storetest.GitHub(b)
				for i := range count {
					p.Trust(fsm.Trust{Name: fmt.Sprint("t", i)}, conditions(i)...)
				}
				jwt := p.Sign(p.Job())
				login := func() {
					p.Node.ResetJWTs(nil) // with an empty cache
					admits(p.Node, jwt, "apps/deploy t0 [read write]")
				}
				login()
				b.Run("steady", func(b *testing.B) {
					for b.Loop() {
						login()
					}
				})
				b.Run("changing", func(b *testing.B) {
					for i := 0; b.Loop(); i++ {
						p.Trust(fsm.Trust{Name: "t1"}, conditions(1+i%2)...)
						login()
					}
				})
			})
		}
	}
}
