package tokens_test

import (
	"encoding/base64"
	"net/http"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestAPasswordGetsNoFingerprintAtAnyEntrance(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true"}})
		w := commandtest.OperatorAt(t, c.Nodes[0]).WithAccounts("shop/web")
		w.Must("service", "create", "shop/orders")
		w.Must("service", "create", "shop/carts", "--observe", "--token-header", "X-API-Key")
		send := func(value string) {
			for _, path := range []string{"/_security/_authenticate", "/_jeton/check/shop/orders/a"} {
				w.Node.Do(http.MethodGet, path, "", nodetest.Bearer(value))
				w.Node.Do(http.MethodGet, path, "", nodetest.Header("Authorization", "Token "+value))
			}
			w.Node.Do(http.MethodGet, "/_jeton/check/shop/carts/a", "", nodetest.Header("X-API-Key", value))
		}
		inspect := func(value string) string {
			return commandtest.Jeton(t, w.Env, value, "token", "inspect", "--value-file", "-", "-o", "json").Stdout
		}
		encoded := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
		for _, value := range []string{
			"kim:summer2030", "kim%3Asummer2030", ":summer2030", encoded("kim:summer2030"), encoded("kim:summer2030\n"), encoded("andrea:\xe9t\xe92030"),
			base64.RawURLEncoding.EncodeToString([]byte("kim:???>>>???")), "Basic " + encoded("kim:summer2030"), `"` + encoded("kim:summer2030") + `"`,
		} {
			send(value)
			if got := inspect(value); strings.Contains(got, "fingerprint") {
				t.Errorf("%s is inspected as %s", value, got)
			}
		}
		// A token that was cut off is base64 with a colon too.
		cut := w.Tokens["shop/web"][:len(w.Tokens["shop/web"])-8]
		for _, value := range []string{cut, cut[1:], "an-old-key"} {
			if got := inspect(value); !strings.Contains(got, "fingerprint") {
				t.Errorf("%s is inspected as %s", value, got)
			}
		}
		for _, args := range [][]string{{"audit"}, {"service", "callers", "shop/orders"}, {"service", "callers", "shop/carts"}} {
			var out string
			testkit.Eventually(t, "the refusals are listed", func() bool {
				out = w.Must(append(args, "-o", "json")...)
				return strings.Contains(out, "unknown_credential")
			})
			if strings.Contains(out, "fingerprint") {
				t.Errorf("%s shows a fingerprint: %.300s", args, out[strings.Index(out, "fingerprint"):])
			}
		}
	})
}
