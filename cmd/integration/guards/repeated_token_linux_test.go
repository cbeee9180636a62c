package guards_test

import (
	"encoding/base64"
	"net/http"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
	"jeton/model/token"
	"jeton/node/nodetest"
)

func TestAServiceWithATokenHeaderGetsNoTokenInAuthorization(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const record = `"token_header":"Api-Token","public":["/healthz"],"allow":{"web":{"accounts":["shop/web"]}}}`
		b := startBoth(t, `{`+record)
		key, access := spelled("Api-Token", b.token), token.NewPair(time.Now()).Access.Reveal()
		basic := func(user, password string) string {
			return "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))
		}
		// expect also asks the node, whose response replaces the header at a gateway.
		expect := func(want string, key nodetest.Option, sent ...string) {
			t.Helper()
			arrives := outcome{status: http.StatusOK, lacks: "Authorization"}
			if want != "" {
				arrives = outcome{http.StatusOK, "Authorization: " + want, access}
			}
			for _, path := range []string{"/", "/healthz"} {
				b.want(arrives, "GET "+path, key, spelled("Authorization", sent...))
				got := b.node.Do(http.MethodGet, "/_jeton/check/"+guardedName+path, "", key, spelled("Authorization", sent...))
				if values := got.Header["Authorization"]; len(values) != 1 || values[0] != want {
					t.Errorf("%s: the node replaces %q with %q, want %q", path, sent, values, want)
				}
			}
		}
		b.local.learn(http.MethodGet, "/", key)
		for _, secret := range []string{b.token, access} {
			for _, value := range []string{secret, "Bearer " + secret, "token  " + secret, basic("git", secret), basic(secret, "")} {
				expect("", key, value)
			}
		}
		for _, value := range []string{"Bearer the.users.jwt", basic("kim", "password"), "Bearer AQE-of-another-provider"} {
			expect(value, key, value)
			expect(value, key, "Bearer "+access, value)
		}

		b.change(`{"mode":"observe","forward_keys":true,` + record)
		const old = "a-key-that-only-the-service-knows"
		expect("Bearer "+old, spelled("Api-Token", old), "Bearer "+old)
		expect("", key, "Bearer "+b.token)

		b.change(`{"mode":"observe",` + record)
		expect("Bearer the.users.jwt", spelled("Api-Token", "user"), "Bearer the.users.jwt")
	})
}
