package tokens_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
)

// A server that chose the audience could replay the job's JWT at another cluster, or at a cloud provider.
func TestAJobRequestsAJWTOnlyForAnAddressThatItWasGiven(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		issuer, flags string // SELF is the server's URL
		audience      string // that the job requests, if any
		message       string
	}{
		{issuer: "SELF", audience: "SELF"},
		{issuer: "SELF/", audience: "SELF/"},
		{issuer: "https://jeton.example", flags: "--jwt-audience https://jeton.example", audience: "https://jeton.example"},
		{issuer: "https://jeton.example", message: "--jwt-audience https://jeton.example"},
		{issuer: "SELF/other", message: "--jwt-audience SELF/other"},
		{issuer: "https://jeton.example/$(id)", message: "--jwt-audience 'https://jeton.example/$(id)'"},
	} {
		t.Run(c.issuer, func(t *testing.T) {
			requested := make(chan string, 10)
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/runner" {
					requested <- r.FormValue("audience")
				}
				w.Header().Set("Content-Type", "application/json")
				issuer := strings.ReplaceAll(c.issuer, "SELF", "http://"+r.Host)
				_, _ = fmt.Fprintf(w, `{"issuer":%q,"value":"a.b.c","access_token":"issued","expires_in":60}`, issuer)
			}))
			defer server.Close()
			self := strings.NewReplacer("SELF", server.URL).Replace
			env := []string{"JETON_URL=" + server.URL, "ACTIONS_ID_TOKEN_REQUEST_URL=" + server.URL + "/runner", "ACTIONS_ID_TOKEN_REQUEST_TOKEN=job"}
			o := commandtest.Jeton(t, env, "", slices.Concat([]string{"login", "apps/deploy"}, strings.Fields(c.flags))...)
			if c.message != "" {
				o.Expect(t, exit.Failed, "", self(c.message))
			} else if o.Code != exit.OK {
				t.Errorf("%+v", o)
			}
			close(requested)
			if got := <-requested; got != self(c.audience) {
				t.Errorf("the job requested a JWT for %q, want %q", got, self(c.audience))
			}
		})
	}
}
