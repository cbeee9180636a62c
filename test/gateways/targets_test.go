package gateways

import (
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	generator "jeton/model/gateway"
)

// newLenientService answers 200 and the target to any request, also to what Go's server would refuse.
func newLenientService(t *testing.T) (url string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			head := make([]byte, 4096)
			_, _ = conn.Read(head)
			_, target, _ := strings.Cut(string(head), " ")
			target, _, _ = strings.Cut(target, " HTTP/")
			_, _ = fmt.Fprintf(conn, "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s", len(target), target)
			_ = conn.Close()
		}
	}()
	return "http://" + l.Addr().String()
}

func TestARequestTargetThatIsNoPathOpensNothing(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	service := newLenientService(t)
	eachProgram(t, func(t *testing.T, p program) {
		g := s.start(t, p, generator.Options{Service: service, Public: []string{"/docs"}})
		for _, target := range []string{
			"a:http://api.example/livez", // a node would answer 200 to this
			"a:{/../orders?}/docs",       // a matcher might read the braces as an empty placeholder
			"http://api.example?/docs", "http://api.example#/docs", "orders?://api.example/docs", "?/docs", "*/docs",
		} {
			host := "api.example"
			if rest, ok := strings.CutPrefix(target, "http://"); ok {
				host, _, _ = strings.Cut(rest, "/")
			}
			if r := g.send("GET " + target + " HTTP/1.1\r\nHost: " + host + "\r\n"); r.status < 400 {
				t.Errorf("%s: %d %s", target, r.status, r.body)
			}
		}
		g.askRaw("GET", "http://api.example/orders", s.ci).has(t, "a whole URL", 200)
		// A 200 opens a tunnel, through which the caller could send any identity.
		if r := g.send("CONNECT api.example:80 HTTP/1.1\r\nHost: api.example:80\r\nAuthorization: Bearer " + s.ci + "\r\n"); r.status < 400 {
			t.Errorf("CONNECT: %d %s", r.status, r.body)
		}
	})
}

func TestAGatewayLogsNoTokenWhenTheServiceIsDown(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	eachProgram(t, func(t *testing.T, p program) {
		for header, headers := range map[string][]string{"": bearer(s.ci), "X-API-Key": {"X-API-Key", s.ci}} {
			g := s.start(t, p, generator.Options{Service: "http://" + testkit.FreeAddress(t), TokenHeader: header})
			if r := g.ask("GET", "/", "", headers...); r.status != http.StatusBadGateway && r.status != http.StatusServiceUnavailable {
				t.Errorf("%s: %d", headers[0], r.status)
			}
			if strings.Contains(testkit.ReadFile(t, g.log), s.ci) {
				t.Errorf("the log has the token from %s", headers[0])
			}
		}
	})
}
