package services_test

import (
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

func TestOnlyAnAdministratorsFileChangesAutomaticTLS(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		admin.Must("role", "create", "shop-admin", "--manage", "shop/*")
		admin.Must("user", "create", "ann", "--role", "shop-admin")
		team := admin.As("ann", "a-new-password")
		const (
			without = "services:\n  shop/orders:\n    url: https://orders.example\n"
			with    = without + "    tls: auto\n"
		)
		admin.Prints(admin.Apply(without), exit.OK)
		for _, value := range []string{"true", "off", "none", "Auto"} {
			admin.Prints(admin.Apply(without+"    tls: "+value+"\n"), exit.Failed, ":4: ", "[tls] must be auto, or empty")
		}
		admin.Prints(admin.Apply(without+"    tls:\n"), exit.Failed, ":4: ", "tls has no value")
		admin.Prints(admin.Apply(without+"    tls: {mode: auto}\n"), exit.Failed, ":4: ", "tls must be one string")
		admin.Prints(admin.Apply(strings.Replace(with, "https", "http", 1)), exit.Failed, "begins with https")

		team.Prints(team.Apply(with), exit.Failed, "[tls]", "administrator")
		admin.Prints(admin.Apply(with), exit.OK, `tls: (not set) -> "auto"`)
		exported := team.Prints(team.Do("export"), exit.OK, "tls: auto").Stdout
		team.Prints(team.Apply(exported), exit.OK)
		team.Prints(team.Apply(with+"    description: Takes orders\n"), exit.OK, "Takes orders")
		team.Prints(team.Apply(without), exit.Failed, "[tls]", "administrator")
		warnsOnce(t, admin, admin.Prints(admin.Apply(without), exit.OK, `tls: "auto" -> (not set)`), "without [tls]")
	})
}

func TestAGatewayForAServiceWithAutomaticTLSGetsAWarning(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t)
		w.Prints(w.Do("service create shop/orders --service-url https://orders.example --upstream http://127.0.0.1:8080 --tls auto"), exit.OK)
		const repair = "service update shop/orders --tls="
		for _, flags := range []string{"--services shop/*", "--require service=shop/orders --upstream http://127.0.0.1:8080"} {
			warnsOnce(t, w, w.Do("gateway caddy "+flags), "shop/orders has tls: auto", repair)
		}
		w.Prints(w.Do(repair), exit.OK)
		if o := w.Prints(w.Do("gateway caddy --services shop/*"), exit.OK); strings.Contains(o.Stderr, "tls: auto") {
			t.Error(o.Stderr)
		}
	})
}
