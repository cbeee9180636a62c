package httpapi

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestASignInCountsAsAnAuthenticationIfACredentialWasChecked(t *testing.T) {
	for status, want := range map[int]string{303: OutcomeAccepted, 401: OutcomeRefused, 503: OutcomeUndecided, 403: "", 413: ""} {
		got := ""
		s := newServer(Config{
			Auth: newWorld().Core.Service,
			Console: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				r.Pattern = "POST " + consoleSignIn
				w.WriteHeader(status)
			}),
			Observe: func(o Observation) {
				if o.Authentication != nil {
					got = o.Authentication.Outcome
				}
			},
		})
		s.handler().ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("POST", consoleSignIn, io.Reader(nil)))
		if got != want {
			t.Errorf("%d counts as %q, want %q", status, got, want)
		}
	}
}
