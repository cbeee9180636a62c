package auth_test

import (
	"testing"

	"jeton/auth"
	"jeton/internal/testing/storetest"
	"jeton/store/tokens"
)

func TestTheUsualOwnerIsReadWithoutJSON(t *testing.T) {
	n := storetest.OneNode(t)
	n.PutWorker(true)
	worker := n.ExpectAccepted(storetest.Presented(n.CreateOwn("token1", tokens.TokenOptions{})))
	owner, err := auth.OwnerOf(worker)
	if name, digest, ok := auth.ServiceTokenIn(owner.Details); err != nil || !ok || name != "token1" || digest != worker.SecretDigest() {
		t.Errorf("%s is read as %q %q %t, %v", owner.Details, name, digest, ok, err)
	}
	longer := string(owner.Details[:len(owner.Details)-1]) + `,"more":"x"}`
	if _, _, ok := auth.ServiceTokenIn([]byte(longer)); ok {
		t.Errorf("%s is not declined", longer)
	}
}
