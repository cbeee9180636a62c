package console

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"

	"jeton/model/token"
	"jeton/node/nodetest"
)

func TestAMachineIsEnrolledInTheBrowserAndAppearsInTheFleet(t *testing.T) {
	t.Parallel()
	b, n := openBrowser(t), nodetest.Start(t, 1).Nodes[0]
	n.Do("PUT", "/_security/service/shop/web", `{"roles":[]}`)
	b.signIn(n)
	b.open(n.URL() + "/_console/account?account=shop/web")
	b.do(chromedp.Click(chromedp.CSS("[name=enroll]")))
	if days, _ := chromedp.Run(b.ctx, chromedp.Evaluate[string](`document.querySelector("[name=days]").value`)); days != "30" {
		t.Errorf("an enrolled token lives for %s days, want 30", days)
	}
	b.fill("create-token", "token", "web1\r")
	b.sees("jeton enroll DIRECTORY")
	b.sees("can renew itself forever")
	b.check("enrollment-string")
	text, err := chromedp.Run(b.ctx, chromedp.Text(chromedp.CSS("#secret")))
	if err != nil {
		t.Fatal(err)
	}

	value := token.Bearer{Namespace: "shop", Service: "web", Name: "web1", Secret: token.NewSecret()}
	n.Do("POST", "/_jeton/enrollment", fmt.Sprintf(`{"enrollment_string":%q,"hash":%q}`, text, token.HashFast(value.Secret).Text()))
	b.click("Done")
	b.sees("enrolled from")
	b.check("enrolled-token")

	report := `{"instance":"the-instance-of-web1","name":"web1:8001","services":{"shop/cart":"","shop/orders":"not_admitted"}}`
	n.Do("POST", "/_jeton/fleet/proxy/shop/web", report, nodetest.Bearer(value.Encode()))
	b.open(n.URL() + "/_console/fleet")
	b.sees("shop/orders and 1 more")
	b.check("fleet-proxy")
}
