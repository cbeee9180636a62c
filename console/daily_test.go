package console_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestEditingARoleKeepsWhatTheFormDoesNotShow(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		ann := signedIn(t, n, "elastic", nodetest.Password)
		const path, page = "/_security/role/stock", "role?role=stock"
		mustPut(t, n, path, `{"cluster":["monitor","manage_ilm"],"description":"two\nlines","run_as":["kim"],"metadata":{"n":12345678901234567890},
		"indices":[{"names":["logs"],"privileges":["read"]}],"global":{"profile":{"write":{"applications":["a"]}},"service_account":{"manage":{"names":["shop/*"],"roles":[]}}},
		"applications":[{"application":"inventory","privileges":["read"],"resources":["a,b"," c"]}]}`)
		before, opened := n.Do("GET", path, "").Body, ann.form(page, "change-role")
		ann.expect(200, "Nothing was changed.")(ann.send("change-role", opened...))

		edited := with(opened, "application=inventory", "application=orders", "privileges=read, write", "privileges=read")
		ann.expect(200, "Role stock was changed")(ann.send("change-role", edited...))
		want := strings.Replace(before, `["read"],"resources":["a,b"," c"]}`, `["read","write"],"resources":["a,b"," c"]},{"application":"orders","privileges":["read"],"resources":["*"]}`, 1)
		if after := n.Do("GET", path, "").Body; after != want {
			t.Errorf("the role is %s\nwant %s", after, want)
		}
		ann.expect(409, "Somebody else has changed the role")(ann.send("change-role", with(opened, "description=late")...))

		mustPut(t, n, "/_security/service/apps/ci", `{"roles":["stock","inventroy-read"]}`)
		ann.expect(200, ">apps/ci</a>")(ann.open(page))
		ann.expect(200, "<li>account apps/ci</li>")(ann.send("delete-role", "role=stock"))
		ann.expect(200, "inventroy-read (does not exist)")(ann.open("accounts"))
		ann.expect(200, "No role has this name")(ann.open("role?role=inventroy-read"))
	})
}

func TestTablesSortAcrossTheirPages(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		ann := signedIn(t, n, "elastic", nodetest.Password)
		for i := range 51 {
			mustPut(t, n, fmt.Sprintf("/_security/service/apps/a%02d", i), `{"roles":[]}`)
		}
		newToken(t, n, "apps/a07", "late", `{"expiration":"9d","metadata":{"owner":"kim"}}`)
		newToken(t, n, "apps/a07", "never", "")
		newToken(t, n, "apps/a30", "soon", `{"expiration":"2d"}`)
		for link, want := range map[string]string{
			"accounts": "apps/a00", "accounts?sort=-name": "apps/a50", "accounts?sort=-name&page=2": "apps/a00", "accounts?sort=-tokens": "apps/a07",
			"tokens": "apps/a07/late", "tokens?sort=expires": "apps/a30/soon", "tokens?sort=-expires": "apps/a07/never",
		} {
			_, page := ann.open(link)
			_, first, _ := strings.Cut(page, `<th scope="row">`)
			if first = regexp.MustCompile(`<[^>]*>`).ReplaceAllString(first, ""); !strings.HasPrefix(first, want) {
				t.Errorf("%s begins with %.20s, want %s", link, first, want)
			}
		}
		ann.expect(200, "<span>owner</span> kim")(ann.open("tokens"))
	})
}

func TestAPastedSecretIsRecognisedAndRevokedWithoutGettingIntoAURL(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.authc.token.enabled=true", "xpack.security.audit.enabled=true"}}).Nodes[0]
		mustPut(t, n, "/_security/service/apps/ci", `{"roles":[]}`)
		const key, stranger = "legacy-0123456789abcdefghijklmnopqrstuv", "unknown-0123456789abcdefghijklmnopqrstuv"
		put(t, n, "/_security/service/_import", fmt.Sprintf(`{"keys":[{"account":"apps/ci","name":"old","sha256":"%x"}]}`, sha256.Sum256([]byte(key))))
		ann := signedIn(t, n, "elastic", nodetest.Password)
		ann.expect(200, "imported key</span>")(ann.open("tokens?show=imported"))
		var urls string
		ann.http.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
			urls += r.URL.String()
			return nil
		}
		search := func(list, field, value string) (status int, page string) {
			t.Helper()
			status, page = ann.send(list, field+"="+value, "account=apps/ci")
			for _, link := range regexp.MustCompile(`(href|action)="[^"]*"`).FindAllString(page, -1) {
				urls += link
			}
			if strings.Contains(urls, value[len(value)-12:]) {
				t.Errorf("a search in %s put its text into a URL", list)
			}
			return status, page
		}
		fields := map[string]string{"accounts": "q", "account": "q", "tokens": "q", "trusts": "q", "issuers": "q", "users": "q", "roles": "q", "audit": "name"}
		for list, field := range fields {
			ann.expect(200, "No ")(search(list, field, stranger))
		}
		for kind, value := range map[string]string{
			"service token":   newToken(t, n, "apps/ci", "build", ""),
			"imported key":    key,
			"access token":    put(t, n, "/_security/oauth2/token", `{"grant_type":"client_credentials"}`).JSON(t)["access_token"].(string),
			"console session": signedIn(t, n, "elastic", nodetest.Password).session(),
		} {
			for list, field := range fields {
				ann.expect(200, "<dd>"+kind+"</dd>")(search(list, field, value))
			}
			_, page := ann.send("leaked-token", "value=Authorization: Bearer "+value)
			sealed := regexp.MustCompile(`name="sealed" value="([^"]+)"`).FindStringSubmatch(page)
			if sealed == nil || strings.Contains(page, value) || !strings.Contains(page, "is accepted now") {
				t.Fatalf("the page about a %s is %s", kind, page)
			}
			ann.expect(200, "This secret is revoked.")(ann.send("revoke-leaked-token", "sealed="+sealed[1]))
			if accepts(n, value) {
				t.Errorf("the %s is still accepted", kind)
			}
		}
		ann.expect(200, "apps/ci")(ann.send("accounts", "q=apps"))
		if !strings.HasSuffix(urls, "/_console/accounts?q=apps") {
			t.Error("a search for a name has no link")
		}
	})
}

func TestTheAuditPageReadsAllNodes(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true"}})
		leader, follower := c.Leader(), c.Follower()
		mustPut(t, follower, "/_security/service/apps/ci", `{"roles":[]}`)
		newToken(t, follower, "apps/ci", "build", "")
		ann := signedIn(t, leader, "elastic", nodetest.Password)
		says := func(link, text string) {
			t.Helper()
			c.Eventually(link+" says "+text, func() error {
				if _, page := ann.open(link); !strings.Contains(page, text) {
					return fmt.Errorf("the page is %s", page)
				}
				return nil
			})
		}
		says("audit", "The continuous history in the searched logs begins at 20")
		says("audit?show=logins", "elastic signed in to the console")
		says("audit", "From the logs of node0 (since 20")
		says("audit?show=all&action=authentication_success", "The result is incomplete: node0 may lack authentication_success")
		says("audit?about=apps/*&name=build&action=create&since=2020-01-01T00:00", "elastic created the token build of apps/ci")
		for _, filter := range []string{"about=shop/*", "name=other", "action=delete_role", "until=2020-01-01T00:00", "until=2020-01-01+00:00+UTC", "until=2w"} {
			ann.expect(200, "No event matches.")(ann.open("audit?" + filter))
		}
		says("audit?action=create&since=1h30m", "elastic created the token build of apps/ci")
		ann.expect(400, "The field From must be a duration")(ann.open("audit?since=noon"))
		follower.Drop()
		says("audit", follower.Name+" did not answer")
	})
}
