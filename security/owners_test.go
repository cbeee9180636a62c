package security

import (
	"errors"
	"testing"
	"time"
)

func TestTheUsualOwnerIsReadWithoutJSON(t *testing.T) {
	n := oneNode(t)
	n.account(true)
	worker := n.expectAccepted(presented(n.createOwn("token1", TokenOptions{})))
	owner, err := ownerOf(worker)
	if name, digest, ok := serviceTokenIn(owner.Details); err != nil || !ok || name != "token1" || digest != worker.SecretDigest() {
		t.Errorf("%s is read as %q %q %t, %v", owner.Details, name, digest, ok, err)
	}
	longer := string(owner.Details[:len(owner.Details)-1]) + `,"more":"x"}`
	if _, _, ok := serviceTokenIn([]byte(longer)); ok {
		t.Errorf("%s is not declined", longer)
	}
}

func TestACredentialExpiresEvenIfTheStateIsTheSame(t *testing.T) {
	n := oneNode(t)
	n.account(true)
	worker := n.expectAccepted(presented(n.createOwn("token1", TokenOptions{Expiration: time.Minute})))
	n.world.Later(time.Minute)
	_, err := n.AuthorizeGateway(t.Context(), worker, requires(RequireAccount, "*"))
	if _, refused := errors.AsType[*AuthenticationError](err); !refused {
		t.Error(err)
	}
}
