package signin

import (
	"testing"

	"jeton/internal/testing/testkit"
)

// person is somebody whom the provider knows, with a browser and two machines.
type person struct {
	t        *testing.T
	cluster  *cluster
	username string
	// name is what Jeton calls the person.
	name    string
	browser *browser
	// laptop can open the browser, and server cannot.
	laptop, server *terminal
}

func (c *cluster) newPerson(username string) *person {
	c.t.Helper()
	return &person{
		t: c.t, cluster: c, username: username, name: username + "@example.com",
		browser: openBrowser(c.t, c.certificate, c.provider.certificate), laptop: c.newTerminal(), server: c.newTerminal(),
	}
}

// signInFrom opens one of Jeton's sign-in pages, and goes through the provider.
func (p *person) signInFrom(address string) {
	p.t.Helper()
	p.browser.open(address)
	p.browser.click("Sign in with " + p.cluster.provider.name)
	p.cluster.provider.authenticate(p.browser, p.username)
}

// signInEverywhere leaves the person with a session in the console, on the laptop and on the server.
func (p *person) signInEverywhere() {
	p.t.Helper()
	p.signInFrom(p.cluster.url + "/_console/")
	p.browser.sees("Sign out", p.name)
	p.browser.photograph("console")
	p.loginOnLaptop()

	login := p.server.startLoginWithoutBrowser()
	p.signInFrom(login.address)
	p.browser.sees("Your sign-in code")
	p.browser.photograph("code")
	login.paste(p.browser.read("#code"))
	testkit.WantIn(p.t, login.wait(0), "Signed in to "+p.cluster.url+" as "+p.name)
}

func (p *person) loginOnLaptop() {
	p.t.Helper()
	login := p.laptop.startLogin()
	p.signInFrom(login.address)
	p.browser.sees("You are signed in. You can close this page.")
	p.browser.photograph("loopback")
	testkit.WantIn(p.t, login.wait(0), "Signed in to "+p.cluster.url+" as "+p.name)
}

// everywhere calls do for both terminals, once for each node. It relies on nginx's rotation.
func (p *person) everywhere(do func(*terminal)) {
	for _, term := range []*terminal{p.laptop, p.server} {
		for range p.cluster.nodeURLs {
			do(term)
		}
	}
}

// is checks what `jeton whoami` and the console say about the person.
func (p *person) is(texts ...string) {
	p.t.Helper()
	p.everywhere(func(term *terminal) { testkit.WantIn(p.t, term.run("whoami"), texts...) })
	p.browser.open(p.cluster.url + "/_console/whoami")
	p.browser.sees(texts...)
}
