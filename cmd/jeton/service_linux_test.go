package main

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
)

func TestOnATerminalAChangeAsksBeforeItCutsOffACaller(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t), "shop/web")
		w.must("role", "create", "reader")
		w.must("account", "create", "shop/web", "--replace", "--role", "reader")
		w.must("service", "create", "shop/orders", "--rule", "web: roles=reader", "--rule", "idle: accounts=shop/idle")
		w.calls("shop/web", "GET /", http.StatusOK)
		file := filepath.Join(t.TempDir(), "orders.yml")
		if err := os.WriteFile(file, []byte("services: {shop/orders: {}}"), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, step := range []struct {
			line, typed  string
			code, status int
		}{
			{"service delete shop/orders", "n", exitFailed, http.StatusOK},
			{"service create shop/orders --replace --remove-rule web", "n", exitFailed, http.StatusOK},
			{"account delete shop/web --force", "n", exitFailed, http.StatusOK},
			{"account create shop/web --replace --role other", "n", exitFailed, http.StatusOK},
			{"apply -f " + file, "n", exitFailed, http.StatusOK},
			{"service create shop/orders --replace --remove-rule idle", "n", exitOK, http.StatusOK},
			{"account disable shop/web", "n", exitOK, http.StatusUnauthorized},
			{"account enable shop/web", "n", exitOK, http.StatusOK},
			{"account create shop/web --replace --role other --yes", "n", exitOK, http.StatusForbidden},
			{"account create shop/web --replace --role reader", "n", exitOK, http.StatusOK},
			{"apply -f " + file, "y", exitOK, http.StatusForbidden},
		} {
			terminal := terminalWithInput(t, step.typed+"\n")
			if code := commandtest.Run(t, strings.Fields("jeton "+step.line), terminal, io.Discard, terminal, w.env); code != step.code {
				t.Errorf("%+v: exit code %d", step, code)
			}
			w.calls("shop/web", "GET /", step.status)
		}
	})
}
