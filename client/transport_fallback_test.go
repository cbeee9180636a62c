package client

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// A guard that reaches no node admits only the tokens that it has seen.
func TestATransportOutlastsAnOutageThatBeginsJustAfterARenewal(t *testing.T) {
	t.Parallel()
	var logins, undecided atomic.Int32
	node := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"access_token":"t%d","expires_in":2}`, logins.Add(1))
	})
	service := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "Bearer t1" {
			echo(w, r)
			return
		}
		undecided.Add(1)
		w.Header().Set("X-Jeton-Undecided", "true")
		w.WriteHeader(http.StatusServiceUnavailable)
	})
	transport := connect(t, node.url).Transport(Login{Account: "apps/ci", Token: Static("t")}, nil)
	for began := time.Now(); undecided.Load() == 0; time.Sleep(20 * time.Millisecond) {
		if got := post(transport, service.url, strings.NewReader(" body")); got != "200 Bearer t1 body" {
			t.Fatalf("after %d logins: %s", logins.Load(), got)
		}
		if time.Since(began) > time.Minute {
			t.Fatal("the token was never renewed")
		}
	}
}
