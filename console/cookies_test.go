package console

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"

	"jeton/model/gateway"
)

func TestAllCookiesOfTheConsoleHaveNamesThatAreKeptFromServices(t *testing.T) {
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, root, nil)
	setCookie(w, r, sessionCookie, "session")
	setNotice(w, r, "Saved.")
	attemptsOf(w, r, "http://127.0.0.1").add("attempt")
	attemptsOf(w, r, "https://jeton.example").add("attempt")
	removed, cookies := regexp.MustCompile("^"+gateway.ConsoleCookieName+"="), w.Header().Values("Set-Cookie")
	if len(cookies) < 4 {
		t.Fatalf("the console has set only %q", cookies)
	}
	for _, cookie := range cookies {
		if !removed.MatchString(cookie) {
			t.Errorf("services would receive %s; add its name to client/cookies.go and model/gateway", cookie)
		}
	}
}
