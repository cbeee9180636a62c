package console_test

import (
	"html"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"jeton/console"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestNoPageRepeatsAMisplacedToken(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true"}}).Nodes[0]
		n.Do("PUT", "/_security/service/apps/ci", `{"roles":[]}`)
		mustPut(t, n, "/_jeton/service/apps/api", `{}`)
		put(t, n, "/_security/user/kim", `{"password":"s3krit-password","roles":[]}`)
		secret := put(t, n, "/_security/service/apps/ci/credential/token/build", "").JSON(t)["token"].(map[string]any)["value"].(string)
		ann, nobody := signedIn(t, n, "elastic", nodetest.Password), stranger(t, n)
		check := func(what, text string) {
			t.Helper()
			if strings.Contains(html.UnescapeString(text), secret[len(secret)-20:]) {
				t.Errorf("%s repeats the token: %s", what, text)
			}
		}
		for _, p := range []*person{ann, nobody} {
			p.http.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
				check("a redirect", r.URL.String())
				return nil
			}
		}
		fields := strings.Fields("account user role roles shown token description cluster days hours enabled q action show page next username other sort about name since until issuer trust claims url audience jwks jwks_url ca preset application privileges resources manage grant jwt value sealed service rule method path methods paths accounts people other_methods expires until")
		for i, pattern := range console.Patterns() {
			method, path, _ := strings.Cut(pattern, " ")
			name := strings.NewReplacer("/_console/", "", "{$}", "", "{other...}", "x//"+secret).Replace(path)
			for j, field := range fields {
				if (i+j)%testkit.Stride(5) != 0 {
					continue
				}
				// The first value of a field counts. The others make the rest of the form valid.
				form := []string{field + "=" + secret, secret + "=", "account=apps/ci", "user=kim", "role=new", "service=apps/api"}
				if name == "revoke-tokens" {
					form = append(form, "token=apps/ci/build")
				}
				var pages [2]string
				switch {
				case name == "sign-out", name == "sign-in" && field == "token": // the right place for a token
				case method == "POST" && name == "sign-in":
					_, pages[0] = nobody.send(name, form...)
				case method == "POST":
					_, pages[0] = ann.send(name, form...)
				default:
					link := name + "?" + field + "=" + url.QueryEscape(secret) + "&account=apps/ci&" + secret
					_, pages[0] = ann.open(link)
					_, pages[1] = nobody.open(link)
				}
				check(pattern+" with "+field, pages[0]+pages[1])
			}
		}
		for _, name := range []string{"accounts", "users", "roles", "tokens", "audit?show=all"} {
			_, page := ann.open(name)
			check(name, page)
		}
	})
}
