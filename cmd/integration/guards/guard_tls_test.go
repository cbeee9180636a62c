package guards_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

func TestAGuardWithAutomaticTLSIsReadyOnceItHasACertificate(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		g := s.startGuard("--tls", "auto")
		g.WaitLogged("the service has no url")
		answers(t, g.admin+"/readyz", "", http.StatusServiceUnavailable, "lacks its certificate")

		s.admin().Must("service", "update", "shop/orders", "--service-url", "https://"+g.address, "--tls", "auto")
		g.WaitLogged(`"url":"https://` + g.address)
		answers(t, g.admin+"/metrics", "", http.StatusOK, "\njeton_guard_certificate_expiry_timestamp_seconds ")
	})
}

func TestAnEnrolledCallerReadsTheRootOfItsService(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s, dir := newShop(t), filepath.Join(t.TempDir(), "web")
		if o := commandtest.Jeton(t, nil, s.admin().Value("token", "create", "shop/web/vm", "--enroll"), "enroll", dir); o.Code != exit.OK {
			t.Fatalf("jeton enroll: %+v", o)
		}
		if o := commandtest.Jeton(t, nil, "", "service", "cert", "shop/orders", "--identity", dir); o.Stdout != s.admin().Value("service", "cert", "shop/orders")+"\n" {
			t.Errorf("jeton service cert: %+v", o)
		}
	})
}

func TestMistakesAboutAutomaticTLSAreExplained(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		for command, want := range map[string]string{
			"guard shop/orders --listen 8443 --tls on":                        "--tls must be auto",
			"guard shop/orders --listen 8443 --tls --upstream http://a.b":     "set mode to auto",
			"guard --tls --listen 8443 shop/orders":                           "--tls needs a value",
			"guard shop/orders --listen 8443 --tls AUTO":                      "write AUTO in lower case",
			"service update shop/orders --tls AUTO":                           "write AUTO in lower case",
			"service update shop/orders --mode Observe":                       "write Observe in lower case",
			"service update shop/orders --challenge Basic":                    "write Basic in lower case",
			"service cert shop/orders -o JSON":                                "write JSON in lower case",
			"service update shop/orders --tls-host *.example":                 "or wildcard",
			"service update shop/orders --tls-host a.example:8443":            "without a scheme, port",
			"service update shop/orders --tls-host a.example,b.example":       "must be one ASCII host name",
			"guard shop/orders --listen 8443 --tls auto --tls-cert cert.pem":  "leave out --tls-cert",
			"service update shop/orders --tls auto":                           "begins with https",
			"service update shop/orders --tls auto --service-url http://a.b":  "begins with https",
			"service update shop/orders --tls true --service-url https://a.b": "must be auto",
			"service cert shop/missing":                                       "shop/missing",
		} {
			if o := commandtest.Jeton(t, s.environment(), "", strings.Fields(command)...); o.Code == exit.OK || !strings.Contains(o.Stderr, want) {
				t.Errorf("jeton %s: %+v", command, o)
			}
		}
	})
}
