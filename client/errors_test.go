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

// The API's own responses name nothing, or a document of Elasticsearch.
func TestAnErrorNamesWhatIsMissingOrTaken(t *testing.T) {
	ctx := t.Context()
	c := connect(t, serve(t, respond(404, `{"found":false}`)).url)
	for what, err := range map[string]error{
		"token apps/ci/build": c.RevokeToken(ctx, "apps/ci", "build"),
		"trust apps/ci/main":  c.DeleteTrust(ctx, "apps/ci", "main"),
		"account apps/ci":     c.DeleteAccount(ctx, "apps/ci"),
		"role a?b":            c.DeleteRole(ctx, "a\nb"),
	} {
		if !errors.Is(err, ErrNotFound) || err.Error() != "jeton: there is no "+what+" (HTTP 404)" {
			t.Errorf("%s: %v", what, err)
		}
	}

	c = connect(t, serve(t, respond(409, `{"error":{"type":"version_conflict_engine_exception","reason":"version conflict"}}`)).url)
	_, err := c.CreateToken(ctx, "apps/ci", "build", TokenOptions{})
	if !errors.Is(err, ErrExists) || err.Error() != "jeton: token apps/ci/build already exists; rotate it to get a new value, with a Lifetime if it has expired (HTTP 409)" {
		t.Error(err)
	}
}
