package oidc

import (
	"context"
	"log/slog"
	"net/url"
	"strings"
	"testing"

	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
)

func TestARefusedSecretIsAProblemUntilItChangesOrWorks(t *testing.T) {
	op, secret := testissuer.NewProvider(t), testissuer.ClientSecret
	p := clientOf(t, op, func(c *Config) { c.Secret = func() (token.Secret, error) { return token.SecretFrom(secret), nil } })
	wantProblem := func(want bool, after string) {
		t.Helper()
		if problem := p.Status("").Problem; strings.Contains(problem, "[rp.client_secret_file]") != want {
			t.Fatalf("after %s, the problem is %q", after, problem)
		}
	}
	for _, invented := range []url.Values{{"code": {"invented"}}, {"error": {"invalid_client"}}} {
		a, response, _ := visit(t, p)
		invented.Set("state", response.Get("state"))
		_, err := p.Finish(t.Context(), a, invented, "stranger")
		testkit.WantError(t, err, "the provider refused")
		wantProblem(false, "a stranger's response")
	}

	op.Set(behavior{Secret: "new"})
	_, _ = signIn(t, p)
	wantProblem(true, "a refusal")
	secret = "new"
	wantProblem(false, "a change of the secret")
	op.Set(behavior{Handlers: handlers{"/token": responds(401, `{"error":"unauthorized_client"}`)}})
	_, _ = signIn(t, p)
	wantProblem(true, "a refusal in other words")

	var log testkit.Log
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go p.Watch(ctx, slog.New(slog.NewTextHandler(&log, nil)))
	testkit.Eventually(t, "the node warns", func() bool { return strings.Contains(log.String(), "[rp.client_secret_file]") })

	op.Set(behavior{Secret: "new", IDToken: ann(nil)})
	must(signIn(t, p))
	wantProblem(false, "a sign-in")
}

func TestAMissingDiscoveryDocumentNamesTheSetting(t *testing.T) {
	op := testissuer.NewProvider(t)
	op.Set(behavior{Handlers: handlers{discoveryPath: responds(404, "")}})
	_, err := signIn(t, clientOf(t, op, nil))
	testkit.WantError(t, err, "HTTP status 404; check the setting [op.issuer]")
}
