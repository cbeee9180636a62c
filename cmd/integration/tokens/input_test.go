package tokens_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
	"jeton/node/nodetest"
)

func TestTheAPIRefusesACapitalM(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		story.Create(t, n, "old")
		for _, c := range []struct{ method, path, body string }{
			{"POST", story.Credentials + "/token", `{"expiration":"90M"}`},
			{"POST", story.Credentials + "/token/old/_rotate", `{"grace_period":"90M"}`},
			{"PUT", "/_cluster/settings", `{"persistent":{"service_token.max_lifetime":"90M"}}`},
			{"GET", "/_security/service/_credentials?unused_for=90M", ""},
			{"GET", "/_security/service/_credentials?expires_within=90M", ""},
			{"GET", "/_jeton/audit?since=90M", ""},
			{"GET", "/_cluster/health?timeout=90M", ""},
			{"PUT", "/_jeton/service/shop/orders", `{"outage":"90M"}`},
		} {
			if a := n.Do(c.method, c.path, c.body); a.Status != http.StatusBadRequest || !strings.Contains(a.Body, "minutes or months") {
				t.Errorf("%v: %d %s", c, a.Status, a.Body)
			}
			story.Must(t, n, c.method, strings.ReplaceAll(c.path, "M", "m"), strings.ReplaceAll(c.body, "M", "m"))
		}
	})
}

func TestAStaleIfMatchDoesNotEnableAnAccount(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		const path = "/_security/service/shop/web"
		n := nodetest.Start(t, 1).Nodes[0]
		put := func(body string) (etag string) {
			story.Must(t, n, "PUT", path, body)
			return regexp.MustCompile(`"etag":"(\w+)"`).FindStringSubmatch(story.Must(t, n, "GET", "/_jeton/config", "").Body)[1]
		}
		const enabled, disabled = `{"roles":[],"enabled":true}`, `{"roles":[],"enabled":false}`
		tags := strings.NewReplacer("OLD", put(enabled), "NOW", put(disabled))
		for _, c := range []struct {
			header, query string
			want          int
		}{
			{`OLD`, "", 412}, {`"OLD"`, "", 412}, {`W/"OLD"`, "", 412}, {`"OLD", "00"`, "", 412},
			{`NOW`, "", 200}, {`"NOW"`, "", 200}, {`W/"NOW"`, "", 200}, {`"OLD", "NOW"`, "", 200}, {`*`, "", 200},
			{`"NOW"`, "?if_match=NOW", 200}, {`"OLD"`, "?if_match=NOW", 400}, {`"NOW"`, "?if_match=OLD", 400},
			{`"NOW"`, "?if_none_match=*", 400}, {`""`, "", 400}, {`present`, "", 400}, {strings.Repeat("OLD,", 8) + "NOW", "", 400},
		} {
			put(disabled)
			a := n.Do("PUT", path+tags.Replace(c.query), enabled, nodetest.Header("If-Match", tags.Replace(c.header)))
			unchanged := strings.Contains(story.Must(t, n, "GET", "/_jeton/config", "").Body, tags.Replace("NOW"))
			if a.Status != c.want || unchanged == (c.want == http.StatusOK) {
				t.Errorf("%v: %d %s, unchanged: %t", c, a.Status, a.Body, unchanged)
			}
		}
		stale := nodetest.Header("If-Match", tags.Replace("OLD"))
		for _, a := range []nodetest.Answer{
			n.Do("DELETE", path, "", stale),
			n.Do("PUT", path, enabled, nodetest.Header("If-None-Match", "*")),
			n.Do("PUT", "/_security/role/absent", "{}", nodetest.Header("If-Match", "*")),
		} {
			if a.Status != http.StatusPreconditionFailed {
				t.Errorf("%d %s, want 412", a.Status, a.Body)
			}
		}

		story.WantStatus(t, 400, n.Do("PUT", story.Credentials+"/token/leaked", "", stale), "a condition that cannot be checked")
		story.Create(t, n, "leaked") // a token has no ETag, and its revocation must still work
		testkit.WantIn(t, story.Must(t, n, "DELETE", story.Credentials+"/token/leaked", "", stale).Header.Get("X-Jeton-Warning"), "[If-Match] was ignored")
	})
}

func TestCommandsSayThatAFileTokenIsLocal(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		at := commandtest.NewTerminal(t, "JETON_URL="+nodetest.Start(t, 1).Nodes[0].URL())
		created := strings.Fields(at.Must("service-tokens", "create", "elastic/kibana", "local", "--config", t.TempDir()))
		custom := token.Bearer{Namespace: "shop", Service: "web", Name: "a", Secret: token.NewSecret()}
		for _, line := range []string{"whoami --token-file ", "login --token-file "} {
			at.Exits(exit.Failed, line+testkit.TempFile(t, created[len(created)-1]), "file token", "jeton token inspect elastic/kibana --all-nodes")
			if o := at.Exits(exit.Failed, line+testkit.TempFile(t, custom.Encode())); strings.Contains(o.Stderr, "file token") {
				t.Errorf("only built-in accounts have file tokens: %s", o.Stderr)
			}
		}
	})
}

func TestANameInJapaneseIsRefusedAsNotASCII(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web")
		for _, line := range []string{
			"account create shop/注文", "account create 店/web", "service create shop/注文", "token create shop/web/注文",
			"service create shop/orders --rule 注文:accounts=shop/web", "role create 注文 --manage a/*", "user create 注文",
			"issuer create 注文 --issuer-url https://ci.example --audience jeton",
			"service-tokens create elastic/kibana 注文 --config " + t.TempDir(),
		} {
			if o := w.Do(line); o.Code == exit.OK || !strings.Contains(o.Stderr, "ASCII") && !strings.Contains(o.Stderr, "A-Z") {
				t.Errorf("%s: %+v", line, o)
			}
		}
	})
}
