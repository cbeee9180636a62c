package tokens_test

import (
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestARevokedAccessTokenIsNotNamedLikeItsServiceToken(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin, _ := leakyShop(t)
		access := admin.Node.Do("POST", "/oauth2/token", "grant_type=client_credentials", nodetest.Bearer(admin.Tokens["shop/web"]),
			nodetest.Header("Content-Type", "application/x-www-form-urlencoded")).JSON(t)["access_token"].(string)
		admin.Input(access).Succeeds(revokeText, "Made from: t\n")
		admin.Input(admin.Tokens["shop/web"]).Succeeds(inspectText, "Name:      t\n", "State:     valid")
	})
}
