package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

func TestAWrongAddressIsNamed(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := newOperator(t)
		clusterPort, website := o.node.TransportAddress(), testkit.Serve(t, http.NotFoundHandler()).URL
		for address, want := range map[string]string{
			"http://" + clusterPort:   "cluster port",
			"https://" + clusterPort:  "cluster port",
			"https://127.0.0.1":       "the address has no port",
			website:                   "does not respond like a Jeton node",
			o.node.URL() + "/console": "remove the path /console",
		} {
			o.run("account", "list", "--url", address).expect(t, exitFailed, "", want)
		}
		o.run("token", "revoke", "shop/web", "a", "--url", "http://"+clusterPort).expect(t, exitFailed, "", "the outcome is unknown")
		o.run("token", "revoke", "shop/web", "a", "--url", "http://"+clusterPort).expect(t, exitFailed, "", "cluster port")
		o.run("account", "list", "--url", `"`+o.node.URL()+`"`).expect(t, exitUsage, "", "remove the quotes")
		o.run("reset-password", "-b", "-u", "elastic", "--config", t.TempDir(), "--timeout", "1s").expect(t, exitFailed, "", "unset JETON_URL")

		enrolled := t.TempDir()
		if err := os.WriteFile(filepath.Join(enrolled, "url"), []byte("# nodes\n'"+o.node.URL()+"'\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		o.run("token", "renew", "--identity", enrolled).expect(t, exitFailed, "", "line 2: remove the quotes")
	})
}

func TestARefusalSaysWhoLacksWhat(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := newOperator(t)
		admin.must("role", "create", "team", "--manage", "shop/*")
		admin.must("user", "create", "ann", "--role", "team", "--role", "typo")
		admin.must("account", "create", "shop/web")
		web := strings.TrimSpace(admin.must("token", "create", "shop/web/a"))
		const asAnn = " --user ann --password-file -"
		for line, want := range map[string]string{
			"user list" + asAnn:                           "jeton: ann (roles: team; undefined roles: typo) lacks the cluster privilege read_security or manage_security: ask an administrator",
			"service rotate-roots" + asAnn:                "lacks the cluster privilege manage, which managing a namespace does not give: ask an administrator",
			"account create billing/api" + asAnn:          "may not do this, because the service account [billing/api] is not delegated to it; ask an administrator",
			"user list --token " + web:                    "jeton: shop/web lacks the cluster privilege read_security",
			"guard shop/orders --listen 0 --token " + web: "jeton: shop/web may not do this, because a guard must log in as",
			"whoami --token-file " + web:                  "a secret, not the name of a file",
			"whoami --user ann":                           "the password in JETON_PASSWORD is not that of the user ann",
			"whoami --token " + os.DevNull:                "--token has the name of a file",
		} {
			admin.run(strings.Fields(line)...).expect(t, exitFailed, "", want)
		}
	})
}

func TestAnEnrollmentStringInPlaceOfATokenPointsToEnroll(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := newOperator(t)
		o.must("account", "create", "shop/web")
		enrollment, file := o.must("token", "create", "shop/web/a", "--enroll"), filepath.Join(t.TempDir(), "web.token")
		if err := os.WriteFile(file, []byte(enrollment), 0o600); err != nil {
			t.Fatal(err)
		}
		const want, guard, proxy = "give it to 'jeton enroll DIRECTORY'", "guard shop/web --listen 0", "proxy shop/orders=8001"
		for command, code := range map[string]int{"whoami": exitFailed, guard: exitFailed, proxy: exitUsage, "login": exitUsage, "token renew": exitFailed} {
			o.run(append(strings.Fields(command), "--token-file", file)...).expect(t, code, "", want)
		}
		o.run("login", "shop/web", "--jwt-file", file).expect(t, exitFailed, "", want)
		o.env = append(o.env[:2:2], "JETON_TOKEN="+enrollment)
		for command, code := range map[string]int{"whoami": exitFailed, guard: exitFailed, proxy: exitUsage} {
			o.run(strings.Fields(command)...).expect(t, code, "", want)
		}
	})
}

func TestAListWaitsOnlyWhileTheNodeSends(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		sendingEvery := func(pause time.Duration) string {
			return testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				for _, part := range []string{`{"a":{}`, `,"b":{}`, `,"c":{}`} {
					fmt.Fprint(w, part)
					w.(http.Flusher).Flush()
					select {
					case <-time.After(pause):
					case <-r.Context().Done():
						return
					}
				}
				fmt.Fprint(w, "}")
			})).URL
		}
		a := newAPI(t, nil)
		if slow := a.run(t, "role", "list", "--url", sendingEvery(50*time.Second)); slow.code != exitOK {
			t.Error(slow.stderr)
		}
		frozen := "http://" + testkit.Listen(t, "127.0.0.1:0").Addr().String()
		for address, want := range map[string]string{frozen: "did not answer in time", sendingEvery(time.Hour): "was cut off: the node sent nothing"} {
			began := time.Now()
			a.run(t, "role", "list", "--url", address).expect(t, exitFailed, "", want)
			if waited := time.Since(began); waited > time.Minute+time.Second {
				t.Errorf("%s: waited %v", want, waited)
			}
		}
		a.run(t, "token", "revoke", "shop/web", "a", "--url", frozen).expect(t, exitFailed, "", "the outcome is unknown")
	})
}

func TestARestoreAndAVerificationOutlastAMinuteOfSilence(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		slow := testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			time.Sleep(90 * time.Second)
			fmt.Fprint(w, `{"verified":true}`)
		})).URL
		for _, line := range []string{"node verify", "backup restore " + goldenReleases + "66b49c23/plain.backup"} {
			if got := newAPI(t, nil).run(t, strings.Fields(line+" --url "+slow)...); got.code != exitOK {
				t.Errorf("%s: %+v", line, got)
			}
		}
	})
}

func TestEmptyInputSaysWhatToDo(t *testing.T) {
	t.Parallel()
	jeton(t, nil, "", "whoami", "--url", newAPI(t, nil).URL, "--token-file", "-").expect(t, exitFailed, "", "stdin is empty: pipe")
}

func TestAnErrorOfTheSystemSaysWhatToDo(t *testing.T) {
	t.Parallel()
	a, dir := newAPI(t, nil), t.TempDir()
	a.run(t, "whoami", "--token-file", filepath.Join(dir, "absent")).expect(t, exitFailed, "", "; check the path")
	a.run(t, "whoami", "--cacert", dir).expect(t, exitFailed, "", "; name a file")
	a.run(t, "guard", "shop/web", "--token", "t", "--listen", a.Listener.Addr().String()).expect(t, exitFailed, "", "choose a different port")
}
