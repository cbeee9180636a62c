package callers_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
)

func TestTheLifetimeOfATokenThatOutlastsAnOutage(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		const usual, web = 20 * time.Minute, `"allow":{"web":{"accounts":["shop/web"]}}`
		w, issuer := newWorld(t, 1), testissuer.Offline("https://ci.example", "ES256")
		for _, step := range [][2]string{
			{"/_cluster/settings", `{"persistent":{"oauth.issuer":"https://jeton.example"}}`},
			{"/_jeton/issuer/ci", fmt.Sprintf(`{"url":"https://ci.example","jwks":%s}`, issuer.JWKS())},
			{"/_security/service/shop/web/credential/trust/ci", `{"issuer":"ci","claims":{"sub":"job"}}`},
			{"/_jeton/service/shop/day", `{"outage":"24h",` + web + `}`},
			{"/_jeton/service/shop/brief", `{"outage":"1m",` + web + `}`},
			{"/_jeton/service/shop/observed", `{"outage":"24h","mode":"observe",` + web + `}`},
			{"/_jeton/service/shop/closed", `{"outage":"24h"}`},
		} {
			story.Must(t, w.node, http.MethodPut, step[0], step[1])
		}
		secret := func(name, body string) client.Source {
			return client.Static(story.BearerOf(t, story.Must(t, w.node, http.MethodPost, "/_security/service/shop/web/credential/token/"+name, body)))
		}
		jwt := func(life time.Duration) client.Source {
			return client.Static(issuer.Sign(issuer.GitHub("https://jeton.example").With("sub", "job").With("exp", time.Now().Add(life).Unix())))
		}
		jeton, err := client.New(client.Config{URL: w.node.URL(), Dialer: testkit.Machine(t)})
		must(t, err)
		life := func(l client.Login) time.Duration {
			l.Account = "shop/web"
			token, err := jeton.Login(t.Context(), l)
			must(t, err)
			return time.Until(token.Expires).Round(time.Minute)
		}
		lasting := secret("lasting", "")
		for name, c := range map[string]struct {
			client.Login
			want time.Duration
		}{
			"asked for":           {client.Login{Token: lasting, Service: "shop/day", Outlast: true}, 48 * time.Hour},
			"not asked for":       {client.Login{Token: lasting, Service: "shop/day"}, usual},
			"not confined":        {client.Login{Token: lasting, Outlast: true}, usual},
			"a strict service":    {client.Login{Token: lasting, Service: "shop/orders", Outlast: true}, usual},
			"a short outage time": {client.Login{Token: lasting, Service: "shop/brief", Outlast: true}, usual},
			"an observed service": {client.Login{Token: lasting, Service: "shop/observed", Outlast: true}, usual},
			"not admitted":        {client.Login{Token: lasting, Service: "shop/closed", Outlast: true}, usual},
			"an expiring secret":  {client.Login{Token: secret("expiring", `{"expiration":"3h"}`), Service: "shop/day", Outlast: true}, 3 * time.Hour},
			"a JWT":               {client.Login{JWT: jwt(50 * time.Minute), Service: "shop/day", Outlast: true}, 50 * time.Minute},
			"a short JWT":         {client.Login{JWT: jwt(time.Minute), Service: "shop/day", Outlast: true}, usual},
		} {
			if got := life(c.Login); got != c.want {
				t.Errorf("%s: %s, want %s", name, got, c.want)
			}
		}

		// Long-lived tokens leave half of the secret's limit free, and half of the namespace's.
		for _, limit := range []struct {
			budget string
			most   int
		}{{"64mb", 500}, {"1mb", 400}} {
			story.Must(t, w.node, http.MethodPut, "/_cluster/settings", `{"persistent":{"namespace.budget":"`+limit.budget+`"}}`)
			job := client.Login{Token: secret(limit.budget, ""), Service: "shop/day", Outlast: true}
			for long := 0; life(job) > usual; long++ {
				if long == limit.most {
					t.Fatalf("with a budget of %s, more than %d tokens are long-lived", limit.budget, long)
				}
			}
		}
	})
}
