package client

import (
	"errors"
	"testing"
)

func TestAnotherServers404DoesNotConfirmARevocation(t *testing.T) {
	err := connect(t, serve(t, respond(404, "{}")).url).RevokeToken(t.Context(), "apps/ci", "build")
	if err == nil || errors.Is(err, ErrNotFound) {
		t.Error(err)
	}
}

// Error reporters walk through all fields of an error.
func TestAnErrorDoesNotKeepTheRequestWithItsCredentials(t *testing.T) {
	for _, status := range []int{200, 403} {
		var e *Error
		err := connect(t, serve(t, respond(status, "<html>")).url).DeleteRole(t.Context(), "r")
		if !errors.As(err, &e) || e.Response.Request != nil {
			t.Errorf("%d: %v", status, err)
		}
	}
}
