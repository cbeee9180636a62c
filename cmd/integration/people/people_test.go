package people_test

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestPeople(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		c := newStartup(t)
		testkit.Case(t, "one command ends a person's access", c.offboarding)
		testkit.Case(t, "a name that several have is refused", c.ambiguity)
		testkit.Case(t, "a name that nobody has is an error", c.partOfAName)
		testkit.Case(t, "a session passes only gateways that admit users", c.entrances)
		testkit.Case(t, "the console shows and disables people", c.console)
	})
}

func (c startup) offboarding(t *testing.T) {
	admin, _ := c.login(t, "admin", "admin@example.com")
	ann, principal := c.login(t, "ann", "ann@example.com")
	testkit.WantIn(t, c.as(t, ann).Printed(0, "whoami"), "name          ann@example.com\n", "username      "+principal+"\n",
		"groups        platform-team\n", "roles         superuser, from the role mapping platform\n", "\nexpires ")
	c.as(t, ann).Must("account", "create", "apps/ci")
	token := story.BearerOf(t, story.Must(t, c.node, http.MethodPost, "/_security/service/apps/ci/credential/token/deploy", "", nodetest.Bearer(ann)))
	testkit.WantIn(t, c.as(t, token).Printed(0, "whoami"), "name          apps/ci\n", "type          service account\n", "token         deploy\n")

	testkit.WantIn(t, c.as(t, admin).Printed(0, "user", "list"), "LAST SIGN-IN", "\nelastic ", "\n"+principal+" ")
	testkit.WantIn(t, c.as(t, admin).Printed(0, "user", "list", "-o", "csv"), principal+",true,superuser,ann@example.com,,platform-team,20")
	testkit.WantIn(t, c.as(t, admin).Printed(0, "user", "list", "-o", "json"), `"subject": "ann"`)
	if users := story.Must(t, c.node, http.MethodGet, "/_security/user", "").Body; strings.Contains(users, "ann") {
		t.Errorf("Elasticsearch's route lists people: %s", users)
	}

	testkit.WantIn(t, c.as(t, admin).Printed(0, "user", "disable", "Ann@Example.com"), "ann@example.com was disabled, and signed out everywhere\n", "apps/ci/deploy")
	c.as(t, ann).Printed(1, "whoami")
	testkit.WantIn(t, c.as(t, admin).Printed(0, "user", "delete", "ann@example.com"), "ann@example.com was deleted, and stays disabled\n", "apps/ci/deploy")
	testkit.WantIn(t, c.as(t, admin).Printed(0, "user", "show", "ann@example.com"), "person, deleted\n", "enabled       no\n")
	testkit.WantIn(t, c.as(t, admin).Printed(1, "user", "delete", "ann@example.com"), "already deleted")
	testkit.WantIn(t, c.as(t, admin).Printed(0, "user", "enable", "ann@example.com"), "can sign in again")
	c.login(t, "ann", "ann@example.com")
	c.as(t, ann).Printed(1, "whoami")
}

func (c startup) ambiguity(t *testing.T) {
	admin, _ := c.login(t, "admin", "admin@example.com")
	first, ofFirst := c.login(t, "kim-1", "kim@example.com")
	second, ofSecond := c.login(t, "kim-2", "kim@example.com")
	c.login(t, "impostor", ofFirst)
	story.Must(t, c.node, http.MethodPut, "/_security/user/kim@example.com", `{"password":"a-long-password","roles":["viewer"]}`)

	refusal := c.as(t, admin).Printed(1, "user", "disable", "kim@example.com")
	testkit.WantIn(t, refusal, "is ambiguous", "\n  jeton user disable kim@example.com --local", ofFirst, ofSecond)
	testkit.WantIn(t, c.as(t, admin).Printed(0, "user", "show", "--local", "kim@example.com"), "type          user\n", "roles         viewer\n", "enabled       yes\n")
	testkit.WantIn(t, c.as(t, admin).Printed(0, "user", "disable", "--local", "kim@example.com"), "kim@example.com was disabled\n")
	c.as(t, first).Must("whoami")
	testkit.WantIn(t, c.as(t, admin).Printed(0, "user", "delete", ofFirst), "signed out everywhere; they can sign in again")
	c.as(t, first).Printed(1, "whoami")
	c.as(t, second).Must("whoami")
}

func (c startup) entrances(t *testing.T) {
	token, principal := c.login(t, "lookalike", "apps/ci")
	testkit.WantIn(t, principal, "oidc:apps%2Fci#")
	story.Must(t, c.node, http.MethodPut, "/_jeton/service/shop/orders", `{"allow":{"all":{"accounts":["*/*"]},"admins":{"roles":["superuser"]}}}`)
	for _, path := range []string{
		"/_jeton/auth?role=superuser", "/_jeton/auth?users=true&role=viewer", "/_jeton/auth?users=true&account=*/*", "/_jeton/check/shop/orders/",
	} {
		story.WantStatus(t, http.StatusForbidden, c.node.Do(http.MethodGet, path, "", nodetest.Bearer(token)), path)
	}
	passed := story.Must(t, c.node, http.MethodGet, "/_jeton/auth?users=true&role=superuser", "", nodetest.Bearer(token))
	if got := passed.Header.Get("Remote-User"); got != principal {
		t.Errorf("the service is told of %q", got)
	}
	testkit.WantIn(t, story.Form(t, c.node, "/oauth2/introspect", story.As("elastic", nodetest.Password), "token", token).Body, `"`+principal+`"`)
}

func (c startup) console(t *testing.T) {
	session := c.provider.Session(t, c.node, member("admin", "admin@example.com"))
	cookie := []nodetest.Option{nodetest.Header("Authorization", ""), nodetest.Header("Cookie", "jeton_session="+session)}
	open := func(page string) string {
		t.Helper()
		return story.Must(t, c.node, http.MethodGet, "/_console/"+page, "", cookie...).Body
	}
	me := open("whoami")
	testkit.WantIn(t, me, "<h1>admin@example.com</h1>", ">platform-team<", ">superuser<", ">platform</a>", "Session ends")

	const name = "<b>eve</b>"
	eve, principal := c.login(t, "eve", name)
	form := url.Values{"user": {principal}, "csrf": {regexp.MustCompile(`name="csrf" value="(\w+)"`).FindStringSubmatch(me)[1]}, "enabled": {"false"}}
	submit := func(page string) string {
		t.Helper()
		return story.Must(t, c.node, http.MethodPost, "/_console/"+page, form.Encode(), append(cookie, nodetest.Header("Content-Type", "application/x-www-form-urlencoded"))...).Body
	}
	testkit.WantIn(t, open("people?q=EVE"), html.EscapeString(name), "1–1 of 1")
	testkit.WantIn(t, open("person?user="+url.QueryEscape(principal)), "<h1>"+html.EscapeString(name), ">Disable<")
	testkit.WantIn(t, submit("enable-person"), ">Enable<")
	c.as(t, eve).Printed(1, "whoami")
	testkit.WantIn(t, submit("delete-person"), "They stay disabled.")
	form.Set("sure", "yes")
	submit("delete-person")
	testkit.WantIn(t, open("people?q=eve"), "No person matches.")
	testkit.WantIn(t, open("person?user="+url.QueryEscape(principal)), "cannot sign in until they are enabled")
}
