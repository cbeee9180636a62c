package callers_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"jeton/client"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestAConfinedTokenIsUselessAnywhereElse(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		w := newWorld(t, 1)
		issuer, secrets := testissuer.Offline("https://ci.example", "ES256"), map[string]string{}
		for _, step := range [][2]string{
			{"/_cluster/settings", `{"persistent":{"oauth.issuer":"https://jeton.example"}}`},
			{"/_jeton/issuer/ci", fmt.Sprintf(`{"url":"https://ci.example","jwks":%s}`, issuer.JWKS())},
			{"/_security/service/shop/web", `{"roles":["superuser"]}`},
			{"/_security/service/shop/web/credential/trust/ci", `{"issuer":"ci","claims":{"sub":"job"}}`},
			{"/_jeton/service/shop/other", `{"url":"https://other.example","token_header":"X-Key","allow":{"web":{"accounts":["shop/web"]}}}`},
			{"/_jeton/service/shop/observed", `{"mode":"observe","allow":{"web":{"accounts":["shop/web"]}}}`},
			{"/_jeton/service/shop/closed", `{"url":"https://closed.example"}`},
		} {
			story.Must(t, w.node, http.MethodPut, step[0], step[1])
		}
		for _, account := range []string{"shop/web", "shop/orders", "shop/other"} {
			secrets[account] = story.BearerOf(t, story.Must(t, w.node, http.MethodPost, "/_security/service/"+account+"/credential/token/t", ""))
		}
		jwt := issuer.Sign(issuer.GitHub("https://jeton.example").With("sub", "job"))
		jeton, err := client.New(client.Config{URL: w.node.URL(), Dialer: testkit.Machine(t)})
		must(t, err)
		login := func(account, service string) client.AccessToken {
			token, err := jeton.Login(t.Context(), client.Login{Account: account, Token: client.Static(secrets[account]), Service: service})
			must(t, err)
			return token
		}
		post := func(path string, form url.Values, authorization string) nodetest.Answer {
			return w.node.Do(http.MethodPost, path, form.Encode(), nodetest.Header("Authorization", authorization), nodetest.Header("Content-Type", "application/x-www-form-urlencoded"))
		}
		guardOf := func(service string) http.Handler {
			own, err := client.New(client.Config{URL: w.node.URL(), Dialer: testkit.Machine(t), Token: client.Static(secrets[service])})
			must(t, err)
			guard, err := own.Guard(service, http.NotFoundHandler(), client.GuardOptions{})
			must(t, err)
			t.Cleanup(func() { guard.Close() })
			return guard
		}
		orders, other := guardOf("shop/orders"), guardOf("shop/other")

		const urn = "urn:ietf:params:oauth:"
		for name, form := range map[string]url.Values{
			"a service token":    {"grant_type": {"client_credentials"}, "client_secret": {secrets["shop/web"]}},
			"a client assertion": {"grant_type": {"client_credentials"}, "client_assertion": {jwt}, "client_assertion_type": {urn + "client-assertion-type:jwt-bearer"}},
			"a JWT grant":        {"grant_type": {urn + "grant-type:jwt-bearer"}, "assertion": {jwt}},
			"a token exchange":   {"grant_type": {urn + "grant-type:token-exchange"}, "subject_token": {jwt}, "subject_token_type": {urn + "token-type:jwt"}},
		} {
			testkit.Case(t, name, func(t *testing.T) {
				form.Set("service", "shop/orders")
				issued := post("/oauth2/token", form, "")
				testkit.WantIn(t, issued.Body, `"service":"shop/orders","service_url":"https://orders.example"`)
				value, _ := issued.JSON(t)["access_token"].(string)
				get := func(path string) nodetest.Answer {
					return w.node.Do(http.MethodGet, path, "", nodetest.Bearer(value), nodetest.Header("X-Key", value))
				}
				for path, want := range map[string]int{
					"/_jeton/check/shop/orders/":                                    http.StatusOK,
					"/_jeton/check/shop/other/":                                     http.StatusForbidden,
					"/_jeton/auth?account=shop/web":                                 http.StatusForbidden,
					"/_jeton/auth?account=shop/web&audience=https://orders.example": http.StatusForbidden,
					"/_security/_authenticate":                                      http.StatusUnauthorized,
					"/_security/user":                                               http.StatusUnauthorized,
				} {
					story.WantStatus(t, want, get(path), path)
				}
				if a := get("/_jeton/check/shop/observed/"); a.Status != http.StatusOK || a.Header.Get("Remote-User") != "" {
					t.Errorf("an observed service got %d %v", a.Status, a.Header)
				}
				for _, entrance := range []struct {
					http.Handler
					want int
				}{
					{orders, http.StatusNotFound}, {other, http.StatusForbidden},
					{jeton.Protect(http.NotFoundHandler(), "account=shop/web"), http.StatusForbidden},
				} {
					w.Eventually("the entrance decides", func() error {
						got, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil)
						r.Header = http.Header{"Authorization": {"Bearer " + value}, "X-Key": {value}}
						if entrance.ServeHTTP(got, r); got.Code != entrance.want {
							return fmt.Errorf("%d, want %d", got.Code, entrance.want)
						}
						return nil
					})
				}
				testkit.WantIn(t, w.node.Do(http.MethodGet, "/_console/accounts", "", nodetest.Header("Authorization", ""), nodetest.Header("Cookie", "jeton_session="+value)).Body, "Sign in to Jeton")
				story.WantStatus(t, http.StatusUnauthorized, post("/oauth2/token", url.Values{"grant_type": {"client_credentials"}}, "Bearer "+value), "a login with it")

				for account, active := range map[string]bool{"shop/orders": true, "shop/other": false, "shop/web": true} { // shop/web is an administrator
					testkit.WantIn(t, post("/oauth2/introspect", url.Values{"token": {value}}, "Bearer "+secrets[account]).Body, fmt.Sprintf(`"active":%t`, active))
				}
				post("/oauth2/revoke", url.Values{"token": {value}}, "Bearer "+secrets["shop/web"])
				story.WantStatus(t, http.StatusUnauthorized, get("/_jeton/check/shop/orders/"), "the revoked token")
			})
		}

		if token := login("shop/web", "shop/other"); token.ServiceURL != "https://other.example" || token.TokenHeader != "X-Key" {
			t.Errorf("an admitted account learned %+v", token)
		}
		for _, service := range []string{"shop/closed", "shop/missing"} {
			if token := login("shop/web", service); token.ServiceURL != "" {
				t.Errorf("an account learned %+v", token)
			}
		}
		asGuard := nodetest.Bearer(login("shop/orders", "shop/orders").Value.Reveal())
		story.WantStatus(t, http.StatusForbidden, w.node.Do(http.MethodPost, "/_jeton/service/shop/orders/_lease", "{}", asGuard), "a guard's login")
		for _, services := range [][]string{{""}, {"orders"}, {"shop/*"}, {"shop/orders", "shop/other"}} {
			form := url.Values{"grant_type": {"client_credentials"}, "service": services}
			story.WantStatus(t, http.StatusBadRequest, post("/oauth2/token", form, "Bearer "+secrets["shop/web"]), fmt.Sprint(services))
		}
	})
}
