package oidc

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/model/person"
	"jeton/model/token"
)

type (
	behavior = testissuer.Behavior
	said     = testissuer.Claims
	handlers = map[string]http.HandlerFunc
)

const discoveryPath = "/.well-known/openid-configuration"

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// clientOf returns a client with the default settings, but for those that change sets.
func clientOf(t *testing.T, op *testissuer.Provider, change func(*Config)) *Provider {
	t.Helper()
	ca := filepath.Join(t.TempDir(), "ca.crt")
	if err := os.WriteFile(ca, []byte(op.CA()), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg := Config{
		Name: "corp", Issuer: op.URL, ClientID: testissuer.ClientID, Scopes: []string{"email"}, GroupClaim: "groups", Userinfo: true, CAFiles: []string{ca},
		Secret: func() (token.Secret, error) { return token.SecretFrom(testissuer.ClientSecret), nil },
	}
	if change != nil {
		change(&cfg)
	}
	return New(cfg)
}

// visit begins a sign-in, and returns the parameters with which the provider sends the browser back.
func visit(t *testing.T, p *Provider) (Attempt, url.Values, error) {
	t.Helper()
	a, address, err := p.Begin(t.Context(), "https://jeton.example/back", false)
	if err != nil {
		return a, nil, err
	}
	if scope := must(url.Parse(address)).Query().Get("scope"); scope != "openid email" {
		t.Errorf("the scope is %q", scope) // Google refuses offline_access, and Entra ID groups
	}
	browser := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: must(readRoots(p.cfg.CAFiles))}, DisableKeepAlives: true}
	resp := must(browser.RoundTrip(must(http.NewRequestWithContext(t.Context(), http.MethodGet, address, nil))))
	defer resp.Body.Close()
	return a, must(resp.Location()).Query(), nil
}

func signIn(t *testing.T, p *Provider) (person.Claims, error) {
	t.Helper()
	a, response, err := visit(t, p)
	if err != nil {
		return person.Claims{}, err
	}
	return p.Finish(t.Context(), a, response, "browser")
}

func ann(more said) said {
	all := said{"sub": "1", "email": "ann@example.com", "email_verified": true}
	maps.Copy(all, more)
	return all
}

func responds(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}
}

func summary(c person.Claims) string {
	c.Withheld = slices.DeleteFunc(slices.Clone(c.Withheld), func(name string) bool { return slices.Contains(person.ProtocolClaims, name) })
	return fmt.Sprintf("name=%s unverified=%t groups=%q known=%t withheld=%v other=%s", c.Name, c.NameUnverified, c.Groups, c.GroupsKnown, c.Withheld, c.Other)
}

func TestWhatProvidersSayBecomesAPerson(t *testing.T) {
	op, otherHost := testissuer.NewProvider(t), testissuer.NewProvider(t)
	otherHost.Set(behavior{Handlers: handlers{"/keys": responds(200, string(op.JWKS())), "/userinfo": responds(200, `{"sub":"1","name":"Ann"}`)}})
	atPath := func(path string) (behavior, func(*Config)) {
		return behavior{Metadata: said{"issuer": op.URL + path}, IDToken: ann(said{"iss": op.URL + path, "groups": []string{"/top/team"}})},
			func(c *Config) { c.Issuer += path }
	}
	keycloak, keycloakIssuer := atPath("/realms/corp")
	authentik, authentikIssuer := atPath("/application/o/jeton/")
	for name, c := range map[string]struct {
		behavior
		change func(*Config)
		want   string
	}{
		"groups are sorted":                      {behavior{IDToken: ann(said{"groups": []string{"b", "a", "b"}})}, nil, `name=ann@example.com unverified=false groups=["a" "b"] known=true withheld=[]`},
		"a single group is a string":             {behavior{IDToken: ann(said{"groups": "a, b"})}, nil, `groups=["a, b"] known=true`},
		"an empty list of groups is known":       {behavior{IDToken: ann(said{"groups": []string{}})}, nil, `groups=[] known=true`},
		"missing groups are unknown":             {behavior{IDToken: ann(nil)}, nil, `known=false withheld=[groups]`},
		"Okta and GitLab: groups in userinfo":    {behavior{IDToken: ann(said{"groups_direct": []string{"a/b"}}), Userinfo: said{"groups": []string{"a", "a/b"}}}, nil, `groups=["a" "a/b"] known=true`},
		"the ID token wins over userinfo":        {behavior{IDToken: ann(said{"groups": "a"}), Userinfo: said{"groups": "b"}}, nil, `groups=["a"]`},
		"zitadel: the address in userinfo":       {behavior{IDToken: said{"sub": "1"}, Userinfo: ann(nil)}, nil, `name=ann@example.com unverified=false`},
		"GitLab: no address":                     {behavior{IDToken: said{"sub": "1", "preferred_username": "ann"}}, nil, `name=ann unverified=true`},
		"only a subject":                         {behavior{IDToken: said{"sub": "1"}}, nil, `name=1 unverified=true`},
		"Entra ID: no email_verified":            {behavior{IDToken: ann(said{"email_verified": nil, "upn": "ann@example.com"})}, nil, `unverified=true groups=[] known=false withheld=[email groups upn]`},
		"Entra ID: trusted addresses":            {behavior{IDToken: ann(said{"email_verified": nil})}, func(c *Config) { c.TrustEmail = true }, `unverified=false groups=[] known=false withheld=[groups]`},
		"Entra ID: application roles":            {behavior{IDToken: ann(said{"roles": []string{"r"}, "_claim_names": said{"groups": "src1"}})}, func(c *Config) { c.GroupClaim = "roles" }, `groups=["r"] known=true withheld=[groups]`},
		"authentik: email_verified is false":     {behavior{IDToken: ann(said{"email_verified": false})}, nil, `unverified=true`},
		"email_verified is a string":             {behavior{IDToken: ann(said{"email_verified": "true"})}, nil, `unverified=false`},
		"userinfo verifies a different address":  {behavior{IDToken: ann(said{"email_verified": nil}), Userinfo: ann(said{"email": "eve@example.com"})}, nil, `name=ann@example.com unverified=true`},
		"a user name that looks like an address": {behavior{IDToken: ann(said{"preferred_username": "boss@example.com"})}, func(c *Config) { c.NameClaim = "preferred_username" }, `name=boss@example.com unverified=true`},
		"an address with two at signs":           {behavior{IDToken: said{"sub": "1", "preferred_username": "eve@evil@example.com"}}, nil, `unverified=true`},
		"an address with a slash":                {behavior{IDToken: said{"sub": "1", "preferred_username": "a/b@example.com"}}, nil, `unverified=true`},
		"addresses in a list":                    {behavior{IDToken: ann(said{"emails": []string{"ann@example.com", "boss@example.com"}, "mail": []string{"ann@example.com"}})}, nil, `withheld=[emails groups]`},
		"a verified address as the group":        {behavior{IDToken: ann(nil)}, func(c *Config) { c.GroupClaim = "email" }, `groups=["ann@example.com"] known=true`},
		"an unverified address as the group":     {behavior{IDToken: ann(said{"email_verified": false})}, func(c *Config) { c.GroupClaim = "email" }, `groups=[] known=false`},
		"a chosen address as the group":          {behavior{IDToken: ann(said{"upn": "boss@example.com"})}, func(c *Config) { c.GroupClaim = "upn" }, `groups=[] known=false`},
		"groups that are mailing lists":          {behavior{IDToken: ann(said{"groups": "ops@example.com"})}, nil, `groups=["ops@example.com"] known=true`},
		"missing groups beside roles":            {behavior{IDToken: ann(said{"roles": "r"})}, func(c *Config) { c.GroupClaim = "roles" }, `known=true withheld=[groups]`},
		"objects and pictures are withheld":      {behavior{IDToken: ann(said{"address": said{}, "list": []said{{}}, "picture": strings.Repeat("x", 5000)})}, nil, `withheld=[address groups list picture]`},
		"Keycloak: paths":                        {keycloak, keycloakIssuer, `groups=["/top/team"]`},
		"authentik: a final slash":               {authentik, authentikIssuer, `name=ann@example.com`},
		"Google: endpoints on other hosts":       {behavior{IDToken: ann(nil), Metadata: said{"jwks_uri": otherHost.JWKSURL(), "userinfo_endpoint": otherHost.URL + "/userinfo"}}, nil, `name:"Ann"`},
		"the secret only in the body":            {behavior{IDToken: ann(nil), Metadata: said{"token_endpoint_auth_methods_supported": []string{"client_secret_post"}}}, nil, `name=ann@example.com`},
		"the secret where the setting says":      {behavior{IDToken: ann(nil), Metadata: said{"token_endpoint_auth_methods_supported": []string{"client_secret_post", "client_secret_basic"}}}, func(c *Config) { c.AuthMethod = "client_secret_post" }, `name=ann@example.com`},
		"RFC 9207":                               {behavior{IDToken: ann(nil), Metadata: said{"authorization_response_iss_parameter_supported": true}, Response: said{"iss": op.URL}}, nil, `name=ann@example.com`},
		"several audiences with azp":             {behavior{IDToken: ann(said{"aud": []string{"project", "jeton"}, "azp": "jeton"})}, nil, `name=ann@example.com`},
		"AD FS: userinfo is turned off":          {behavior{IDToken: ann(nil), Handlers: handlers{"/userinfo": responds(401, "")}}, func(c *Config) { c.Userinfo = false }, `name=ann@example.com`},
		"no userinfo endpoint":                   {behavior{IDToken: ann(nil), Metadata: said{"userinfo_endpoint": nil}}, nil, `name=ann@example.com`},
	} {
		t.Run(name, func(t *testing.T) {
			op.Set(c.behavior)
			got, err := signIn(t, clientOf(t, op, c.change))
			if err != nil || !strings.Contains(summary(got), c.want) {
				t.Errorf("got %s, %v\nwant %s", summary(got), err, c.want)
			}
		})
	}
}

func TestARefusalSaysWhatToChange(t *testing.T) {
	op := testissuer.NewProvider(t)
	fixed := func(jwt string) func(said) string { return func(said) string { return jwt } }
	withAlgorithm := func(alg string) func(said) string {
		return fixed(base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"`+alg+`"}`)) + ".e30.")
	}
	for name, c := range map[string]struct {
		behavior
		change func(*Config)
		want   string
	}{
		"Entra ID: common":             {behavior{Metadata: said{"issuer": op.URL + "/{tenantid}/v2.0"}}, func(c *Config) { c.Issuer += "/common/v2.0" }, "your tenant's id"},
		"Entra ID: too many groups":    {behavior{IDToken: ann(said{"_claim_names": said{"groups": "src1"}})}, nil, "only the groups that are assigned"},
		"Entra ID: hasgroups":          {behavior{IDToken: ann(said{"hasgroups": true})}, nil, "only the groups that are assigned"},
		"Okta: too many groups":        {behavior{Handlers: handlers{"/token": responds(400, `{"error":"server_error","error_description":"too many groups"}`)}}, nil, "[server_error: too many groups]"},
		"authentik: no final slash":    {behavior{Metadata: said{"issuer": op.URL + "/"}}, nil, "including a final slash"},
		"authentik: no signing key":    {behavior{Sign: withAlgorithm("HS256")}, nil, "choose a signing key"},
		"authentik: an encryption key": {behavior{Sign: fixed("a.b.c.d.e")}, nil, "remove this client's encryption key"},
		"no signature":                 {behavior{Sign: withAlgorithm("none")}, nil, "[none] is not accepted"},
		"no ID token":                  {behavior{Sign: fixed("")}, nil, "allow the scope openid"},
		"an unknown key":               {behavior{IDToken: ann(nil), Sign: testissuer.Offline("", "ES256").Sign}, nil, "none of the provider's keys"},
		"another issuer":               {behavior{IDToken: ann(said{"iss": "https://other.example"})}, nil, "[iss] is [https://other.example]"},
		"Argo CD: another audience":    {behavior{IDToken: ann(said{"aud": "other"})}, nil, "[aud]"},
		"another party":                {behavior{IDToken: ann(said{"azp": "other"})}, nil, "[azp]"},
		"several audiences, no party":  {behavior{IDToken: ann(said{"aud": []string{"jeton", "other"}})}, nil, "[azp]"},
		"GitLab: a job's JWT":          {behavior{IDToken: ann(said{"nonce": nil})}, nil, "[nonce]"},
		"an expired token":             {behavior{IDToken: ann(said{"exp": 1})}, nil, "expired"},
		"no subject":                   {behavior{IDToken: ann(said{"sub": nil})}, nil, "[sub]"},
		"no such name":                 {behavior{IDToken: ann(nil)}, func(c *Config) { c.NameClaim = "upn" }, "[claims.principal]"},
		"groups that are objects":      {behavior{IDToken: ann(said{"groups": []said{{}}})}, nil, "[claims.groups]"},
		"userinfo of somebody else":    {behavior{IDToken: ann(nil), Userinfo: said{"sub": "2"}}, nil, "[sub] differs"},
		"Nomad: userinfo fails":        {behavior{IDToken: ann(nil), Handlers: handlers{"/userinfo": responds(401, "")}}, nil, "set [op.userinfo] to false"},
		"userinfo without TLS":         {behavior{IDToken: ann(nil), Metadata: said{"userinfo_endpoint": "http://127.0.0.1:1/"}}, nil, "not an https URL"},
		"tokens without TLS":           {behavior{Metadata: said{"token_endpoint": "http://127.0.0.1:1/"}}, nil, "must have https URLs"},
		"RFC 9207: another issuer":     {behavior{Response: said{"iss": "https://other.example"}}, nil, "is from [https://other.example]"},
		"RFC 9207: no issuer":          {behavior{Metadata: said{"authorization_response_iss_parameter_supported": true}}, nil, "lacks the parameter [iss]"},
		"another state":                {behavior{Response: said{"state": "other"}}, nil, "a different sign-in"},
		"an unknown scope":             {behavior{Response: said{"code": nil, "error": "invalid_scope", "error_description": "no\x1b"}}, nil, `[invalid_scope: no\x1b]; check the setting [rp.requested_scopes]`},
		"a wrong secret":               {behavior{Secret: "new"}, nil, "[rp.client_secret_file]"},
		"an unknown CA":                {behavior{}, func(c *Config) { c.CAFiles = nil }, "[ssl.certificate_authorities]"},
		"a redirect":                   {behavior{Handlers: handlers{"/token": http.RedirectHandler("/keys", http.StatusTemporaryRedirect).ServeHTTP}}, nil, "redirects are not followed"},
		"a huge response":              {behavior{Handlers: handlers{discoveryPath: responds(200, strings.Repeat(" ", maxBody+1))}}, nil, "larger than"},
		"a proxy's page":               {behavior{Handlers: handlers{"/token": responds(502, "<html>")}}, nil, "HTTP status 502"},
	} {
		t.Run(name, func(t *testing.T) {
			op.Set(c.behavior)
			_, err := signIn(t, clientOf(t, op, c.change))
			testkit.WantError(t, err, c.want)
		})
	}
}

func TestGoogleVouchesOnlyForAddressesThatItHosts(t *testing.T) {
	const google = "https://accounts.google.com"
	op := testissuer.NewProvider(t)
	p := clientOf(t, op, func(c *Config) { c.Issuer = google })
	// The document is given, so that only the provider on loopback is asked.
	p.latest.Store(&discovery{metadata: &metadata{Issuer: google, Authorization: op.URL + "/authorize", Token: op.URL + "/token", Keys: op.JWKSURL()}})
	for want, claims := range map[string]said{
		`name=ann@example.com unverified=false`: {"iss": google, "hd": "example.com"},
		`hd:"example.com" iss:"` + google:       {"iss": "accounts.google.com", "hd": "example.com"},
		`name=ann@example.com unverified=true`:  {"iss": google},
		`name=ann@gmail.com unverified=false`:   {"iss": google, "email": "ann@gmail.com"},
	} {
		op.Set(behavior{IDToken: ann(claims)})
		if got, err := signIn(t, p); err != nil || got.Issuer != google || !strings.Contains(summary(got), want) {
			t.Errorf("got %s, %v\nwant %s", summary(got), err, want)
		}
	}
}

func TestTheSamePersonHasTheSameClaimsAfterAKeyRotation(t *testing.T) {
	op := testissuer.NewProvider(t)
	p := clientOf(t, op, nil)
	op.Set(behavior{IDToken: ann(said{"sid": "1", "auth_time": 1, "amr": []string{"pwd", "otp"}})})
	first := must(signIn(t, p))
	if !slices.Contains(first.Withheld, "auth_time") {
		t.Errorf("rules would take a dropped claim for absent: %v", first.Withheld)
	}
	op.Rotate()
	op.WithdrawOld()
	op.Set(behavior{IDToken: ann(said{"sid": "2", "auth_time": 2, "amr": []string{"otp", "pwd"}})})
	if second := must(signIn(t, p)); !reflect.DeepEqual(first, second) {
		t.Errorf("first %s\nthen %s", summary(first), summary(second))
	}
}

func TestACodeWorksOnceAndOnlyForItsAttempt(t *testing.T) {
	op := testissuer.NewProvider(t)
	op.Set(behavior{IDToken: ann(nil)})
	p := clientOf(t, op, nil)
	a, response, _ := visit(t, p)
	must(clientOf(t, op, nil).Finish(t.Context(), a, response, "browser")) // as another node
	_, err := p.Finish(t.Context(), a, response, "browser")
	testkit.WantError(t, err, "works only once")
	if strings.Contains(err.Error(), response.Get("code")) || op.Exchanges() != 2 {
		t.Errorf("after %d exchanges: %v", op.Exchanges(), err)
	}

	_, foreign, _ := visit(t, p)
	response.Set("code", foreign.Get("code"))
	_, err = p.Finish(t.Context(), a, response, "browser")
	testkit.WantError(t, err, "invalid_grant")
}

func TestOneSourceCannotTakeAllExchanges(t *testing.T) {
	op := testissuer.NewProvider(t)
	op.Set(behavior{IDToken: ann(nil)})
	var waiting atomic.Int32
	release := make(chan struct{})
	p := clientOf(t, op, func(c *Config) {
		secret := c.Secret
		c.Secret = func() (token.Secret, error) {
			if waiting.Add(1) <= maxExchanges/2 {
				<-release
			}
			return secret()
		}
	})
	a, response, _ := visit(t, p)
	invented := url.Values{"state": response["state"], "code": {"invented"}}
	var strangers sync.WaitGroup
	defer strangers.Wait()
	defer close(release)
	for range maxExchanges / 2 {
		strangers.Go(func() { _, _ = p.Finish(t.Context(), a, invented, "stranger") })
	}
	testkit.Eventually(t, "the stranger has half of the places", func() bool { return waiting.Load() == maxExchanges/2 })
	if _, err := p.Finish(t.Context(), a, invented, "stranger"); !errors.Is(err, ErrBusy) || op.Exchanges() != 0 {
		t.Errorf("got %v after %d exchanges", err, op.Exchanges())
	}
	must(p.Finish(t.Context(), a, response, "browser"))
}

func TestAProviderThatIsDownIsAskedRarelyAndRecovers(t *testing.T) {
	op := testissuer.NewProvider(t)
	var asked atomic.Int64
	op.Set(behavior{Handlers: handlers{discoveryPath: func(w http.ResponseWriter, _ *http.Request) {
		asked.Add(1)
		w.WriteHeader(http.StatusServiceUnavailable)
	}}})
	p, began := clientOf(t, op, nil), time.Now()
	for range 100 {
		_, err := signIn(t, p)
		testkit.WantError(t, err, "HTTP status 503")
	}
	if most := 1 + int64(time.Since(began)/minRetry); asked.Load() > most || !strings.Contains(p.Problem(), "503") {
		t.Errorf("asked %d times, want at most %d; the problem is %q", asked.Load(), most, p.Problem())
	}

	op.Set(behavior{IDToken: ann(nil)})
	ctx, stop := context.WithCancel(t.Context())
	var watching sync.WaitGroup
	defer watching.Wait()
	defer stop()
	watching.Go(func() { p.Watch(ctx, slog.New(slog.DiscardHandler)) })
	testkit.Eventually(t, "the provider is reached", func() bool { return p.Problem() == "" })
	must(signIn(t, p))
}

func TestAProviderThatHangsDoesNotHoldARequest(t *testing.T) {
	op := testissuer.NewProvider(t)
	ctx, cancel := context.WithCancel(t.Context())
	op.Set(behavior{IDToken: ann(nil), Handlers: handlers{"/userinfo": func(_ http.ResponseWriter, r *http.Request) {
		cancel()
		<-r.Context().Done()
		panic(http.ErrAbortHandler) // a return would send an empty 200, which the client may still read
	}}})
	p := clientOf(t, op, nil)
	a, response, _ := visit(t, p)
	if _, err := p.Finish(ctx, a, response, "browser"); !errors.Is(err, errTimeout) {
		t.Errorf("got %v", err)
	}
}
