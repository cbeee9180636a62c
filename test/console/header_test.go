package console

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"jeton/node/nodetest"
)

func TestTheHeaderNamesTheClusterWhereAnAccountIsDeleted(t *testing.T) {
	t.Parallel()
	const name = "payments_platform_europe_west_frankfurt_<b>_availability_zone_staging"
	b, n := openBrowser(t), nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"cluster.name=" + name}}).Nodes[0]
	n.Do("PUT", "/_security/service/shop/web", `{"roles":[],"enabled":false}`)
	n.Do("PUT", "/_jeton/service/shop/orders", `{"allow":{"web":{"accounts":["shop/web"]}}}`)
	namesCluster := func() bool {
		title, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](`document.title`))
		if err != nil {
			t.Fatal(err)
		}
		return strings.Contains(title, name)
	}
	if b.open(n.URL() + "/_console/"); namesCluster() || strings.Contains(b.text(), name) {
		t.Error("the sign-in page names the cluster")
	}
	b.signIn(n)
	b.open(n.URL() + "/_console/account?account=shop/web")
	b.do(chromedp.Click(chromedp.CSS(`form[action$="delete-account"] button`)))
	b.sees("would inherit them: [web] of shop/orders.")
	if b.sees(name); !namesCluster() {
		t.Error("the title does not name the cluster")
	}
	b.check("long-cluster-name")
}
