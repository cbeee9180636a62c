package guards_test

import (
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

func TestAGuardListensBeyondLoopbackOnlyWithTLSOrPermission(t *testing.T) {
	t.Parallel()
	if testkit.RealTime {
		t.Skip("the race detector is on, so the guard would really listen beyond loopback")
	}
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		s.admin().Must("service", "update", "shop/orders", "--service-url", "https://orders.example")
		start := func(flags string, variables ...string) *commandtest.Server {
			return commandtest.Start(t, s.environment(append(variables, "JETON_TOKEN="+s.guardToken)...), strings.Fields("guard shop/orders "+flags)...)
		}
		for _, address := range []string{"0.0.0.0:8000", ":8000", "[::]:8000", "192.0.2.1:8000"} {
			guard := start("--listen " + address)
			if code := guard.Wait(); code != exit.Usage {
				t.Errorf("with --listen %s, the exit code is %d", address, code)
			}
			testkit.WantIn(t, guard.Stderr.String(), "--tls auto", "--allow-plain-http")
		}
		for _, flags := range []string{
			"--listen 8001 --admin-listen 0.0.0.0:9001 --upstream http://192.0.2.1:8080", "--listen [::1]:8002", "--listen localhost:8003",
			"--listen 0.0.0.0:8004 --tls auto", "--listen 0.0.0.0:8005 --allow-plain-http",
		} {
			start(flags).Ready()
		}
		start("--listen 0.0.0.0:8006", "JETON_ALLOW_PLAIN_HTTP=true").Ready()
	})
}
