package clients

import (
	"encoding/json"
	"testing"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"jeton/node/nodetest"
)

// Go's own OAuth 2.0 client sends the credentials in the header, or, if it is configured to, in the
// body.
func TestGosOAuthClientGetsAccessTokensFromAServiceToken(t *testing.T) {
	t.Parallel()
	c := nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{"xpack.security.authc.token.enabled=true"}})
	secret := create(t, lowLevel(t, asElastic(c, 0)), "build").Value
	for name, style := range map[string]oauth2.AuthStyle{
		"by default": oauth2.AuthStyleAutoDetect, "in the header": oauth2.AuthStyleInHeader, "in the body": oauth2.AuthStyleInParams,
	} {
		t.Run(name, func(t *testing.T) {
			config := clientcredentials.Config{
				ClientID: principal, ClientSecret: secret, TokenURL: c.Nodes[1].URL() + "/oauth2/token", AuthStyle: style,
			}
			response, err := config.Client(t.Context()).Get(c.Nodes[2].URL() + "/_security/_authenticate")
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			var who caller
			if err := json.NewDecoder(response.Body).Decode(&who); err != nil || who.Username != principal {
				t.Errorf("%d %+v %v", response.StatusCode, who, err)
			}
		})
	}
}
