package httpapi

import (
	"encoding/json"
	"net/http"
	"net/url"
	"testing"
)

const ordersURL, stockURL = "https://orders.example", "https://stock.example"

// newShop adds two services that admit apps/worker. It returns the body of a request for each grant.
func newShop(t *testing.T) (w workloads, grants map[string]string) {
	w = newWorkloads(t)
	for name, address := range map[string]string{"shop/orders": ordersURL, "shop/stock": stockURL} {
		w.expect(w.send(http.MethodPut, "/_jeton/service/"+name, asElastic, `{"url":"`+address+`","allow":{"worker":{"accounts":["apps/worker"]}}}`), http.StatusOK, "")
	}
	jwt := w.Sign(w.GitHub(clusterURL))
	return w, map[string]string{
		"a client secret":    clientGrant + "&client_id=apps/worker&client_secret=" + url.QueryEscape(known("$worker")),
		"a client assertion": byAssertion + jwt,
		"a JWT grant":        byGrant + jwt,
		"a token exchange":   byExchange + jwt,
	}
}

func (w workloads) accessToken(form formRequest) string {
	w.t.Helper()
	got := form.send(w.h)
	var issued standardToken
	if err := json.Unmarshal(got.Body.Bytes(), &issued); err != nil || issued.AccessToken == "" {
		w.t.Fatalf("%d %s", got.Code, got.Body)
	}
	return issued.AccessToken
}

func (w workloads) expectStatuses(accessToken string, statuses map[string]int) {
	w.t.Helper()
	for uri, want := range statuses {
		if got := w.send(http.MethodGet, uri, "Bearer "+accessToken, ""); got.Code != want {
			w.t.Errorf("%s: %d, want %d", uri, got.Code, want)
		}
	}
}

func TestATokenForAServicesURLOpensOnlyThatService(t *testing.T) {
	w, grants := newShop(t)
	for name, grant := range grants {
		t.Run(name, func(t *testing.T) {
			w.t = t
			for _, form := range []formRequest{
				{body: grant + "&resource=" + ordersURL},
				{body: grant + "&audience=" + ordersURL},
				{body: grant, uri: standardTokenPath + "?resource=" + ordersURL},
			} {
				w.expectStatuses(w.accessToken(form), map[string]int{
					gatewayPath + "?service=shop/orders":                       http.StatusOK,
					gatewayPath + "?account=apps/worker&audience=" + ordersURL: http.StatusOK,
					gatewayPath + "?service=shop/stock":                        http.StatusForbidden,
					gatewayPath + "?account=apps/worker&audience=" + stockURL:  http.StatusForbidden,
					gatewayPath + "?account=apps/worker":                       http.StatusForbidden,
					"/_security/_authenticate":                                 http.StatusUnauthorized,
				})
			}
		})
	}
}

func TestEveryGrantRefusesAnUnknownURL(t *testing.T) {
	w, grants := newShop(t)
	for _, grant := range grants {
		for _, parameters := range []string{"&resource=https://typo.example", "&audience=orders", "&resource=" + ordersURL + "&audience=https://typo.example"} {
			refused := formRequest{body: grant + parameters}.send(w.h)
			w.expect(refused, http.StatusBadRequest, `"invalid_target"`)
			w.expect(refused, http.StatusBadRequest, "oauth.audiences")
		}
	}
}

// Some OAuth libraries drop extra parameters when they renew a token, but none changes the endpoint's URL.
func TestTheServiceInTheEndpointsURLConfinesTheToken(t *testing.T) {
	w, grants := newShop(t)
	for _, grant := range grants {
		w.expectStatuses(w.accessToken(formRequest{body: grant, uri: standardTokenPath + "?service=shop/orders"}), map[string]int{
			gatewayPath + "?service=shop/orders": http.StatusOK,
			gatewayPath + "?service=shop/stock":  http.StatusForbidden,
			"/_security/_authenticate":           http.StatusUnauthorized,
		})
		for _, query := range []string{"?service=", "?service"} {
			w.expect(formRequest{body: grant, uri: standardTokenPath + query}.send(w.h), http.StatusBadRequest, "must name one service")
		}
	}
}
