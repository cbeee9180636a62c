package guards_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestAGuardInModeObserveRemovesTheConsolesCookies(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		s.admin().Must("service", "update", "shop/orders", "--mode", "observe")
		request, _ := http.NewRequestWithContext(testkit.Within(t, testkit.Patience), http.MethodGet, "http://"+s.guard().address+"/_console/x.png", nil)
		request.Header.Set("Cookie", "jeton_session=secret; cart=1")
		response, err := newTransport(t, 2).RoundTrip(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		if seen, _ := io.ReadAll(response.Body); !strings.Contains(string(seen), "Cookie: cart=1\n") {
			t.Errorf("the service got %s", seen)
		}
	})
}
