package people_test

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/oauth2"

	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// public is the address of the load balancer that signintest.Browser stands for.
const public = "https://jeton.example"

// company has three nodes and a provider. The group platform has the role superuser.
type company struct {
	*nodetest.Cluster
	provider *signintest.Provider
	log      *testkit.Log
}

func (c company) browser(t *testing.T) *signintest.Browser {
	return c.provider.NewBrowser(t, public, c.Nodes...)
}

// asPerson makes the provider sign in the person with that subject and address.
func (c company) asPerson(sub, email string, groups ...string) {
	c.provider.Set(testissuer.Behavior{
		IDToken:  testissuer.Claims{"sub": sub, "email": email, "email_verified": true},
		Userinfo: testissuer.Claims{"groups": groups},
	})
}

// signIn follows the link of the console's page.
func signIn(t *testing.T, b *signintest.Browser) signintest.Page {
	t.Helper()
	return b.Open(b.Open(public + "/_console/tokens").ProviderLink(t))
}

// untilCallback returns the address to which the provider sends the browser back.
func untilCallback(t *testing.T, b *signintest.Browser) string {
	t.Helper()
	b.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		if strings.HasSuffix(r.URL.Path, "/callback") {
			return http.ErrUseLastResponse
		}
		return nil
	}
	defer func() { b.CheckRedirect = nil }()
	return signIn(t, b).Header.Get("Location")
}

func wantRefused(t *testing.T, b *signintest.Browser, page signintest.Page, status int, parts ...string) {
	t.Helper()
	if page.Status != status || b.Cookie("/_console/", "jeton_session") != "" {
		t.Errorf("status %d, want %d and no session", page.Status, status)
	}
	testkit.WantIn(t, page.Text(), append(parts, "You are not signed in")...)
}

func (c company) admin(t *testing.T) laptop {
	return newLaptop(t, c.Nodes[0].URL()).with("JETON_PASSWORD=" + c.Password)
}

func TestPeopleSignInWhileEachRequestGoesToAnotherNode(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		c := company{provider: signintest.NewProvider(t), log: new(testkit.Log)}
		c.Cluster = nodetest.StartWith(t, 3, nodetest.Options{
			Settings: append(c.provider.Settings, "xpack.security.audit.enabled=true"),
			Tune: func(_ string, o *node.Options) {
				o.Logger = slog.New(slog.NewMultiHandler(o.Logger.Handler(), slog.NewTextHandler(c.log, &slog.HandlerOptions{Level: slog.LevelDebug})))
			},
		})
		b := c.browser(t)
		wantRefused(t, b, signIn(t, b), http.StatusConflict, "jeton settings set oauth.issuer=")
		c.admin(t).Begin("status").Ends(0, "until oauth.issuer is")

		story.Must(t, c.Nodes[0], http.MethodPut, "/_cluster/settings", `{"persistent":{"oauth.issuer":"`+public+`"}}`)
		story.Must(t, c.Nodes[0], http.MethodPut, "/_security/role_mapping/platform", `{"enabled":true,"roles":["superuser"],"rules":{"field":{"groups":"platform"}}}`)
		for _, n := range c.Nodes {
			testkit.Eventually(t, "every node knows the address", func() bool {
				return strings.Contains(n.Do(http.MethodGet, "/_console/sign-in", "").Body, public)
			})
		}
		for _, part := range []struct {
			name string
			run  func(*testing.T)
		}{
			{"in the console", c.inTheConsole},
			{"on the command line", c.onTheCommandLine},
			{"with a pasted code", c.withAPastedCode},
			{"a session is revoked by the next login, and by a logout without a role", c.noSessionIsLeft},
			{"a refusal says what is missing", c.refusals},
			{"the same address is not the same person", c.sameAddress},
			{"no link leads elsewhere", c.noOpenRedirect},
			{"200 LDAP groups", c.ldapGroups},
			{"several tabs at once", c.severalTabs},
			{"abandoned sign-ins leave few cookies", c.abandonedTabs},
			{"another account after a refusal", c.anotherAccount},
			{"the secret is in quotes", c.quotedSecret},
			{"the secret is replaced", c.newSecret},
			{"the provider is down", c.providerDown},
		} {
			c.asPerson("1", "ann@example.com", "platform")
			testkit.Case(t, part.name, part.run)
		}
	})
}

func (c company) wantUnlogged(t *testing.T, secrets ...string) {
	t.Helper()
	logs := c.log.String()
	for _, n := range c.Nodes {
		logs += story.ReadAudit(t, n)
	}
	for _, secret := range secrets {
		if strings.Contains(logs, secret) || strings.Contains(logs, url.QueryEscape(secret)) {
			t.Errorf("%q is in a log", secret)
		}
	}
}

func (c company) inTheConsole(t *testing.T) {
	b := c.browser(t)
	callback := untilCallback(t, b)
	testkit.WantIn(t, callback, public+"/_jeton/login/callback?")

	// Somebody who gets the address cannot use it, and does not spend its code.
	other := c.browser(t)
	wantRefused(t, other, other.Open(callback), http.StatusBadRequest, "another browser")

	attempt := b.Jar.Cookies(must(url.Parse(public)))
	page := b.Open(b.Open(callback).Refresh(t))
	if page.Request.URL.Path != "/_console/tokens" {
		t.Errorf("arrived at %s", page.Request.URL)
	}
	testkit.WantIn(t, page.Text(), "ann@example.com", "Sign out")

	testkit.WantIn(t, b.Open(callback).Text(), "already finished")
	other.Jar.SetCookies(must(url.Parse(public)), attempt)
	wantRefused(t, other, other.Open(callback), http.StatusForbidden, "works only once")
	c.wantUnlogged(t, must(url.Parse(callback)).Query().Get("code"), b.Cookie("/_console/", "jeton_session"), testissuer.ClientSecret)
}

// storedToken returns the token in the laptop's first file.
func (l laptop) storedToken(t *testing.T) string {
	t.Helper()
	files := must(filepath.Glob(filepath.Join(l.config, "jeton", "logins", "*")))
	if len(files) == 0 {
		return ""
	}
	if mode := must(os.Stat(files[0])).Mode().Perm(); mode != 0o600 && runtime.GOOS != "windows" {
		t.Errorf("the mode is %o", mode)
	}
	var s cli.Session
	if err := json.Unmarshal(must(os.ReadFile(files[0])), &s); err != nil {
		t.Fatal(err)
	}
	return s.Token
}

func (c company) onTheCommandLine(t *testing.T) {
	ann, b := newLaptop(t, c.Nodes[0].URL()+","+c.Nodes[1].URL()).with("BROWSER=true"), c.browser(t)
	login := ann.Begin("login")
	loopback := b.Open(b.Open(login.Address()).ProviderLink(t)).Refresh(t)
	if page := b.Open(strings.Replace(loopback, "state=", "state=x", 1)); page.Status != http.StatusBadRequest {
		t.Errorf("with another state: %d", page.Status)
	}
	testkit.WantIn(t, b.Open(loopback).Text(), "You are signed in")
	out := login.Ends(0, "the page says why", "Ctrl-C", "Signed in to", "ann@example.com")
	token := ann.storedToken(t)
	if strings.Contains(out, token) || b.Cookie("/_console/", "jeton_session") != "" {
		t.Errorf("the token was printed, or the browser has a session: %s", out)
	}
	ann.Begin("user", "list").Ends(0, "elastic")
	ann.Begin("user", "list", "--url", c.Nodes[1].URL()).Ends(0, "elastic")
	ann.Begin("user", "list", "--url", c.Nodes[1].URL()+","+c.Nodes[2].URL()).Ends(1, "stored sign-in is for other addresses", "jeton login --url")

	ann.Begin("logout", "--url", c.Nodes[2].URL()+","+c.Nodes[0].URL()+","+c.Nodes[1].URL()).Ends(0, "Signed out")
	for _, n := range c.Nodes {
		story.WantStatus(t, http.StatusUnauthorized, n.Do(http.MethodGet, "/_security/_authenticate", "", nodetest.Bearer(token)), "after the logout")
	}
	if ann.storedToken(t) != "" {
		t.Error("the token is still stored")
	}
	ann.Begin("logout").Ends(0, "not signed in")
	c.wantUnlogged(t, token, must(url.Parse(loopback)).Query().Get("code"))
}

func (c company) withAPastedCode(t *testing.T) {
	ann, b := newLaptop(t, c.Nodes[2].URL()), c.browser(t)
	codeFor := func(login *commandtest.Dialog) string {
		page := b.Open(b.Open(login.Address()).ProviderLink(t))
		testkit.WantIn(t, page.Text(), "Do not give this code to anybody")
		return page.Code(t)
	}
	// A code is useless to a command that has not asked for it.
	first, second := ann.Begin("login"), ann.Begin("login", "--no-browser")
	second.Address()
	second.Paste(codeFor(first))
	second.Ends(1, "cannot sign in")
	first.Paste(codeFor(first))
	first.Ends(0, "ann@example.com")

	verifier := oauth2.GenerateVerifier()
	code := b.Open(public + "/_jeton/login/start?challenge=" + oauth2.S256ChallengeFromVerifier(verifier)).Code(t)
	for i, want := range []int{http.StatusOK, http.StatusBadRequest, http.StatusBadRequest} {
		a := c.Nodes[i].Do(http.MethodPost, "/_jeton/login/token", `{"code":"`+code+`","code_verifier":"`+verifier+`"}`, nodetest.Header("Authorization", ""))
		story.WantStatus(t, want, a, "redeeming one code at each node")
	}
}

func (c company) noSessionIsLeft(t *testing.T) {
	const mapping, rules = "/_security/role_mapping/interns", `{"enabled":true,"roles":["viewer"],"rules":{"field":{"groups":"interns"}}}`
	story.Must(t, c.Nodes[0], http.MethodPut, mapping, rules)
	c.asPerson("7", "dee@example.com", "interns")
	dee, b := newLaptop(t, c.Nodes[1].URL()), c.browser(t)
	login := func() nodetest.Option {
		command := dee.Begin("login")
		command.Paste(b.Open(b.Open(command.Address()).ProviderLink(t)).Code(t))
		command.Ends(0)
		return nodetest.Bearer(dee.storedToken(t))
	}
	first, second := login(), login()
	story.WantStatus(t, http.StatusUnauthorized, c.Nodes[2].Do(http.MethodGet, story.WhoAmI, "", first), "the session that was replaced")
	story.Must(t, c.Nodes[2], http.MethodGet, story.WhoAmI, "", second)

	story.Must(t, c.Nodes[0], http.MethodDelete, mapping, "")
	dee.Begin("logout").Ends(0, "Signed out")
	story.Must(t, c.Nodes[0], http.MethodPut, mapping, rules)
	story.WantStatus(t, http.StatusUnauthorized, c.Nodes[2].Do(http.MethodGet, story.WhoAmI, "", second), "a copy, once the mapping is back")
	story.WantStatus(t, http.StatusUnauthorized, c.Nodes[2].Do(http.MethodPost, "/_jeton/logout", "", second), "a second logout")
	story.InAudit(c.Cluster, t, c.Nodes[1], "invalidate_token", "/_jeton/logout", `"user.name":"oidc:dee@example.com#`)
}

func (c company) refusals(t *testing.T) {
	b := c.browser(t)
	c.asPerson("2", "bob@example.com", "sales")
	wantRefused(t, b, signIn(t, b), http.StatusForbidden, "bob@example.com", "sales", "jeton role-mapping create")

	c.asPerson("3", "cy@example.com", "platform")
	signIn(t, c.browser(t)).Refresh(t)
	c.admin(t).Begin("user", "disable", "cy@example.com").Ends(0)
	wantRefused(t, b, signIn(t, b), http.StatusForbidden, "disabled", "jeton user enable")

	const script = "<script>alert(1)</script>"
	c.provider.Set(testissuer.Behavior{Response: testissuer.Claims{"code": nil, "error": "access_denied", "error_description": script}})
	page := signIn(t, b)
	wantRefused(t, b, page, http.StatusForbidden, "access_denied: "+script)
	if strings.Contains(page.HTML, script) {
		t.Error("the provider's description is not escaped")
	}
}

func (c company) sameAddress(t *testing.T) {
	names := map[any]bool{"elastic": true}
	for _, sub := range []string{"4", "5"} {
		token := c.provider.Token(t, c.Nodes[1], testissuer.Claims{"sub": sub, "preferred_username": "elastic", "groups": "platform"})
		names[story.Must(t, c.Nodes[2], http.MethodGet, "/_security/_authenticate", "", nodetest.Bearer(token)).JSON(t)["username"]] = true
	}
	if len(names) != 3 {
		t.Errorf("two people and a user have the names %v", names)
	}
}

func (c company) noOpenRedirect(t *testing.T) {
	b, start := c.browser(t), public+"/_jeton/login/start?"
	for _, next := range []string{"//other.example", "https://other.example/_console/", `/_console/../\other.example`, "/_console/tokens?page=" + strings.Repeat("9", 5000)} {
		if got := b.Open(start + "next=" + url.QueryEscape(next)).Refresh(t); got != public+"/_console/" {
			t.Errorf("next=%.50s leads to %.50s", next, got)
		}
	}
	b, start = c.browser(t), start+"challenge="+oauth2.S256ChallengeFromVerifier("v")
	for _, rest := range []string{"x", "&port=80@other.example&state=s", "&port=70000&state=s", "&port=80", "&port=80&state=a%26b"} {
		wantRefused(t, b, b.Open(start+rest), http.StatusBadRequest, "run jeton login")
	}

	// A link from another site gives no command a code until the person has agreed.
	r := must(http.NewRequestWithContext(t.Context(), http.MethodGet, start+"&port=80&state=s", nil))
	r.Header.Set("Sec-Fetch-Site", "cross-site")
	resp := must(b.Do(r))
	defer resp.Body.Close()
	if resp.Request.URL.Path != "/_jeton/login" {
		t.Errorf("arrived at %s", resp.Request.URL)
	}
}

func (c company) newSecret(t *testing.T) {
	save := func(text string) {
		if err := os.WriteFile(c.provider.SecretFile, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	defer save(testissuer.ClientSecret)
	b := c.browser(t)
	c.provider.Set(testissuer.Behavior{IDToken: testissuer.Claims{"sub": "6", "groups": "platform"}, Secret: "the new one"})
	wantRefused(t, b, signIn(t, b), http.StatusForbidden, "invalid_client")
	save("")
	wantRefused(t, b, signIn(t, b), http.StatusForbidden, "jeton status")
	c.admin(t).Begin("status").Ends(1, "at node2: setting ["+signintest.Prefix+"rp.client_secret_file]", "is empty")
	save("\ufeffthe new one\r\n")
	signIn(t, b).Refresh(t)
}

func (c company) providerDown(t *testing.T) {
	signedIn := c.browser(t)
	signIn(t, signedIn).Refresh(t)
	if out := c.admin(t).Begin("status").Ends(0); strings.Contains(out, "provider") {
		t.Errorf("all is well, but: %s", out)
	}
	c.provider.SetDown(true)
	follower := c.Nodes[2]
	follower.Stop()
	follower.Restart()
	c.WaitReady()

	for range c.Nodes {
		testkit.WantIn(t, signedIn.Open(public+"/_console/tokens").Text(), "Sign out")
	}
	b := c.provider.NewBrowser(t, public, follower)
	wantRefused(t, b, signIn(t, b), http.StatusBadGateway, "HTTP status 503")
	testkit.WantIn(t, b.Submit(public+"/_console/sign-in", url.Values{"username": {"elastic"}, "password": {c.Password}}).Text(), "Sign out")
	c.admin(t).Begin("status").Ends(1, "cannot sign in through the provider at node2", "HTTP status 503")
}
