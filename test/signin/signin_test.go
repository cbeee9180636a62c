package signin

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

func TestZitadel(t *testing.T) {
	t.Parallel()
	need(t, "chromium", "nginx")
	c := newCluster(t)
	c.start(startZitadel(t, c.redirect()))
	c.admin.run("role-mapping", "create", "platform", "--username", "*@example.com", "--role", "superuser")

	ann := c.newPerson("ann")
	signsInAndWorks(ann)
	// The mapping would match bob's address, if the provider had verified it.
	isToldWhatIsMissing(c.newPerson("bob"), "has not verified the address")
	isDisabledAndEnabled(ann)
}

func TestGlewlwyd(t *testing.T) {
	t.Parallel()
	need(t, "chromium", "nginx", "glewlwyd", "sqlite3")
	c := newCluster(t)
	g := startGlewlwyd(t, c.redirect())
	c.start(g.provider)
	c.admin.run("role-mapping", "create", "platform", "--group", "platform-team", "--role", "superuser")

	ann := c.newPerson("ann")
	signsInAndWorks(ann)
	ann.is("everybody", "platform-team")
	isToldWhatIsMissing(c.newPerson("bob"), "everybody", "sales", "jeton role-mapping create")
	isDisabledAndEnabled(ann)
	choosesAnotherAccount(c.newPerson("cy"), g)
	losesAGroup(ann, g)
	outlastsTheProvider(ann)
}

// signsInAndWorks expects that the mapping "platform" makes the person a superuser.
func signsInAndWorks(p *person) {
	t, c := p.t, p.cluster
	p.browser.open(c.url + "/_console/")
	p.browser.photograph("sign-in")
	p.laptop.fail("whoami")

	p.signInEverywhere()
	if !c.changedNodes() {
		t.Error("every sign-in stayed at one node")
	}
	p.is(p.name, c.provider.issuer, "superuser", "platform")
	p.browser.photograph("whoami")

	p.browser.click("Accounts")
	p.browser.click("New account")
	p.browser.fill("account", "apps/ci\r")
	p.browser.sees("Service account apps/ci was created.")
	p.laptop.run("token", "create", "apps/ci/build")
	testkit.WantIn(t, p.server.run("token", "list", "--created-by", p.name), "build")
	testkit.WantIn(t, c.admin.run("user", "list"), p.name)

	p.laptop.run("logout")
	p.laptop.fail("whoami")
	p.server.run("whoami")
	p.loginOnLaptop()
}

// isToldWhatIsMissing expects that no mapping matches the person, and that the page has the texts.
func isToldWhatIsMissing(p *person, texts ...string) {
	c := p.cluster
	texts = append(texts, "You are not signed in", "No role mapping gives "+p.name+" a role")
	p.signInFrom(c.url + "/_console/")
	p.browser.sees(texts...)
	p.browser.photograph("no-role")
	p.browser.open(c.url + "/_console/")
	p.browser.sees("Sign in to Jeton")

	login := p.laptop.startLogin()
	p.browser.open(login.address)
	p.browser.photograph("login")
	p.signInFrom(login.address)
	p.browser.sees(texts...)
	p.browser.photograph("no-role-login")
	p.laptop.fail("whoami")
	if users := c.admin.run("user", "list"); strings.Contains(users, p.name) {
		p.t.Errorf("the cluster remembers somebody without a role:\n%s", users)
	}
}

// isDisabledAndEnabled follows signsInAndWorks, and leaves the person signed in everywhere.
func isDisabledAndEnabled(p *person) {
	t, c := p.t, p.cluster
	testkit.WantIn(t, c.admin.run("user", "disable", p.name), p.name+" was disabled, and signed out everywhere", "jeton token rotate apps/ci/build")
	signedOut := func() {
		p.everywhere(func(term *terminal) { testkit.WantIn(t, term.fail("whoami"), "jeton login") })
		p.browser.open(c.url + "/_console/whoami")
		p.browser.sees("Sign in to Jeton")
	}
	signedOut()
	for _, address := range []string{c.url + "/_console/", p.server.startLoginWithoutBrowser().address} {
		p.signInFrom(address)
		p.browser.sees("You are not signed in", "disabled")
	}
	p.browser.photograph("disabled")

	c.admin.run("user", "enable", p.name)
	signedOut()
	p.signInEverywhere()
}

// losesAGroup shows that a sign-in on one machine takes the role from the other sessions too.
func losesAGroup(p *person, g *glewlwyd) {
	t, c := p.t, p.cluster
	c.admin.run("role", "create", "shop-admin", "--manage", "shop/*")
	c.admin.run("role-mapping", "create", "staff", "--group", "everybody", "--role", "shop-admin")
	p.is("superuser", "shop-admin")

	g.setGroups(p.username, "everybody")
	p.server.run("token", "create", "apps/ci/before") // Jeton learns of groups only at a sign-in.
	p.loginOnLaptop()
	p.everywhere(func(term *terminal) { testkit.WantIn(t, term.fail("token", "create", "apps/ci/after"), "HTTP 403") })
	p.server.run("account", "create", "shop/checkout")
	p.is("everybody", "shop-admin")
	if page := p.browser.read("main"); strings.Contains(page, "platform-team") || strings.Contains(page, "superuser") {
		t.Errorf("the console still shows the group or its role:\n%s", page)
	}
}

// choosesAnotherAccount gives the person an account without a role, and one with 200 LDAP groups.
func choosesAnotherAccount(p *person, g *glewlwyd) {
	groups := []string{"platform-team"}
	for i := range 200 {
		groups = append(groups, fmt.Sprintf("CN=app-%03d-readers,OU=Application Groups,OU=Security Groups,DC=corp,DC=example,DC=com", i))
	}
	g.addUser(p.username, "sales")
	g.addUser("lee", groups...)
	login := p.laptop.startLogin()
	p.signInFrom(login.address)
	p.browser.click("Use another account")
	p.browser.sees("Please enter your login", "Manage connected users")
	authenticateAtGlewlwyd(p.browser, "lee")
	p.browser.sees("You are signed in.")
	login.wait(0)
	testkit.WantIn(p.t, p.laptop.run("whoami"), "lee@example.com", groups[200])
}

// outlastsTheProvider shows that a provider that is down affects only new sign-ins through it.
func outlastsTheProvider(p *person) {
	t, c := p.t, p.cluster
	c.provider.stop()
	p.is(p.name)
	c.admin.run("token", "create", "apps/ci/emergency")

	emergency := c.newTerminal()
	login := emergency.startLogin()
	p.browser.open(login.address)
	p.browser.fill("username", "elastic")
	p.browser.fill("password", programtest.Password+"\r")
	p.browser.sees("You are signed in.")
	login.wait(0)
	testkit.WantIn(t, emergency.run("whoami"), "elastic")

	p.browser.open(c.url + "/_console/")
	p.browser.click("Sign out")
	p.browser.click("Sign in with " + c.provider.name)
	p.browser.sees("ERR_CONNECTION_REFUSED")
	p.browser.open(c.url + "/_console/")
	p.browser.fill("username", "elastic")
	p.browser.fill("password", programtest.Password+"\r")
	p.browser.sees("Sign out")
	testkit.Eventually(t, "jeton status to report the provider", func() error {
		if status := programtest.Finish(t, emergency.command("status")).Stdout; !strings.Contains(status, "people cannot sign in through the provider") {
			return errors.New(status)
		}
		return nil
	})
}
