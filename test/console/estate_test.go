package console

import (
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"jeton/client"
	"jeton/internal/testing/signintest"
	"jeton/internal/testing/testissuer"
	"jeton/node/nodetest"
)

var images = flag.String("images", "", "save the manual's pictures in this `directory`, such as ../../docs/images")

// newEstate is a company whose SSO user pat has applied forty services. shop/orders has guards, refusals and an outage time.
func newEstate(t *testing.T) company {
	t.Helper()
	provider := signintest.NewProvider(t)
	c := newCompany(t, provider.Settings...)
	put := func(route, body string, as ...nodetest.Option) nodetest.Answer {
		t.Helper()
		a := c.node.Do("PUT", route, body, as...)
		if a.Status != http.StatusOK {
			t.Fatal(route, a.Status, a.Body)
		}
		return a
	}
	token := func(account, name string, as ...nodetest.Option) string {
		return put("/_security/service/"+account+"/credential/token/"+name, `{"expiration":"90d"}`, as...).JSON(t)["token"].(map[string]any)["value"].(string)
	}
	signIn := func(sub, name, group string) nodetest.Option {
		return nodetest.Bearer(provider.Token(t, c.node, testissuer.Claims{"sub": sub, "email": name + "@example.com", "email_verified": true, "groups": []string{group}}))
	}
	put("/_security/role_mapping/platform", `{"roles":["superuser"],"rules":{"field":{"groups":"platform-team"}}}`)
	put("/_security/role_mapping/shop", `{"roles":["shop-admin"],"rules":{"all":[{"field":{"groups":"shop"}},{"except":{"field":{"groups":"guests"}}}]}}`)
	pat, kim := signIn("1", "pat", "platform-team"), signIn("2", "kim", "shop")
	signIn("3", "sam", "shop")
	export := c.addServices(t)
	for i := range 37 {
		name := []string{"billing", "data", "shop", "support"}[i%4] + "/" + []string{"api", "events", "files", "gateway", "mailer", "metrics", "queue", "reports", "scheduler", "webhooks"}[i/4]
		put("/_jeton/service/"+name, fmt.Sprintf(`{"description":"The %s of the %s team","allow":{"checkout":{"accounts":["shop/checkout"]}}}`, path.Base(name), path.Dir(name)), pat)
		for range i % 9 * 3 {
			c.node.Do("GET", "/_jeton/check/"+name+"/", "", nodetest.Bearer(c.token))
		}
	}
	put("/_security/service/shop/orders", `{"roles":[]}`, kim)
	put("/_jeton/service/shop/orders", `{"description":"Takes orders","url":"https://orders.example","outage":"1h","public":["/healthz"],"allow":{
		"checkout":{"accounts":["shop/checkout"]},"search":{"accounts":["shop/search"],"methods":["GET"],"paths":["/orders"]}}}`)
	search := token("shop/search", "crawler", pat)
	for range 34 {
		c.node.Do("GET", "/_jeton/check/shop/orders/orders", "", nodetest.Bearer(search))
	}
	c.node.Do("GET", "/_jeton/check/shop/orders/refunds", "", nodetest.Bearer(export))
	jeton, err := client.New(client.Config{URL: c.node.URL(), Token: client.Static(token("shop/orders", "guard", kim))})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"orders-1", "orders-2"} {
		guard, err := jeton.Guard("shop/orders", http.NotFoundHandler(), client.GuardOptions{Name: name})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(guard.Close)
		request := httptest.NewRequest("GET", "/orders", nil)
		request.Header.Set("Authorization", "Bearer "+c.token)
		guard.ServeHTTP(httptest.NewRecorder(), request)
	}
	return c
}

func (b *tab) measure(expression string) int {
	b.t.Helper()
	pixels, err := chromedp.Run(b.ctx, chromedp.Evaluate[int]("Math.round("+expression+")"))
	if err != nil {
		b.t.Fatal(err)
	}
	return pixels
}

func TestFortyServicesMakeCompactPages(t *testing.T) {
	t.Parallel()
	b, c := openBrowser(t), newEstate(t)
	b.signIn(c.node)
	const orders, height = "service?service=shop/orders", "document.documentElement.scrollHeight"
	for _, limit := range []struct {
		page, what  string
		desk, phone int // pixels
	}{
		{"services", height, 1800, 3000},
		{orders, height, 1900, 3600},
		{orders, `document.getElementById("callers").offsetTop`, 400, 600},
		{"audit", `document.querySelector("tbody tr").getBoundingClientRect().bottom`, 500, 600},
		{"audit?show=all&about=shop/*", `document.querySelector("tbody tr").getBoundingClientRect().bottom`, 500, 600},
		{"fleet", `document.querySelector("tbody tr").offsetHeight`, 45, 110},
		{"tokens", `document.querySelector("header nav").offsetHeight`, 60, 60}, // one row
	} {
		b.open(c.node.URL() + "/_console/" + limit.page)
		for width, most := range map[int64]int{1280: limit.desk, 390: limit.phone} {
			b.do(chromedp.EmulateViewport(width, 720))
			got := b.measure(limit.what)
			t.Logf("%s at %d: %s is %d", limit.page, width, limit.what, got)
			if got > most {
				t.Errorf("that is more than %d", most)
			}
		}
	}
	b.do(chromedp.EmulateViewport(390, 720))
	b.open(c.node.URL() + "/_console/services")
	b.sees("no request seen") // a phone hides the other cells of such a row
	for name, page := range map[string]string{
		"services": "services", "service": orders, "unguarded": "service?service=billing/api", "audit": "audit",
	} {
		b.open(c.node.URL() + "/_console/" + page)
		b.check("estate-" + name)
	}
	if *images != "" {
		b.illustrate(c, "console-overview", "", 1000)
		b.illustrate(c, "console-service", orders, 900)
		b.illustrate(c, "console-rule", "change-rule-of-service?service=shop/orders&rule=search", 1010)
		b.illustrate(c, "console-tokens", "tokens", 800)
		b.illustrate(c, "console-audit", "audit", 745)
		b.illustrate(c, "callers", orders, 698)
	}
}

// illustrate saves the top of a page for the manual.
func (b *tab) illustrate(c company, name, page string, height int64) {
	b.t.Helper()
	b.do(chromedp.EmulateViewport(1280, height))
	b.open(c.node.URL() + "/_console/" + page)
	picture, err := chromedp.Run(b.ctx, chromedp.CaptureScreenshot())
	if err == nil {
		err = os.WriteFile(filepath.Join(*images, name+".png"), picture, 0o644)
	}
	if err != nil {
		b.t.Fatal(err)
	}
}
