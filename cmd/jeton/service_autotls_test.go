package main

import (
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestOnlyAnAdministratorsFileChangesAutomaticTLS(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := newOwner(newOperator(t))
		admin.must("role", "create", "shop-admin", "--manage", "shop/*")
		admin.must("user", "create", "ann", "--role", "shop-admin")
		team := admin
		team.env = append(admin.env[:2:2], "JETON_USER=ann", "JETON_PASSWORD=a-new-password")
		const (
			without = "services:\n  shop/orders:\n    url: https://orders.example\n"
			with    = without + "    tls: auto\n"
		)
		admin.prints(admin.apply(without), exitOK)
		for _, value := range []string{"true", "off", "none", "Auto"} {
			admin.prints(admin.apply(without+"    tls: "+value+"\n"), exitFailed, ":4: ", "[tls] must be auto, or empty")
		}
		admin.prints(admin.apply(without+"    tls:\n"), exitFailed, ":4: ", "tls has no value")
		admin.prints(admin.apply(without+"    tls: {mode: auto}\n"), exitFailed, ":4: ", "tls must be one string")
		admin.prints(admin.apply(strings.Replace(with, "https", "http", 1)), exitFailed, "begins with https")

		team.prints(team.apply(with), exitFailed, "[tls]", "administrator")
		admin.prints(admin.apply(with), exitOK, `tls: (not set) -> "auto"`)
		exported := team.prints(team.do("export"), exitOK, "tls: auto").stdout
		team.prints(team.apply(exported), exitOK)
		team.prints(team.apply(with+"    description: Takes orders\n"), exitOK, "Takes orders")
		team.prints(team.apply(without), exitFailed, "[tls]", "administrator")
		admin.warnsOnce(t, admin.prints(admin.apply(without), exitOK, `tls: "auto" -> (not set)`), "without [tls]")
	})
}

func TestAGatewayForAServiceWithAutomaticTLSGetsAWarning(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t))
		w.prints(w.do("service create shop/orders --service-url https://orders.example --upstream http://127.0.0.1:8080 --tls auto"), exitOK)
		const repair = "service update shop/orders --tls="
		for _, flags := range []string{"--services shop/*", "--require service=shop/orders --upstream http://127.0.0.1:8080"} {
			w.warnsOnce(t, w.do("gateway caddy "+flags), "shop/orders has tls: auto", repair)
		}
		w.prints(w.do(repair), exitOK)
		if o := w.prints(w.do("gateway caddy --services shop/*"), exitOK); strings.Contains(o.stderr, "tls: auto") {
			t.Error(o.stderr)
		}
	})
}
