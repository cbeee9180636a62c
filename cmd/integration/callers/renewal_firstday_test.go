package callers_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
)

const neverRenewed = "this token expires, and will not be renewed"

// monthly creates a token of shop/orders that is not due for two weeks.
func (w world) monthly(t *testing.T, name string, flags ...string) (path string) {
	path = filepath.Join(t.TempDir(), "token")
	w.admin(t).Must(append([]string{"token", "create", "shop/orders/" + name, "--expires", "30d", "--output-file", path}, flags...)...)
	return path
}

// firstMinutes runs a guard and a proxy as shop/orders, and returns their logs.
func (w world) firstMinutes(t *testing.T, environ []string, flags ...string) (logs []string) {
	admin := w.admin(t)
	admin.Has(admin.Apply("services: {shop/other: {url: 'https://other.example', allow: {orders: {accounts: [shop/orders]}}}}"), 0)
	upstream := testkit.Serve(t, http.NotFoundHandler())
	for _, args := range [][]string{
		{"guard", "shop/orders", "--listen", testkit.FreeAddress(t), "--upstream", upstream.URL},
		{"proxy", "shop/other=" + testkit.FreeAddress(t), "--account", "shop/orders"},
	} {
		process := commandtest.Start(t, append(environ, "JETON_URL="+w.node.URL()), append(args, flags...)...)
		process.WaitLogged("ready")
		if testkit.IsVirtual(t) {
			time.Sleep(2 * time.Minute) // enough for a repeated warning
		} else {
			time.Sleep(2 * time.Second)
		}
		process.Stop()
		logs = append(logs, process.Stderr.String())
	}
	return logs
}

func wantWarnedOnce(t *testing.T, logs []string, parts ...string) {
	t.Helper()
	for _, log := range logs {
		if testkit.WantIn(t, log, parts...); strings.Count(log, neverRenewed) != 1 {
			t.Errorf("want one warning in %s", log)
		}
	}
}

func TestATokenThatIsNotRenewableSaysSoAtTheStart(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		w := newWorld(t, 1)
		wantWarnedOnce(t, w.firstMinutes(t, nil, "--token-file", w.monthly(t, "plain")), "shop/orders/plain", "with --renewable")
	})
}

func TestATokenFromTheEnvironmentSaysSoAtTheStart(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		w := newWorld(t, 1)
		value := valueIn(t, w.monthly(t, "pasted", "--renewable"))
		logs := w.firstMinutes(t, []string{"JETON_TOKEN=" + value})
		if wantWarnedOnce(t, logs, "shop/orders/pasted", "give --token-file"); strings.Contains(strings.Join(logs, ""), value) {
			t.Error("a log has the token")
		}
	})
}

func TestATokenThatRenewsOrNeverExpiresCausesNoWarning(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		w := newWorld(t, 1)
		renewable, eternal := w.monthly(t, "renewable", "--renewable"), filepath.Join(t.TempDir(), "token")
		w.admin(t).Must("token", "create", "shop/orders/eternal", "--output-file", eternal)
		before, err := os.Stat(renewable)
		must(t, err)
		logs := append(w.firstMinutes(t, nil, "--token-file", renewable), w.admin(t).Printed(0, "token", "renew", "--token-file", renewable))
		for _, log := range append(logs, w.firstMinutes(t, []string{"JETON_TOKEN=" + valueIn(t, eternal)})...) {
			if strings.Contains(log, "renewed") {
				t.Error(log)
			}
		}
		// A program that watches the file must not reload each time that a timer runs.
		if after, err := os.Stat(renewable); err != nil || !os.SameFile(before, after) {
			t.Errorf("the check has replaced the file: %v", err)
		}
		wantAlone(t, renewable)
	})
}
