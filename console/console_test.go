package console_test

import (
	"crypto/tls"
	"io"
	"io/fs"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestMain(m *testing.M) { testkit.Main(m) }

var csrfField = regexp.MustCompile(`name="csrf" value="(\w+)"`)

// person uses the console without a script: follows links and redirects, and sends forms.
type person struct {
	t    *testing.T
	node *nodetest.Node
	http http.Client
	csrf string // of the last page
}

func (p *person) do(r *http.Request) (status int, page string) {
	p.t.Helper()
	answer, err := p.http.Do(r)
	if err != nil {
		p.t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		p.t.Fatal(err)
	}
	if policy := answer.Header.Get("Content-Security-Policy"); !strings.Contains(policy, "frame-ancestors 'none'") || strings.Contains(policy, "unsafe") {
		p.t.Errorf("%s has the policy %q", r.URL, policy)
	}
	if found := csrfField.FindSubmatch(text); found != nil {
		p.csrf = string(found[1])
	}
	return answer.StatusCode, string(text)
}

func (p *person) open(page string) (status int, text string) {
	p.t.Helper()
	r, err := http.NewRequest("GET", p.node.URL()+"/_console/"+page, nil)
	if err != nil {
		p.t.Fatal(err)
	}
	return p.do(r)
}

// send sends a form; fields are name=value.
func (p *person) send(form string, fields ...string) (status int, text string) {
	p.t.Helper()
	values := url.Values{"csrf": {p.csrf}}
	for _, f := range fields {
		name, value, _ := strings.Cut(f, "=")
		values.Add(name, value)
	}
	r, err := http.NewRequest("POST", p.node.URL()+"/_console/"+form, strings.NewReader(values.Encode()))
	if err != nil {
		p.t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return p.do(r)
}

func (p *person) expect(wantStatus int, wantText string) func(status int, text string) {
	p.t.Helper()
	return func(status int, text string) {
		p.t.Helper()
		if status != wantStatus || !strings.Contains(text, wantText) {
			p.t.Errorf("got %d %s\nwant %d with %q", status, text, wantStatus, wantText)
		}
	}
}

func (p *person) session() string {
	at, _ := url.Parse(p.node.URL() + "/_console/")
	for _, c := range p.http.Jar.Cookies(at) {
		if c.Name == "jeton_session" {
			return c.Value
		}
	}
	return ""
}

func stranger(t *testing.T, n *nodetest.Node) *person {
	jar, _ := cookiejar.New(nil)
	return &person{t: t, node: n, http: http.Client{Jar: jar, Transport: testkit.Transport(t)}}
}

func withCookie(t *testing.T, n *nodetest.Node, session string) *person {
	p := stranger(t, n)
	at, _ := url.Parse(n.URL())
	p.http.Jar.SetCookies(at, []*http.Cookie{{Name: "jeton_session", Value: session, Path: "/_console"}})
	return p
}

func signedIn(t *testing.T, n *nodetest.Node, username, password string) *person {
	t.Helper()
	p := stranger(t, n)
	p.expect(200, ">"+username+"<")(p.send("sign-in", "username="+username, "password="+password))
	return p
}

func put(t *testing.T, n *nodetest.Node, path, body string) nodetest.Answer {
	t.Helper()
	a := n.Do("POST", path, body)
	if a.Status != 200 {
		t.Fatal(path, a.Status, a.Body)
	}
	return a
}

func TestASessionCountsForTheConsoleOnlyAndEndsEverywhere(t *testing.T) {
	t.Parallel()
	for _, tokenService := range []string{"true", "false"} {
		t.Run("token service "+tokenService, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				c := nodetest.StartWith(t, 2, nodetest.Options{Settings: []string{"xpack.security.authc.token.enabled=" + tokenService}})
				ann := stranger(t, c.Nodes[0])
				ann.expect(200, "Sign in to Jeton")(ann.open(""))
				ann.expect(401, "The username or the password is wrong.")(ann.send("sign-in", "username=elastic", "password=guess"))
				ann = signedIn(t, c.Nodes[0], "elastic", c.Password)
				session := ann.session()
				if a := c.Nodes[0].Do("GET", "/_security/_authenticate", "", nodetest.Bearer(session)); a.Status != 401 {
					t.Errorf("the API accepts the session: %d", a.Status)
				}
				ann.node = c.Nodes[1] // cookies do not depend on the port
				ann.expect(200, "<h1>Tokens</h1>")(ann.open("tokens"))
				ann.expect(200, "You have signed out.")(ann.send("sign-out"))

				thief := withCookie(t, c.Nodes[0], session)
				thief.expect(200, "Sign in to Jeton")(thief.open(""))
			})
		})
	}
}

func TestTheCookieStaysInTheConsole(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.http.ssl.enabled=true"}})
		roots := testkit.CertPool(c.CACert())
		ann := stranger(t, c.Nodes[0])
		transport := testkit.Transport(t)
		transport.TLSClientConfig = &tls.Config{RootCAs: roots}
		ann.http.Transport = transport
		ann.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		answer, err := ann.http.PostForm(c.Nodes[0].URL()+"/_console/sign-in", url.Values{"username": {"elastic"}, "password": {c.Password}})
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		_, attributes, _ := strings.Cut(answer.Header.Get("Set-Cookie"), "; ")
		if attributes != "Path=/_console; HttpOnly; Secure; SameSite=Strict" {
			t.Errorf("%s: the cookie has the attributes %s", answer.Status, attributes)
		}
	})
}

func TestBehindATLSProxyTheCookieIsSecure(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		for _, scheme := range []string{"http", "https"} {
			r, _ := http.NewRequest("POST", n.URL()+"/_console/sign-in", strings.NewReader("username=elastic&password="+nodetest.Password))
			r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
			r.Header.Set("X-Forwarded-Proto", scheme)
			answer, err := testkit.Transport(t).RoundTrip(r)
			if err != nil {
				t.Fatal(err)
			}
			_ = answer.Body.Close()
			if c := answer.Cookies(); len(c) != 1 || c[0].Secure != (scheme == "https") {
				t.Errorf("%s: %v", scheme, answer.Header["Set-Cookie"])
			}
		}
	})
}

func TestAFormThatIsTooLargeIsNotAWrongPassword(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		ann := stranger(t, nodetest.Start(t, 1).Nodes[0])
		ann.expect(413, "The form is too large.")(ann.send("sign-in", "username="+strings.Repeat("a", 20_000), "password=x"))
	})
}

func TestSigningInLeadsToAPageOfTheConsole(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		ann := stranger(t, n)
		ann.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		for next, want := range map[string]string{
			"/_console/tokens?show=unused-90": "/_console/tokens?show=unused-90",
			"":                                "/_console/",
			"https://example.com/":            "/_console/",
			"/_console/../\\example.com":      "/_console/", // a browser reads /\example.com like //example.com
			"/_console/..//example.com":       "/_console/",
		} {
			answer, err := ann.http.PostForm(n.URL()+"/_console/sign-in", url.Values{"username": {"elastic"}, "password": {nodetest.Password}, "next": {next}})
			if err != nil {
				t.Fatal(err)
			}
			_ = answer.Body.Close()
			if got := answer.Header.Get("Location"); answer.StatusCode != 303 || got != want {
				t.Errorf("%q leads to %q (%s), want %q", next, got, answer.Status, want)
			}
		}
	})
}

func TestATokenSignsIn(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.authc.token.enabled=true"}})
		n := c.Nodes[0]
		put(t, n, "/_security/role/watcher", `{"cluster":["monitor"]}`)
		n.Do("PUT", "/_security/service/apps/ci", `{"roles":["watcher"]}`)
		service := put(t, n, "/_security/service/apps/ci/credential/token/build", "").JSON(t)["token"].(map[string]any)["value"].(string)
		access := put(t, n, "/_security/oauth2/token", `{"grant_type":"client_credentials"}`).JSON(t)["access_token"].(string)

		thief := withCookie(t, n, service)
		thief.expect(200, "Sign in to Jeton")(thief.open(""))
		ci := stranger(t, n)
		ci.expect(200, "The nodes of cluster jeton")(ci.send("sign-in", "token="+service))
		n.Do("DELETE", "/_security/service/apps/ci/credential/token/build", "")
		ci.expect(200, "Sign in to Jeton")(ci.open(""))

		ann := stranger(t, n)
		ann.expect(200, ">elastic<")(ann.send("sign-in", "token="+access))
		if ann.session() != access {
			t.Error("the access token is not the session")
		}
		ann.expect(200, "You have signed out.")(ann.send("sign-out"))
		if a := n.Do("GET", "/", "", nodetest.Bearer(access)); a.Status != 401 {
			t.Errorf("after signing out, the access token is answered with %d", a.Status)
		}
	})
}

func TestAnotherPageCannotSendAForm(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		ann := signedIn(t, n, "elastic", nodetest.Password)
		own := ann.csrf
		ann.csrf = signedIn(t, n, "elastic", nodetest.Password).csrf
		ann.expect(403, "Nothing was changed.")(ann.send("create-role", "role=evil"))
		ann.csrf = own
		r, _ := http.NewRequest("POST", n.URL()+"/_console/create-role", strings.NewReader("role=evil&csrf="+own))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		r.Header.Set("Sec-Fetch-Site", "same-site") // a program at another port of this machine
		answer, err := ann.http.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		if answer.Body.Close(); answer.StatusCode != 403 {
			t.Error(answer)
		}
		if a := n.Do("GET", "/_security/role/evil", ""); a.Status != 404 {
			t.Error("the role was created")
		}
	})
}

type link struct{ page, title string }

// links returns those in the page's navigation with that label.
func (p *person) links(page, label string) (all []link) {
	_, nav := p.open(page)
	_, nav, _ = strings.Cut(nav, `aria-label="`+label+`">`)
	nav, _, _ = strings.Cut(nav, "</nav>")
	for _, m := range regexp.MustCompile(`<a href="/_console/([^"]*)"[^>]*>([^<]+)`).FindAllStringSubmatch(nav, -1) {
		all = append(all, link{m[1], m[2]})
	}
	return all
}

// The pages offer a form exactly if the caller has the privilege, and the service decides again.
func TestOnlyWhatTheCallerMayDoIsOffered(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		put(t, n, "/_security/role/auditor", `{"cluster":["read_security"]}`)
		put(t, n, "/_security/user/ann", `{"password":"s3krit-password","roles":["auditor"]}`)
		put(t, n, "/_security/user/bob", `{"password":"s3krit-password","roles":[]}`)
		n.Do("PUT", "/_security/service/apps/ci", `{"roles":[]}`)
		put(t, n, "/_security/service/apps/ci/credential/token/build", "")

		for _, c := range []struct{ username, pages string }{
			{"elastic", "Overview | Services Fleet | Accounts Tokens Trusts Issuers | Users Roles Role mappings | Audit |"},
			{"ann", "Overview | Services Fleet | Accounts Tokens Trusts Issuers | Users Roles Role mappings |"},
			{"bob", "Overview |"},
		} {
			password := "s3krit-password"
			if c.username == "elastic" {
				password = nodetest.Password
			}
			p := signedIn(t, n, c.username, password)
			var titles []string
			for _, tab := range p.links("", "Pages") {
				if pages := p.links(tab.page, "Pages of this tab"); pages == nil {
					titles = append(titles, tab.title)
				} else {
					for _, page := range pages {
						titles = append(titles, page.title)
					}
				}
				titles = append(titles, "|")
			}
			if got := strings.Join(titles, " "); got != c.pages {
				t.Errorf("%s sees the pages %s, want %s", c.username, got, c.pages)
			}
			_, page := p.open("account?account=apps/ci")
			for _, control := range []string{"create-token", "rotate-token", "type=\"checkbox\"", "change-account"} {
				if offered := strings.Contains(page, control); offered != (c.username == "elastic") {
					t.Errorf("%s is offered %s: %v", c.username, control, offered)
				}
			}
			if c.username != "elastic" {
				p.expect(403, "You may not do that.")(p.send("create-token", "account=apps/ci", "token=t1"))
				status, page := p.open("audit")
				p.expect(403, "You may not do that.")(status, page)
				if strings.Contains(page, "has no audit log") {
					t.Error("the page says more than the error")
				}
			}
		}
	})
}

func TestATokenFromBirthToRevocation(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		ann := signedIn(t, n, "elastic", nodetest.Password)
		ann.expect(400, "name is missing")(ann.send("create-account", "account=wrong"))
		ann.expect(200, "Service account apps/ci was created.")(ann.send("create-account", "account=apps/ci", "roles=viewer", "roles=editor"))
		ann.expect(400, "already exists")(ann.send("create-account", "account=apps/ci"))
		secretOf := func(status int, page string) string {
			t.Helper()
			found := regexp.MustCompile(`<code id="secret">([^<]+)`).FindStringSubmatch(page)
			if status != 200 || found == nil {
				t.Fatal(status, page)
			}
			return found[1]
		}
		works := func(secret string, want bool) {
			t.Helper()
			if a := n.Do("GET", "/_security/_authenticate", "", nodetest.Bearer(secret)); (a.Status == 200) != want {
				t.Errorf("the secret is answered with %d", a.Status)
			}
		}
		first := secretOf(ann.send("create-token", "account=apps/ci", "token=build", "days=90"))
		works(first, true)
		second := secretOf(ann.send("rotate-token", "account=apps/ci", "token=build", "hours=24"))
		works(first, true)
		third := secretOf(ann.send("rotate-token", "account=apps/ci", "token=build", "hours=0"))
		works(second, false)

		ann.expect(200, "Revoke 1 token?")(ann.send("revoke-tokens", "token=apps/ci/build"))
		works(third, true)
		ann.expect(200, "1 token revoked.")(ann.send("revoke-tokens", "token=apps/ci/build", "sure=yes"))
		works(third, false)
	})
}

// A form changes what it shows, and nothing else.
func TestUsersRolesAndAccountsAreChangedAndDeleted(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		ann := signedIn(t, n, "elastic", nodetest.Password)
		is := func(path, want string) {
			t.Helper()
			if a := n.Do("GET", path, ""); a.Body != want {
				t.Errorf("%s is %s, want %s", path, a.Body, want)
			}
		}
		if _, page := ann.open("user?user=elastic"); strings.Contains(page, "enable-user") {
			t.Error("one click would lock the administrator out")
		}
		ann.expect(200, "Role watcher was created.")(ann.send("create-role", "role=watcher", "cluster=monitor"))
		ann.expect(400, "already exists")(ann.send("create-role", "role=watcher"))
		ann.expect(200, "User bob was created.")(ann.send("create-user", "user=bob", "password=s3krit-password"))
		ann.expect(400, "already exists")(ann.send("create-user", "user=bob", "password=another-password"))
		put(t, n, "/_security/user/bob", `{"roles":[],"full_name":"Bob","email":"bob@example.com","metadata":{"n":1},"enabled":false}`)
		ann.expect(200, "The roles of bob were changed.")(ann.send("change-user", "user=bob", "roles=watcher"))
		is("/_security/user/bob", `{"bob":{"username":"bob","roles":["watcher"],"full_name":"Bob","email":"bob@example.com","metadata":{"n":1},"enabled":false}}`)
		if _, page := ann.open("user?user=bob"); !strings.Contains(page, "enable-user") {
			t.Error("bob cannot be enabled")
		}
		ann.expect(200, "User bob is enabled.")(ann.send("enable-user", "user=bob", "enabled=true"))
		bob := signedIn(t, n, "bob", "s3krit-password")
		ann.expect(200, "The password of bob was changed.")(ann.send("change-password", "user=bob", "password=another-password"))
		bob.expect(200, "Your session has ended.")(bob.open(""))
		bob = signedIn(t, n, "bob", "another-password")
		ann.expect(200, "User bob is disabled.")(ann.send("enable-user", "user=bob", "enabled=false"))
		bob.expect(200, "Your session has ended.")(bob.send("sign-out"))
		own := signedIn(t, n, "elastic", nodetest.Password)
		own.expect(200, "The password of elastic was changed.")(own.send("change-password", "user=elastic", "password="+nodetest.Password))
		ann = signedIn(t, n, "elastic", nodetest.Password)

		n.Do("PUT", "/_security/service/apps/ci", `{"roles":["a"],"description":"builds"}`)
		ann.expect(200, "is disabled.")(ann.send("change-account", "account=apps/ci", "enabled=false"))
		ann.expect(200, "was changed.")(ann.send("change-account", "account=apps/ci", "roles=viewer", "roles=a"))
		account := n.Do("GET", "/_security/service/apps/ci", "").Body
		for _, kept := range []string{`"roles":["a","viewer"]`, `"description":"builds"`, `"enabled":false`} {
			if !strings.Contains(account, kept) {
				t.Errorf("the account is %s, without %s", account, kept)
			}
		}

		for _, c := range []struct{ form, field, path string }{
			{"delete-user", "user=bob", "/_security/user/bob"},
			{"delete-role", "role=watcher", "/_security/role/watcher"},
			{"delete-account", "account=apps/ci", "/_security/service/apps/ci"},
		} {
			ann.expect(200, "This cannot be undone.")(ann.send(c.form, c.field))
			if a := n.Do("GET", c.path, ""); a.Status != 200 {
				t.Errorf("%s did not ask: %s", c.form, a.Body)
			}
			ann.expect(200, "was deleted.")(ann.send(c.form, c.field, "sure=yes"))
			if a := n.Do("GET", c.path, ""); a.Status != 404 && a.Body != "{}" {
				t.Errorf("%s: %d %s", c.form, a.Status, a.Body)
			}
		}
	})
}

func TestTheConsoleCanBeSwitchedOff(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"console.enabled=false"}}).Nodes[0]
		if a := n.Do("GET", "/_console/", ""); a.Status != 400 {
			t.Errorf("got %d %s", a.Status, a.Body)
		}
	})
}

// Everything that a browser may load, without compression.
func TestTheConsoleIsSmall(t *testing.T) {
	size := int64(0)
	for _, dir := range []string{"pages", "static"} {
		err := fs.WalkDir(os.DirFS(dir), ".", func(_ string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() { // a directory's size depends on the file system
				return err
			}
			info, err := entry.Info()
			size += info.Size()
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if size > 150<<10 {
		t.Errorf("%d bytes", size)
	}
}
