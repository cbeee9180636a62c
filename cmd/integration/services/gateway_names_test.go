package services_test

import (
	"net/http"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

func TestGatewayWarnsAboutEveryNameThatDoesNotExist(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		for path, body := range map[string]string{
			"/_security/privilege":       `{"shop":{"read":{"actions":["data:read/*"]}}}`,
			"/_security/role/shop-read":  `{"cluster":["monitor"],"applications":[{"application":"shop","privileges":["undefined"],"resources":["*"]}]}`,
			"/_security/service/apps/ci": `{"roles":[]}`,
			"/_security/user/ann":        `{"password":"a-new-password","roles":["shop-read"]}`,
			"/_cluster/settings":         `{"persistent":{"oauth.audiences":["https://shop.example"]}}`,
		} {
			if a := admin.Node.Do(http.MethodPut, path, body); a.Status != http.StatusOK {
				t.Fatalf("%s: %s", path, a.Body)
			}
		}
		warns := func(o commandtest.Terminal, requirement string, want ...string) {
			t.Helper()
			got := o.Jeton("gateway", "nginx", "--listen", "127.0.0.1:8000", "--upstream", "http://127.0.0.1:8080", "--require", requirement)
			if got.Code != exit.OK || !strings.Contains(got.Stdout, "X-Jeton-Require") || strings.Count(got.Stderr, "warning:") != len(want) {
				t.Errorf("%s: exit code %d, want %d warnings in\n%s", requirement, got.Code, len(want), got.Stderr)
			}
			for _, warning := range want {
				if !strings.Contains(got.Stderr, "warning: "+warning) {
					t.Errorf("%s: want %q in\n%s", requirement, warning, got.Stderr)
				}
			}
		}
		warns(admin.Terminal, "role=shop-read,viewer&account=apps/ci,apps/*,elastic/kibana&users=true&challenge=basic")
		warns(admin.Terminal, "privilege=shop:read,shop:undefined,shop:data:read/cart&audience=https://shop.example")
		warns(admin.Terminal, "account=apps/ci&audience=https://Shop.example:443/")
		admin.Must("service", "create", "apps/stock", "--service-url", "https://stock.example", "--rule", "ci: accounts=apps/ci")
		warns(admin.Terminal, "account=apps/ci&audience=https://stock.example")
		warns(admin.Terminal, "role=shop-read,shop-raed&role=unheard-of", "role shop-raed does not exist; did you mean shop-read?", "role unheard-of does not exist")
		warns(admin.Terminal, "account=apps/cj,aps/*", "account apps/cj does not exist; did you mean apps/ci?", "account aps/* does not exist")
		warns(admin.Terminal, "privilege=shop:raed,shpo:read", "privilege shop:raed does not exist; did you mean shop:read?", "privilege shpo:read does not exist")
		warns(admin.Terminal, "account=apps/ci&audience=https://elsewhere.test", "audience https://elsewhere.test does not exist; check its spelling, or add it to the setting oauth.audiences")

		monitor := admin.As("ann", "a-new-password")
		warns(monitor, "role=shop-read", "the spelling of role=shop-read was not checked")
	})
}
