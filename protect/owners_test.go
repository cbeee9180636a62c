package protect

import (
	"errors"
	"testing"
	"time"

	"jeton/auth"
	"jeton/internal/testing/storetest"
	"jeton/store/tokens"
)

func TestACredentialExpiresEvenIfTheStateIsTheSame(t *testing.T) {
	n := oneNode(t)
	n.PutWorker(true)
	worker := n.ExpectAccepted(storetest.Presented(n.CreateOwn("token1", tokens.TokenOptions{Expiration: time.Minute})))
	n.World.Later(time.Minute)
	_, err := n.AuthorizeGateway(t.Context(), worker, storetest.Requires(auth.RequireAccount, "*"))
	if _, refused := errors.AsType[*auth.AuthenticationError](err); !refused {
		t.Error(err)
	}
}
