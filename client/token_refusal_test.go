//go:build go1.25

package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestATransportWhoseCredentialIsRefusedLogsInRarely(t *testing.T) {
	for name, hadToken := range map[string]bool{"from the start": false, "after its token has expired": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var refusal error
				logins := 0
				transport := &loginTransport{base: service{"Bearer t": http.StatusOK}, tokens: onDemand(func(context.Context) (AccessToken, error) {
					logins++
					return AccessToken{Value: "t", Expires: time.Now().Add(time.Hour)}, refusal
				})}
				if hadToken {
					post(transport, "http://orders", nil)
					time.Sleep(time.Hour)
				}

				refusal = ErrUnauthenticated
				for range 600 {
					if got := post(transport, "http://orders", nil); got != refusal.Error() {
						t.Fatalf("a request ends with %q", got)
					}
					time.Sleep(100 * time.Millisecond)
				}
				if logins > 16 {
					t.Errorf("%d logins in a minute", logins)
				}

				refusal = nil
				time.Sleep(urgentPause)
				if got := post(transport, "http://orders", nil); got != "200 " {
					t.Errorf("after the credential works again: %s", got)
				}
			})
		})
	}
}

// recordingService is a service that remembers the tokens that it has received.
type recordingService struct {
	service
	received []string
}

func (s *recordingService) RoundTrip(r *http.Request) (*http.Response, error) {
	s.received = append(s.received, r.Header.Get("Authorization"))
	return s.service.RoundTrip(r)
}

func TestARefusedFallbackIsNotSentAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		logins := 0
		guard := &recordingService{service: service{"Bearer t1": http.StatusOK, "Bearer t2": http.StatusOK}}
		transport := &loginTransport{base: guard, tokens: onDemand(func(context.Context) (AccessToken, error) {
			if logins++; logins > 2 {
				return AccessToken{}, ErrUnavailable
			}
			return AccessToken{Value: Secret(fmt.Sprint("t", logins)), Expires: time.Now().Add(time.Hour)}, nil
		})}
		for _, pause := range []time.Duration{40 * time.Minute, time.Minute, 0} { // the guard accepts both tokens
			post(transport, "http://orders", nil)
			time.Sleep(pause)
		}

		guard.service, guard.received = service{"Bearer t2": http.StatusServiceUnavailable}, nil
		post(transport, "http://orders", nil)
		if !slices.Contains(guard.received, "Bearer t1") {
			t.Fatalf("the transport has not tried its fallback: %q", guard.received)
		}
		guard.received = nil
		if got := post(transport, "http://orders", nil); got != "503 " || slices.Contains(guard.received, "Bearer t1") {
			t.Errorf("the next request ends with %q, after sending %q", got, guard.received)
		}
	})
}

func TestARefreshDuringASlowLoginIsNotLost(t *testing.T) {
	for name, failure := range map[string]error{"which succeeds": nil, "which fails": errors.New("refused")} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var changed atomic.Bool
				session := NewProxySession(ProxyConfig{Login: Login{Service: "shop/orders", Session: Static("s")}, GetToken: func(Login) (AccessToken, error) {
					if changed.Load() {
						return AccessToken{Value: "new", Expires: time.Now().Add(time.Hour)}, nil
					}
					time.Sleep(4 * urgentPause)
					return AccessToken{Value: "old", Expires: time.Now().Add(time.Hour)}, failure
				}})
				session.Poll()
				synctest.Wait()

				changed.Store(true)
				session.Refresh(t.Context(), true)
				session.Wait(t.Context())
				session.Poll()
				session.Wait(t.Context())
				if state := session.State(); state.Err != nil {
					t.Fatalf("the session still has the previous credential's error: %v", state.Err)
				}
				if token, err := session.Token(t.Context()); err != nil || token.Value != "new" {
					t.Errorf("the session has no token for the new credential: %v", err)
				}
			})
		})
	}
}
