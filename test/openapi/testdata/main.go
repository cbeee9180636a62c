// This program uses the client that client_test.go generates beside it.
package main

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httputil"
	"os"
	"strings"
	"time"
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	jeton := must(NewClientWithResponses(os.Getenv("JETON_URL"), WithHTTPClient(logging{http.DefaultClient})))
	admin := func(_ context.Context, r *http.Request) error {
		r.SetBasicAuth("elastic", os.Getenv("JETON_PASSWORD"))
		return nil
	}

	must(jeton.PutRoleWithResponse(ctx, "read", nil, Role{}, admin))
	must(jeton.PutAccountWithResponse(ctx, "apps", "ci", nil, AccountSettings{Roles: []string{"read"}}, admin))
	token := must(jeton.CreateTokenWithResponse(ctx, "apps", "ci", "build", nil, TokenOptions{Expiration: new("1h")}, admin)).JSON200.Token
	fmt.Println("created", token.Name)

	who := must(jeton.AuthenticateWithResponse(ctx, nil, bearer(token.Value))).JSON200
	fmt.Println("the token is", who.Username, "with", who.Roles)
	access := must(jeton.CreateAccessTokenWithFormdataBodyWithResponse(ctx, nil, AccessTokenForm{GrantType: "client_credentials"}, bearer(token.Value))).JSON200
	fmt.Println("its access token has the scope", *access.Scope)
	require := func(role string) {
		r := must(jeton.CheckRequestWithResponse(ctx, &CheckRequestParams{Role: &[]string{role}}, bearer(token.Value))).HTTPResponse
		fmt.Println(strings.TrimSpace(fmt.Sprintf("role=%s: %d %s", role, r.StatusCode, r.Header.Get("Remote-User"))))
	}
	require("read")
	require("write")

	fmt.Println("revoked:", must(jeton.RevokeTokenWithResponse(ctx, "apps", "ci", "build", nil, admin)).JSON200.Found)
	require("read")
	refused := must(jeton.AuthenticateWithResponse(ctx, nil, bearer(access.AccessToken)))
	fmt.Println("its access token:", refused.StatusCode(), must(refused.JSONDefault.Error.AsErrorDetail()).Type)
}

// logging writes each response to stderr, which the test shows if it fails.
type logging struct{ *http.Client }

func (l logging) Do(r *http.Request) (*http.Response, error) {
	response := must(l.Client.Do(r))
	fmt.Fprintf(os.Stderr, "%s %s: %s\n", r.Method, r.URL.Path, must(httputil.DumpResponse(response, true)))
	return response, nil
}

func bearer(token string) RequestEditorFn {
	return func(_ context.Context, r *http.Request) error {
		r.Header.Set("Authorization", "Bearer "+token)
		return nil
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
