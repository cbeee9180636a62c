package httpapi

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"jeton/model/token"
)

// get asks without a network. Each header is "Name: value".
func get(h http.Handler, uri string, headers ...string) *http.Response {
	request, recorder := httptest.NewRequest(http.MethodGet, uri, nil), httptest.NewRecorder()
	for _, line := range headers {
		name, value, _ := strings.Cut(known(line), ": ")
		request.Header.Add(name, value)
	}
	h.ServeHTTP(recorder, request)
	return recorder.Result()
}

func TestAGuessInAFloodPausesBeforeItIsRouted(t *testing.T) {
	w := newWorld()
	h := New(w.with(Config{}))
	guess := "Authorization: Bearer " + token.Bearer{Namespace: "elastic", Service: "kibana", Name: "guess", Secret: token.NewSecret()}.Encode()
	synctest.Test(t, func(t *testing.T) {
		for range 200 {
			get(h, "/_security/_authenticate", guess)
		}
		began := time.Now()
		if get(h, "/no/such/path", guess); time.Since(began) == 0 {
			t.Error("there was no pause")
		}
	})
}
