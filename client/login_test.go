package client

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestTheJWTOfAJobIsRequestedAgainOnlyIfThatMayHelp(t *testing.T) {
	status := func(code int) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }
	}
	for name, c := range map[string]struct {
		first   http.HandlerFunc
		retried bool
	}{
		"503":                 {status(http.StatusServiceUnavailable), true},
		"500":                 {status(http.StatusInternalServerError), true},
		"429":                 {status(http.StatusTooManyRequests), true},
		"a closed connection": {func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, true},
		"half a response":     {func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Length", "99") }, true},
		"403":                 {status(http.StatusForbidden), false},
		"no JWT":              {status(http.StatusOK), false},
	} {
		var requests atomic.Int32
		runner := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if requests.Add(1) == 1 {
				c.first(w, r)
				return
			}
			_, _ = io.WriteString(w, `{"value":"a.b.c"}`)
		}))
		jwt, err := ActionsJWT(runner.URL, "job", "https://jeton.example")(t.Context())
		if runner.Close(); (err == nil) != c.retried || (jwt.Reveal() == "a.b.c") != c.retried {
			t.Errorf("%s: %d requests, %v", name, requests.Load(), err)
		}
	}
}

func TestTheCallersDeadlineEndsTheRequestsForAJWT(t *testing.T) {
	runner := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }))
	defer runner.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	_, err := ActionsJWT(runner.URL, "job", "https://jeton.example")(ctx)
	if err == nil || ctx.Err() == nil || !strings.Contains(err.Error(), runner.Listener.Addr().String()) {
		t.Errorf("gave up with %v", err)
	}
}
