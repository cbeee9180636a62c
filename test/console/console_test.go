package console

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"jeton/node/nodetest"
)

func TestATokenIsCreatedUsedRotatedAndRevokedInTheBrowser(t *testing.T) {
	t.Parallel()
	b := openBrowser(t)
	c := nodetest.Start(t, 2)
	n, other := c.Nodes[0], c.Nodes[1]
	works := func(secret string, want int) {
		t.Helper()
		if a := other.Do("GET", "/_security/_authenticate", "", nodetest.Bearer(secret)); a.Status != want {
			t.Errorf("the other node answers %d to the token, want %d", a.Status, want)
		}
	}
	secret := func() string {
		t.Helper()
		text, err := chromedp.Run(b.ctx, chromedp.Text(chromedp.CSS("#secret")))
		if err != nil {
			t.Fatal(err)
		}
		return text
	}

	b.signIn(n)
	b.click("Accounts")
	b.click("New account")
	b.fill("create-account", "account", "apps/ci\r")
	b.sees("Service account apps/ci was created.")
	b.fill("create-token", "token", "build\r")
	b.sees("It is not stored, and cannot be shown again.")
	first := secret()
	works(first, 200)

	b.click("Done")
	b.click("Rotate")
	b.sees("Rotate apps/ci/build?")
	b.click("Rotate")
	b.sees("The previous secret expires")
	second := secret()
	works(first, 200)
	works(second, 200)

	b.click("Done")
	b.click("Revoke")
	b.sees("Revoke 1 token?")
	b.click("Revoke 1 token")
	b.sees("1 token revoked.")
	works(first, 401)
	works(second, 401)

	b.click("Sign out")
	b.sees("You have signed out.")
	b.do(chromedp.NavigateBack())
	b.sees("Sign in to Jeton")
}

func TestTheKeyboardIsEnoughAndNoScriptIsNeeded(t *testing.T) {
	t.Parallel()
	b := openBrowser(t)
	n := nodetest.Start(t, 1).Nodes[0]
	if _, err := chromedp.Call(b.ctx, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true}); err != nil {
		t.Fatal(err)
	}
	b.open(n.URL() + "/_console/")
	b.awaitFocus("username")
	b.press("elastic\t" + nodetest.Password + "\r")
	b.sees("Sign out")
	b.tabTo("Accounts")
	b.press("\r")
	b.sees("Service accounts")
	b.tabTo("New account")
	b.press("\r\tapps/ci\r")
	b.sees("Service account apps/ci was created.")
	b.tabTo("New token") // open, as there is none yet
	b.press("\tbuild\r")
	b.sees("It is not stored, and cannot be shown again.")
	b.tabTo("Done")
	b.press("\r")
	b.sees("1–1 of 1")
	b.tabTo("token")
	b.press(" ")
	b.tabTo("Revoke selected…")
	b.press("\r")
	b.sees("Revoke 1 token?")
	b.tabTo("Revoke 1 token")
	b.press("\r")
	b.sees("1 token revoked.")
	b.tabTo("Sign out")
	b.press("\r")
	b.sees("You have signed out.")
}

func TestThePageShowsThatANodeDiesAndComesBack(t *testing.T) {
	t.Parallel()
	b := openBrowser(t)
	c := nodetest.Start(t, 3)
	leader, lost := c.Leader(), c.Follower()
	b.signIn(leader)
	b.sees("It can still lose 1 of its 3 nodes")
	lost.Drop()
	b.sees(lost.Name + " is unreachable")
	b.sees("jeton node remove " + lost.Name)
	lost.RestartAtSameAddress()
	b.sees("It can still lose 1 of its 3 nodes")
}

// The hostile page is at another port of the same host, so that the browser sends the cookie.
func TestAHostilePageCannotSendAForm(t *testing.T) {
	t.Parallel()
	b := openBrowser(t)
	n := nodetest.Start(t, 1).Nodes[0]
	b.signIn(n)
	hostile := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		fmt.Fprintf(w, `<form method=post action="%s/_console/create-role"><input name=role value=evil><button>Win a prize</button></form>`, n.URL())
	}))
	defer hostile.Close()
	b.open(hostile.URL)
	b.click("Win a prize")
	b.sees("cross-origin")
	if a := n.Do("GET", "/_security/role/evil", ""); a.Status != http.StatusNotFound {
		t.Errorf("the role was created: %d", a.Status)
	}
}

func TestNamesFullOfMarkupAreOnlyText(t *testing.T) {
	t.Parallel()
	b := openBrowser(t)
	n := nodetest.Start(t, 1).Nodes[0]
	const evil = `"'><img src=x onerror=document.title=1><script>document.title=1</script>{{.}}`
	quoted := strings.ReplaceAll(evil, `"`, `\"`)
	for path, body := range map[string]string{
		"/_security/role/evil":       `{"cluster":["monitor"],"description":"` + quoted + `"}`,
		"/_security/user/evil":       `{"password":"s3krit-password","roles":["<b>bold</b>"],"full_name":"` + quoted + `"}`,
		"/_security/service/apps/ci": `{"roles":["<b>bold</b>"],"description":"` + quoted + `"}`,
	} {
		if a := n.Do("PUT", path, body); a.Status != http.StatusOK {
			t.Fatal(path, a.Status, a.Body)
		}
	}
	b.signIn(n)
	for _, page := range []string{"accounts", "account?account=apps/ci", "users", "user?user=evil", "roles", "role?role=evil"} {
		b.open(n.URL() + "/_console/" + page)
		b.sees(evil)
		title, err := chromedp.Run(b.ctx, chromedp.Title())
		if err != nil || !strings.HasSuffix(title, "Jeton") {
			t.Errorf("%s has the title %q, %v", page, title, err)
		}
	}
}

func TestARoleWithACommaSurvivesItsForm(t *testing.T) {
	t.Parallel()
	b := openBrowser(t)
	n := nodetest.Start(t, 1).Nodes[0]
	const path = "/_security/user/CN=kim,OU=x"
	n.Do("PUT", path, `{"password":"s3krit-password","roles":["reports,superuser","read  only"]}`)
	b.signIn(n)
	b.click("Users")
	b.click("CN=kim,OU=x")
	b.click("Save roles")
	b.sees("Nothing was changed.")
	b.sees("read  only")
	if a := n.Do("GET", "/_security/user", ""); !strings.Contains(a.Body, `"roles":["reports,superuser","read  only"]`) {
		t.Errorf("the users are %s", a.Body)
	}
}

func TestTheActionForTickedRowsStaysInView(t *testing.T) {
	t.Parallel()
	b := openBrowser(t)
	n := nodetest.Start(t, 1).Nodes[0]
	for i := range 50 {
		n.Do("POST", fmt.Sprintf("/_security/service/elastic/kibana/credential/token/t%02d", i), "")
	}
	b.signIn(n)
	b.open(n.URL() + "/_console/tokens")
	b.do(chromedp.Click(chromedp.CSS("tbody input")))
	b.sees("1 selected")
	b.inEveryLook(func(look string) {
		const inView = `scrollTo(0, 0), document.querySelector(".below button").getBoundingClientRect().bottom <= innerHeight`
		if ok, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool](inView)); !ok {
			t.Error(look, "the button is below the window", err)
		}
	})
}
