//go:build unix

package callers_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestAServiceNeitherReceivesNorSetsTheConsolesCookies(t *testing.T) {
	t.Parallel()
	tellEach(t, testkit.Virtual, map[string]func(shop){
		"in a request":                cookiesOfRequests,
		"in any part of the response": cookiesOfResponses,
	})
}

func cookiesOfRequests(s shop) {
	local := s.proxy(s.record(s.serve(describe), ""))
	r := s.get(local+"/_console/x.png", "Cookie", "jeton_session=secret; cart=1; __Host-jeton_login_A2=secret").want(http.StatusOK, "")
	if got := r.sent("Cookie"); got != "cart=1" {
		s.Errorf("the service got the cookies %q", got)
	}
}

func cookiesOfResponses(s shop) {
	const cookies = "Set-Cookie: jeton_session=secret\r\nSet-Cookie: cart=1\r\n\r\n"
	const ok, chunked = "HTTP/1.1 200 OK\r\nConnection: close\r\n", "Transfer-Encoding: chunked\r\n\r\n0\r\n"
	responses := map[string]string{
		"/header":     ok + cookies,
		"/hints":      "HTTP/1.1 103 Early Hints\r\n" + cookies + ok + "\r\n",
		"/trailer":    ok + "Trailer: Set-Cookie\r\n" + chunked + cookies,
		"/undeclared": ok + chunked + cookies,
		"/upgrade":    "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n" + cookies,
	}
	address := strings.TrimPrefix(s.proxy(s.record(s.serve(func(w http.ResponseWriter, r *http.Request) {
		conn, _, _ := http.NewResponseController(w).Hijack()
		defer conn.Close()
		fmt.Fprint(conn, responses[r.URL.Path])
	}), "")), "http://")
	for path := range responses {
		conn, err := s.transport.DialContext(s.Context(), "tcp", address)
		s.must(err)
		fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: %s\r\nConnection: close, Upgrade\r\nUpgrade: websocket\r\n\r\n", path, address)
		got, _ := io.ReadAll(conn)
		if _ = conn.Close(); strings.Contains(string(got), "secret") || !strings.Contains(string(got), "cart=1") {
			s.Errorf("%s: the caller got %q", path, got)
		}
	}
}
