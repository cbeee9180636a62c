package console_test

import (
	"regexp"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestRevokingAnAccessTokenDoesNotCallItsServiceTokenRevoked(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.authc.token.enabled=true"}}).Nodes[0]
		s := newShopAt(t, n, `{}`)
		logIn := func() string {
			return n.Do("POST", "/oauth2/token", "grant_type=client_credentials", nodetest.Bearer(s.web),
				nodetest.Header("Content-Type", "application/x-www-form-urlencoded")).JSON(t)["access_token"].(string)
		}
		_, page := s.ann.send("leaked-token", "value="+logIn()+" and "+logIn())
		sealed := regexp.MustCompile(`name="sealed" value="([^"]+)"`).FindStringSubmatch(page)
		if sealed == nil {
			t.Fatal(page)
		}

		_, page = s.ann.send("revoke-leaked-token", "sealed="+sealed[1])
		if !accepts(n, s.web) {
			t.Error("the service token is revoked")
		}
		testkit.WantIn(t, page, "This secret is revoked.", "That does not revoke shop/web/t", "<dt>Made from</dt><dd>shop/web/t</dd>", "The access token of shop/web ")
		if wrong := regexp.MustCompile(`/t</h1>|Give its callers a new token`).FindString(page); wrong != "" {
			t.Errorf("the page says %q", wrong)
		}
	})
}
