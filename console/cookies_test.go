package console

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"jeton/client"
)

func TestGuardsAndProxiesKnowAllCookiesOfTheConsole(t *testing.T) {
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, root, nil)
	setCookie(w, r, sessionCookie, "session")
	setNotice(w, r, "Saved.")
	attemptsOf(w, r, "http://127.0.0.1").add("attempt")
	attemptsOf(w, r, "https://jeton.example").add("attempt")
	if client.RemoveConsoleCookies(w.Header()); len(w.Header()) > 0 {
		t.Errorf("services would receive %v; add the names to client/cookies.go and internal/gateway", w.Header())
	}
}
