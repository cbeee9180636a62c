package callers_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/model/token"
	"jeton/node/nodetest"
)

// lifetime leaves a story fifteen seconds between a value's being due and its expiry.
const lifetime = "30s"

const renewalPath = "/_jeton/renewal"

func TestRenewableTokens(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		w := newWorld(t, 3)
		// The stories mostly wait for a value to be due, so they all run at the same time.
		var all sync.WaitGroup
		for _, play := range []func(*testing.T, world){
			replacesItself, renewsInQuotes, twoHolders, afterARotation, survivesCrashes, asksOnlyIfItCanReplace, guardRenews, expires, refusesBadInput,
		} {
			all.Go(func() { play(t, w) })
		}
		all.Wait()
	})
}

// renewable creates a token in a directory of its own.
func (w world) renewable(t *testing.T, account, name string) (path, value string) {
	path = filepath.Join(t.TempDir(), "token")
	w.admin(t).Must("token", "create", account+"/"+name, "--expires", lifetime, "--renewable", "--output-file", path)
	return path, valueIn(t, path)
}

func valueIn(t *testing.T, path string) string {
	return strings.TrimSpace(testkit.ReadFile(t, path))
}

func (w world) awaitDue(t *testing.T, value string) {
	testkit.Eventually(t, "the value is due", func() bool {
		return strings.Contains(w.node.Do(http.MethodGet, renewalPath, "", nodetest.Bearer(value)).Body, `"due_in_millis":0`)
	})
}

func (w world) works(value string) bool {
	return w.Nodes[0].Do(http.MethodGet, "/_security/_authenticate", "", nodetest.Bearer(value)).Status == http.StatusOK
}

func (w world) renewTo(value string, secret token.Secret) nodetest.Answer {
	return w.node.Do(http.MethodPost, renewalPath, fmt.Sprintf(`{"hash":%q}`, token.HashRepeatably(secret).Text()), nodetest.Bearer(value))
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// wantAlone checks that the directory has only the file, and the others.
func wantAlone(t *testing.T, path string, others ...string) {
	t.Helper()
	if files, _ := os.ReadDir(filepath.Dir(path)); len(files) != 1+len(others) {
		t.Errorf("the directory has %v", files)
	}
}

func replacesItself(t *testing.T, w world) {
	path, old := w.renewable(t, "shop/web", "plain")
	link := filepath.Join(t.TempDir(), "link")
	testkit.WriteFile(t, path, "# for the shop\r\n"+old+"\r\n")
	must(t, os.Chmod(path, 0o440), os.Symlink(path, link))
	testkit.WantIn(t, w.admin(t).Printed(0, "token", "renew", "--token-file", link), "is not due")
	story.WantStatus(t, http.StatusConflict, w.renewTo(old, token.NewSecret()), "an early renewal")
	testkit.WantIn(t, w.admin(t).Printed(0, "token", "list", "shop/web"), "(renewable)")

	w.awaitDue(t, old)
	var timers sync.WaitGroup
	for _, file := range []string{link, path, link} {
		timers.Go(func() { w.admin(t).Must("token", "renew", "--token-file", file) })
	}
	timers.Wait()
	renewed := strings.TrimSuffix(strings.TrimPrefix(testkit.ReadFile(t, path), "# for the shop\r\n"), "\r\n")
	if renewed == old || !w.works(renewed) || !w.works(old) {
		t.Fatal("both the old value and a new one must work")
	}
	if info, err := os.Lstat(path); err != nil || info.Mode() != 0o440 {
		t.Errorf("the file is now %v, %v", info, err)
	}
	wantAlone(t, path, previousOf(path))
	testkit.Eventually(t, "the warning about the old value", func() bool {
		return w.works(old) && strings.Contains(w.admin(t).Printed(0, "token", "list", "shop/web"), "the previous secret of shop/web/plain is still in use")
	})
	if list := w.admin(t).Printed(0, "token", "list", "shop/web"); strings.Contains(list, "plain has two holders") {
		t.Error(list)
	}
	testkit.Eventually(t, "the old value expires", func() bool { return !w.works(old) })
	story.InAudit(w.Cluster, t, w.node, "renew_service_token")
}

func renewsInQuotes(t *testing.T, w world) {
	path, old := w.renewable(t, "shop/web", "quoted")
	testkit.WriteFile(t, path, "JETON_TOKEN="+old+"\n")
	for _, command := range []string{"whoami --token-file", "token renew --token-file", "login shop/web --token-file",
		"guard shop/web --listen 0 --token-file", "proxy shop/orders=0 --account shop/web --token-file"} {
		if out := w.admin(t).Printed(1, append(strings.Fields(command), path)...); !strings.Contains(out, `begins with "JETON_TOKEN="`) || strings.Contains(out, old) {
			t.Errorf("%s: %s", command, out)
		}
	}
	testkit.WriteFile(t, path, "# for the shop\n\""+old+"\"\n")
	testkit.WantIn(t, w.admin(t).Printed(0, "whoami", "--token-file", path), "shop/web")
	testkit.WantIn(t, w.admin(t).Printed(0, "token", "inspect", "--value-file", path), "quoted")
	w.awaitDue(t, old)
	testkit.WantIn(t, w.admin(t).Printed(0, "token", "renew", "--token-file", path), "renewed")
	if parts := strings.Split(valueIn(t, path), `"`); len(parts) != 3 || parts[1] == old || !w.works(parts[1]) {
		t.Error("the quotes must surround a new value that works")
	}
}

func twoHolders(t *testing.T, w world) {
	path, old := w.renewable(t, "shop/web", "copied")
	copied := filepath.Join(t.TempDir(), "token")
	testkit.WriteFile(t, copied, old)
	w.awaitDue(t, old)
	bearer, _ := token.ParseBearer(old)
	story.WantStatus(t, http.StatusBadRequest, w.renewTo(old, bearer.Secret), "a renewal to the same secret")
	testkit.WantIn(t, w.admin(t).Printed(0, "token", "renew", "--token-file", path), "renewed shop/web/copied")
	testkit.WantIn(t, w.admin(t).Printed(1, "token", "renew", "--token-file", copied), "another holder")
	if !w.works(old) || !w.works(valueIn(t, path)) || valueIn(t, copied) != old {
		t.Error("a second holder must change nothing")
	}
	testkit.WantIn(t, w.admin(t).Printed(0, "token", "inspect", "--value-file", copied), "this secret was renewed from 127.0.0.1:")
	status := w.admin(t).Status()
	testkit.WantIn(t, status, "shop/web/copied has two holders: it was renewed from 127.0.0.1:", "second renewal from 127.0.0.1:")
	if strings.Contains(status+w.admin(t).Printed(0, "token", "list", "shop/web"), "the previous secret of shop/web/copied") {
		t.Error("the second holder is to be given the new value")
	}
	story.InAudit(w.Cluster, t, w.node, "report_second_holder", `"renewed_from":"127.0.0.1:`, `"refused_from":"127.0.0.1:`)
	alerts := func() bool {
		return strings.Contains(w.Nodes[0].Do(http.MethodGet, "/metrics", "").Body, `token="shop/web/copied"`)
	}
	testkit.Eventually(t, "the metric", alerts)

	w.admin(t).Must("token", "rotate", "shop/web/copied", "--grace", "0", "--expires", "1h")
	testkit.Eventually(t, "the rotation ends the alert", func() bool { return !alerts() })
}

func afterARotation(t *testing.T, w world) {
	path, old := w.renewable(t, "shop/web", "rotated")
	w.awaitDue(t, old)
	fresh := filepath.Join(t.TempDir(), "token")
	w.admin(t).Must("token", "rotate", "shop/web/rotated", "--output-file", fresh)
	story.WantStatus(t, http.StatusForbidden, w.renewTo(old, token.NewSecret()), "the old value's renewal")
	testkit.WantIn(t, w.admin(t).Printed(1, "token", "renew", "--token-file", path), "was rotated")
	testkit.WantIn(t, w.admin(t).Printed(0, "token", "renew", "--token-file", fresh), "is not due")
	w.admin(t).Must("token", "rotate", "shop/web/rotated", "--renewable=false", "--yes", "--output-file", fresh)
	testkit.WantIn(t, w.admin(t).Printed(1, "token", "renew", "--token-file", fresh), "not a renewable")
}

// A failed attempt leaves the same files as a process that is killed at that moment.
func survivesCrashes(t *testing.T, w world) {
	relay := testkit.ReverseProxy(t, w.node.URL())
	loses := func(response bool) string {
		server := testkit.Serve(t, http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodPost {
				relay.ServeHTTP(out, r)
				return
			}
			if response {
				relay.ServeHTTP(httptest.NewRecorder(), r)
			}
			panic(http.ErrAbortHandler)
		}))
		return server.URL
	}
	losesRequest, losesResponse := loses(false), loses(true)
	crashes := map[string]func(path, next string){
		"while-saving": func(_, next string) { testkit.WriteFile(t, next, "") },
		"request-lost": func(path, _ string) {
			w.admin(t).Printed(1, "token", "renew", "--token-file", path, "--url", losesRequest)
		},
		"response-lost": func(path, next string) {
			w.admin(t).Printed(1, "token", "renew", "--token-file", path, "--url", losesResponse)
			saved, _ := token.ParseBearer(strings.Split(testkit.ReadFile(t, next), "\n")[1])
			story.WantStatus(t, http.StatusOK, w.renewTo(valueIn(t, path), saved.Secret), "the same request again")
		},
		"down-until-expiry": func(path, _ string) {
			w.admin(t).Printed(1, "token", "renew", "--token-file", path, "--url", losesResponse)
			testkit.Eventually(t, "the old value expires", func() bool { return !w.works(valueIn(t, path)) })
		},
		"before-cleaning-up": func(path, next string) {
			w.admin(t).Printed(1, "token", "renew", "--token-file", path, "--url", losesResponse)
			testkit.WriteFile(t, path, strings.Split(testkit.ReadFile(t, next), "\n")[1])
		},
		"rotated-meanwhile": func(path, _ string) {
			w.admin(t).Printed(1, "token", "renew", "--token-file", path, "--url", losesResponse)
			w.admin(t).Must("token", "rotate", "shop/other/rotated-meanwhile", "--yes", "--expires", "1h", "--output-file", path)
			delivered := valueIn(t, path)
			if w.admin(t).Must("token", "renew", "--token-file", path); valueIn(t, path) != delivered {
				t.Error("a value from before the rotation has come back")
			}
		},
	}
	var all sync.WaitGroup
	for name, crash := range crashes {
		all.Go(func() {
			path, old := w.renewable(t, "shop/other", name)
			w.awaitDue(t, old)
			crash(path, filepath.Join(filepath.Dir(path), ".token.next"))
			w.admin(t).Must("token", "renew", "--token-file", path)
			if value := valueIn(t, path); value == old || !w.works(value) {
				t.Errorf("%s: the file has no new value that works", name)
			}
			if _, err := os.Stat(previousOf(path)); err == nil && w.works(old) {
				wantAlone(t, path, previousOf(path))
			} else {
				wantAlone(t, path)
			}
		})
	}
	all.Wait()
	if list := w.admin(t).Printed(0, "token", "list", "shop/other"); strings.Contains(list, "two holders") {
		t.Error(list)
	}
}

func asksOnlyIfItCanReplace(t *testing.T, w world) {
	path, old := w.renewable(t, "shop/web", "stuck")
	next := filepath.Join(filepath.Dir(path), ".token.next")
	must(t, os.Mkdir(next, 0o700)) // stops root too
	w.awaitDue(t, old)
	testkit.WantIn(t, w.admin(t).Printed(1, "token", "renew", "--token-file", path), "cannot be replaced")
	must(t, os.Remove(next))
	testkit.WantIn(t, w.admin(t).Printed(0, "token", "renew", "--token-file", path), "renewed")
}

func guardRenews(t *testing.T, w world) {
	path, first := w.renewable(t, "shop/orders", "guard")
	testkit.WriteFile(t, path, "'"+first+"'\n")
	caller := story.BearerOf(t, story.Must(t, w.node, http.MethodPost, "/_security/service/shop/web/credential/token/caller", ""))
	upstream := testkit.Serve(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	address := testkit.FreeAddress(t)
	guard := commandtest.Start(t, nil, "guard", "shop/orders", "--url", w.node.URL(), "--token-file", path, "--listen", address, "--upstream", upstream.URL)
	defer guard.Stop()
	guard.WaitLogged("ready")
	site := guardtest.Site{T: t, URL: "http://" + address}
	testkit.Eventually(t, "the guard's first value expires", func() bool {
		if status := site.Call(http.MethodGet, "/", nodetest.Bearer(caller)); status != http.StatusOK {
			t.Fatalf("a call failed with status %d", status)
		}
		return !w.works(first)
	})
	if log := &guard.Stderr; log.Count("renewed the token") == 0 || log.Count("no session") > 0 || !w.works(strings.Trim(valueIn(t, path), "'")) {
		t.Errorf("the guard's log: %s", log)
	}
}

func expires(t *testing.T, w world) {
	path, old := w.renewable(t, "shop/web", "late")
	testkit.Eventually(t, "the value expires", func() bool { return !w.works(old) })
	testkit.WantIn(t, w.admin(t).Printed(1, "token", "renew", "--token-file", path), "jeton token rotate")
	testkit.WantIn(t, w.admin(t).Printed(0, "token", "inspect", "--value-file", path), "because it has expired")
	w.admin(t).Must("token", "rotate", "shop/web/late", "--output-file", path)
	if testkit.WantIn(t, w.admin(t).Printed(0, "token", "renew", "--token-file", path), "is not due"); w.works(old) {
		t.Error("the expired value works again")
	}
}

func refusesBadInput(t *testing.T, w world) {
	testkit.WantIn(t, w.admin(t).Printed(1, "token", "create", "shop/web/eternal", "--renewable"), "must expire")
	path, value := w.renewable(t, "shop/web", "bad")
	story.WantStatus(t, http.StatusBadRequest, w.node.Do(http.MethodPost, renewalPath, `{"hash":"{MD5}1B2M2Y8AsgTpgAmY7PhCfg=="}`, nodetest.Bearer(value)), "a weak hash")
	access, _ := story.Form(t, w.node, "/oauth2/token", nodetest.Bearer(value), "grant_type", "client_credentials").JSON(t)["access_token"].(string)
	story.WantStatus(t, http.StatusForbidden, w.renewTo(access, token.NewSecret()), "an access token's renewal")
	testkit.WriteFile(t, path, "something else")
	testkit.WantIn(t, w.admin(t).Printed(1, "token", "renew", "--token-file", path), "does not contain a service token")
}

func TestARestoredTokenRenewsWithinTheLongestLifetime(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		w := newWorld(t, 1)
		path := filepath.Join(t.TempDir(), "token")
		w.admin(t).Must("token", "create", "shop/web/t", "--expires", "30d", "--renewable", "--output-file", path)
		other := newWorld(t, 1)
		story.Must(t, other.node, http.MethodPost, story.RestorePath, story.SavedBackup(t, w.node), story.Confirmed)
		dueInDays := func(w world) float64 {
			millis, _ := story.Must(t, w.node, http.MethodGet, renewalPath, "", nodetest.Bearer(valueIn(t, path))).JSON(t)["due_in_millis"].(float64)
			return (time.Duration(millis) * time.Millisecond).Round(time.Hour).Hours() / 24
		}
		if days := dueInDays(other); days != 15 {
			t.Errorf("the restored token is due in %v days", days)
		}
		if status := w.admin(t).Status(); strings.Contains(status, "shop/web/t") {
			t.Errorf("a token that renews itself needs no attention: %s", status)
		}
		// The next value lasts ten days, and must not be due before this one has expired.
		w.admin(t).Must("settings", "set", "service_token.max_lifetime=10d")
		if days := dueInDays(w); days != 25 {
			t.Errorf("with a lower limit, the token is due in %v days", days)
		}
	})
}
