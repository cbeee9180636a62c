package callers_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
)

func previousOf(path string) string { return filepath.Join(filepath.Dir(path), ".token.previous") }

func (w world) backup(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "backup")
	w.admin(t).Must("backup", "save", path)
	return path
}

func TestAHolderRepeatsTheRenewalThatARestoreForgot(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		lost, w := newWorld(t, 1), newWorld(t, 1)
		paths, old := map[string]string{}, map[string]string{}
		for _, name := range []string{"plain", "stolen", "rotated-before", "undelivered", "rotated-after", "late"} {
			paths[name], old[name] = lost.renewable(t, "shop/web", name)
		}
		renew := func(w world, code int, name string) string {
			t.Helper()
			return w.admin(t).Printed(code, "token", "renew", "--token-file", paths[name])
		}
		must(t, os.Chmod(paths["plain"], 0o440))
		backup := lost.backup(t)
		lost.awaitDue(t, old["late"])
		for name := range paths {
			testkit.WantIn(t, renew(lost, 0, name), "renewed")
		}
		renewed := valueIn(t, paths["plain"])
		if info, err := os.Stat(previousOf(paths["plain"])); err != nil || info.Mode() != 0o440 {
			t.Errorf("the previous value is in %v, %v", info, err)
		}
		lost.admin(t).Must("token", "rotate", "shop/web/rotated-before", "--yes", "--output-file", paths["rotated-before"])
		lost.admin(t).Must("token", "rotate", "shop/web/undelivered", "--yes")
		testkit.WantIn(t, renew(lost, 1, "undelivered"), "was rotated")

		renew(w, 1, "plain") // a cluster that is still empty must not make the holder give up
		time.Sleep(5 * time.Second)
		testkit.WantIn(t, w.admin(t).Printed(0, "backup", "restore", "--yes", backup), "recover by themselves", "shop/web/plain", "Repeat every revocation")
		testkit.WantIn(t, renew(w, 0, "plain"), "repeated the renewal of shop/web/plain")
		if testkit.WantIn(t, renew(w, 0, "plain"), "is not due"); valueIn(t, paths["plain"]) != renewed || !w.works(renewed) {
			t.Error("the holder must keep its value, which must work")
		}

		story.WantStatus(t, http.StatusOK, w.renewTo(old["stolen"], token.NewSecret()), "the first renewal after the restore")
		testkit.WantIn(t, renew(w, 1, "stolen"), "another holder")
		if status := w.admin(t).Status(); !strings.Contains(status, "stolen has two holders") || strings.Contains(status, "plain has two holders") {
			t.Error(status)
		}
		w.admin(t).Must("token", "rotate", "shop/web/rotated-after", "--yes")
		testkit.WantIn(t, renew(w, 1, "rotated-after"), "was rotated")
		for _, name := range []string{"rotated-before", "undelivered"} {
			testkit.WantIn(t, renew(w, 1, name), "jeton token rotate")
			wantAlone(t, paths[name])
		}

		testkit.Eventually(t, "the old values expire", func() bool { return !w.works(old["late"]) })
		testkit.WantIn(t, renew(w, 1, "late"), "jeton token rotate")
		testkit.WantIn(t, renew(w, 0, "plain"), "is not due") // the repeated renewal has given it a new expiry
		wantAlone(t, paths["late"])
		wantAlone(t, paths["plain"])
	})
}

func TestGuardsAndProxiesRecoverFromARestore(t *testing.T) {
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		w := newWorld(t, 1)
		upstream := testkit.Serve(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		commands := map[string][]string{
			"shop/orders": {"guard", "shop/orders", "--listen", testkit.FreeAddress(t), "--upstream", upstream.URL},
			"shop/web":    {"proxy", "shop/orders=" + testkit.FreeAddress(t), "--account", "shop/web"},
		}
		paths, running := map[string]string{}, map[string]*commandtest.Server{}
		start := func() {
			for account, args := range commands {
				running[account] = commandtest.Start(t, nil, append(args, "--url", w.node.URL(), "--token-file", paths[account])...)
				running[account].WaitLogged("ready")
			}
		}
		stop := func() {
			for _, s := range running {
				s.Stop()
			}
		}
		for account := range commands {
			paths[account] = filepath.Join(t.TempDir(), "token")
			w.admin(t).Must("token", "create", account+"/t", "--expires", "6m", "--renewable", "--output-file", paths[account])
		}
		backup := w.backup(t)
		start()
		defer stop()
		time.Sleep(3*time.Minute + 5*time.Second)
		w.admin(t).Must("backup", "restore", "--yes", backup, "--bring-back")
		time.Sleep(time.Minute)
		for account, s := range running {
			if !w.works(valueIn(t, paths[account])) || s.Stderr.Count("repeated the renewal") != 1 {
				t.Fatalf("%s has not recovered: %s", account, &s.Stderr)
			}
		}

		// Both exit if their first login is refused.
		stop()
		w.admin(t).Must("backup", "restore", "--yes", backup, "--bring-back")
		start()
	})
}

func TestARestoreNamesTheTokensThatFellDue(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		w := newWorld(t, 1)
		for name, expires := range map[string]string{"dead": "1s", "expired": "10s", "due": "30s", "young": "1h"} {
			w.admin(t).Must("token", "create", "shop/web/"+name, "--expires", expires, "--renewable")
		}
		w.admin(t).Must("token", "create", "shop/web/plain", "--expires", "10s")
		time.Sleep(2 * time.Second)
		backup := w.backup(t)
		time.Sleep(15 * time.Second)
		if out := w.admin(t).Printed(0, "backup", "restore", "--yes", backup); strings.Contains(out, "shop/web/") || strings.Contains(out, "revocation") {
			t.Errorf("this restore changes no token: %s", out)
		}
		for _, flag := range []string{"--dry-run", "--id=r", "--id=r"} {
			out := strings.Join(strings.Fields(w.admin(t).Printed(0, "backup", "restore", "--yes", backup, "--bring-back", flag, "-o", "json")), " ")
			testkit.WantIn(t, out, `"recovering": { "total": 1, "names": [ "shop/web/due" ] }`, `"expired": { "total": 1, "names": [ "shop/web/expired" ] }`,
				": shop/web/due", "jeton token rotate", ": shop/web/expired", "Repeat every revocation")
		}
		w.admin(t).Must("token", "rotate", "shop/web/expired")
		testkit.WantIn(t, story.Must(t, w.node, http.MethodGet, story.RestorePath+"/r", "").Body, `"shop/web/due"`, `"expired":{"total":0,"names":[]}`)
	})
}
