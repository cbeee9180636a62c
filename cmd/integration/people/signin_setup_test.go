package people_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func (c company) ldapGroups(t *testing.T) {
	inGroups := func(n int) (last string) {
		groups := []string{"platform"}
		for i := range n {
			last = fmt.Sprintf("CN=app-%03d-production-readers,OU=Application Groups,OU=Security Groups,OU=Corporate Resources,OU=Europe,DC=directory,DC=corp,DC=example,DC=com", i)
			groups = append(groups, last)
		}
		c.provider.Set(testissuer.Behavior{
			IDToken:  testissuer.Claims{"sub": "8", "preferred_username": "lee", "groups": groups},
			Userinfo: testissuer.Claims{"groups": groups}, SignUserinfo: c.provider.Sign, AccessTokenSize: 44 << 10,
		})
		return last
	}
	last, b := inGroups(200), c.browser(t)
	signIn(t, b).Refresh(t)
	testkit.WantIn(t, b.Open(public+"/_console/whoami").Text(), last, "superuser")

	lee := newLaptop(t, c.Nodes[1].URL())
	login := lee.Begin("login")
	login.Paste(b.Open(b.Open(login.Address()).ProviderLink(t)).Code(t))
	login.Ends(0, "as lee")
	lee.Begin("whoami").Ends(0, last, "superuser")

	b = c.browser(t)
	for _, tooMany := range []int{300, 1000, 5000} {
		inGroups(tooMany)
		wantRefused(t, b, signIn(t, b), map[bool]int{true: http.StatusBadRequest, false: http.StatusForbidden}[tooMany == 300], "only the groups that Jeton needs")
	}
}

func (c company) severalTabs(t *testing.T) {
	b := c.browser(t)
	tabs := []string{untilCallback(t, b), untilCallback(t, b), untilCallback(t, b)}
	for _, i := range []int{1, 0, 2} {
		testkit.WantIn(t, b.Open(b.Open(tabs[i]).Refresh(t)).Text(), "Sign out")
	}
	if left := b.Jar.Cookies(must(url.Parse(public))); len(left) > 0 {
		t.Errorf("%d cookies are left", len(left))
	}
}

func (c company) abandonedTabs(t *testing.T) {
	for _, query := range []string{"", strings.Repeat("a", 900), strings.Repeat("/", 900)} {
		b := c.browser(t)
		b.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		var atProvider []string
		for range 30 {
			atProvider = append(atProvider, b.Open(public+"/_jeton/login/start?next="+url.QueryEscape("/_console/tokens?q="+query)).Header.Get("Location"))
		}
		cookies := b.Jar.Cookies(must(url.Parse(public)))
		if size := len(fmt.Sprint(cookies)); len(cookies) > 9 || size > 5<<10 {
			t.Errorf("%d cookies have %d bytes", len(cookies), size)
		}
		b.CheckRedirect = nil
		wantRefused(t, b, b.Open(atProvider[0]), http.StatusBadRequest, "begin again")
		b.Open(atProvider[28]).Refresh(t)
		b.Open(atProvider[29]).Refresh(t)
	}
}

func (c company) anotherAccount(t *testing.T) {
	b, prompt := c.browser(t), ""
	b.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		if r.URL.Path == "/authorize" {
			prompt = r.URL.Query().Get("prompt")
		}
		return nil
	}
	bobThenAnn := func(address string) signintest.Page {
		c.asPerson("2", "bob@example.com", "sales")
		refused := b.Open(b.Open(address).ProviderLink(t))
		first := prompt
		c.asPerson("1", "ann@example.com", "platform")
		page := b.Open(refused.OtherAccountLink(t))
		if first != "" || prompt != "login" {
			t.Errorf("the prompts were %q and %q", first, prompt)
		}
		return page
	}
	if next := bobThenAnn(public + "/_console/tokens").Refresh(t); next != public+"/_console/tokens" {
		t.Errorf("arrived at %s", next)
	}
	login := newLaptop(t, c.Nodes[0].URL()).with("BROWSER=true").Begin("login")
	b.Open(bobThenAnn(login.Address()).Refresh(t))
	login.Ends(0, "as ann@example.com")

	c.provider.Set(testissuer.Behavior{Response: testissuer.Claims{"code": nil, "error": "access_denied"}})
	signIn(t, c.browser(t)).OtherAccountLink(t)
}

func TestAnIssuerWithAPathIsRefusedOnceThereIsAProvider(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		const mistake = "oauth.issuer has the path /auth"
		c := company{Cluster: nodetest.Start(t, 1), provider: signintest.NewProvider(t)}
		n := c.Nodes[0]
		c.admin(t).Begin("settings", "set", "oauth.issuer="+public+"/auth").Ends(0)
		n.Stop()
		var file strings.Builder
		for _, setting := range c.provider.Settings {
			file.WriteString(strings.Replace(setting, "=", ": ", 1) + "\n")
		}
		testkit.WriteFile(t, story.ConfigOf(n, "jeton.yml"), file.String())
		n.Restart()
		c.WaitReady()

		// The stored value is a finding, and a pipeline can still repeat it.
		if out := c.admin(t).Begin("status").Ends(0); strings.Count(out, mistake) != 1 {
			t.Errorf("want one warning in %s", out)
		}
		b := c.browser(t)
		testkit.WantIn(t, b.Open(public+"/_console/sign-in").Text(), mistake)
		testkit.WantIn(t, b.Open(public+"/_jeton/login?challenge="+strings.Repeat("a", 43)).Text(), mistake)
		c.admin(t).Begin("settings", "set", "oauth.issuer="+public+"/auth").Ends(0)

		c.admin(t).Begin("settings", "set", "oauth.issuer="+public).Ends(0)
		c.admin(t).Begin("settings", "set", "oauth.issuer="+public+"/auth").Ends(1, mistake)
	})
}

func TestAnIssuerMayHaveAPathWithoutAProvider(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		if a := story.Must(t, n, http.MethodPut, "/_cluster/settings", `{"persistent":{"oauth.issuer":"`+public+`/auth"}}`); a.Header.Get("X-Jeton-Warning") != "" {
			t.Error(a.Header)
		}
		if a := story.Must(t, n, http.MethodGet, "/_jeton/nodes", ""); strings.Contains(a.Body, "oauth.issuer") {
			t.Error(a.Body)
		}
	})
}

func (c company) quotedSecret(t *testing.T) {
	testkit.WriteFile(t, c.provider.SecretFile, `"in-quotes-4711"`+"\n")
	defer testkit.WriteFile(t, c.provider.SecretFile, testissuer.ClientSecret)
	if out := c.admin(t).Begin("status").Ends(0, "node2", "rp.client_secret_file", "in quotes"); strings.Contains(out, "4711") {
		t.Errorf("the secret is shown: %s", out)
	}
}
