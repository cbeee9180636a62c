package client

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

func TestATransportKeepsSendingItsLastTokenWhileNoNodeCanLogItIn(t *testing.T) {
	var sent string
	service := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { sent = r.Header.Get("Authorization") }))
	defer service.Close()
	for failure, keeps := range map[error]bool{ErrUnavailable: true, ErrOutcomeUnknown: true, ErrUnauthenticated: false} {
		logins := 0
		caller := &http.Client{Transport: &loginTransport{base: http.DefaultTransport, tokens: onDemand(func(context.Context) (AccessToken, error) {
			if logins++; logins > 1 {
				return AccessToken{}, failure
			}
			return AccessToken{Value: "expired", Expires: time.Now()}, nil
		})}}
		for call := range 3 {
			sent = ""
			response, err := caller.Get(service.URL)
			if err == nil {
				response.Body.Close()
			}
			if passed := sent == "Bearer expired"; passed != (keeps || call == 0) {
				t.Errorf("after %v, call %d has sent %q and ended with %v", failure, call, sent, err)
			}
		}
	}
}
