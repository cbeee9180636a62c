package services_test

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

func TestOnATerminalAChangeAsksBeforeItCutsOffACaller(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web")
		w.Must("role", "create", "reader")
		w.Must("account", "update", "shop/web", "--role", "reader")
		w.Must("service", "create", "shop/orders", "--rule", "web: roles=reader", "--rule", "idle: accounts=shop/idle")
		w.Calls("shop/web", "GET /", http.StatusOK)
		file := filepath.Join(t.TempDir(), "orders.yml")
		if err := os.WriteFile(file, []byte("services: {shop/orders: {}}"), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, step := range []struct {
			line, typed  string
			code, status int
		}{
			{"service delete shop/orders", "n", exit.Failed, http.StatusOK},
			{"service update shop/orders --remove-rule web", "n", exit.Failed, http.StatusOK},
			{"account delete shop/web --force", "n", exit.Failed, http.StatusOK},
			{"account update shop/web --role other", "n", exit.Failed, http.StatusOK},
			{"apply -f " + file, "n", exit.Failed, http.StatusOK},
			{"service update shop/orders --remove-rule idle", "n", exit.OK, http.StatusOK},
			{"account disable shop/web", "n", exit.OK, http.StatusUnauthorized},
			{"account enable shop/web", "n", exit.OK, http.StatusOK},
			{"account update shop/web --role other --yes", "n", exit.OK, http.StatusForbidden},
			{"account update shop/web --role reader --role other", "n", exit.OK, http.StatusOK},
			{"apply -f " + file, "y", exit.OK, http.StatusForbidden},
		} {
			terminal := commandtest.PTYWithInput(t, step.typed+"\n")
			if code := commandtest.Run(t, strings.Fields("jeton "+step.line), terminal, io.Discard, terminal, w.Env); code != step.code {
				t.Errorf("%+v: exit code %d", step, code)
			}
			w.Calls("shop/web", "GET /", step.status)
		}
	})
}
