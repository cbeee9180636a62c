package cli_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

func TestAWrongAddressIsNamed(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		clusterPort, website := o.Node.TransportAddress(), testkit.Serve(t, http.NotFoundHandler()).URL
		for address, want := range map[string]string{
			"http://" + clusterPort:   "cluster port",
			"https://" + clusterPort:  "cluster port",
			"https://127.0.0.1":       "the address has no port",
			website:                   "does not respond like a Jeton node",
			o.Node.URL() + "/console": "remove the path /console",
		} {
			o.Jeton("account", "list", "--url", address).Expect(t, exit.Failed, "", want)
		}
		o.Jeton("token", "revoke", "shop/web", "a", "--url", "http://"+clusterPort).Expect(t, exit.Failed, "", "the outcome is unknown")
		o.Jeton("token", "revoke", "shop/web", "a", "--url", "http://"+clusterPort).Expect(t, exit.Failed, "", "cluster port")
		o.Jeton("account", "list", "--url", `"`+o.Node.URL()+`"`).Expect(t, exit.Usage, "", "remove the quotes")
		o.Jeton("reset-password", "-b", "-u", "elastic", "--config", t.TempDir(), "--timeout", "1s").Expect(t, exit.Failed, "", "unset JETON_URL")

		enrolled := t.TempDir()
		if err := os.WriteFile(filepath.Join(enrolled, "url"), []byte("# nodes\n'"+o.Node.URL()+"'\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		o.Jeton("token", "renew", "--identity", enrolled).Expect(t, exit.Failed, "", "line 2: remove the quotes")
	})
}

func TestAWrongCredentialNamesTheMistake(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		admin.Must("user", "create", "ann", "--role", "viewer")
		admin.Must("account", "create", "shop/web")
		web := admin.Value("token", "create", "shop/web/a")
		for line, want := range map[string]string{
			"whoami --token-file " + web:   "a secret, not the name of a file",
			"whoami --user ann":            "the password in JETON_PASSWORD is not that of the user ann",
			"whoami --token " + os.DevNull: "--token has the name of a file",
		} {
			admin.Jeton(strings.Fields(line)...).Expect(t, exit.Failed, "", want)
		}
	})
}

func TestAnEnrollmentStringInPlaceOfATokenPointsToEnroll(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		o.Must("account", "create", "shop/web")
		enrollment, file := o.Must("token", "create", "shop/web/a", "--enroll"), filepath.Join(t.TempDir(), "web.token")
		if err := os.WriteFile(file, []byte(enrollment), 0o600); err != nil {
			t.Fatal(err)
		}
		const want, guard, proxy = "give it to 'jeton enroll DIRECTORY'", "guard shop/web --listen 0", "proxy shop/orders=8001"
		for command, code := range map[string]int{"whoami": exit.Failed, guard: exit.Failed, proxy: exit.Usage, "login": exit.Usage, "token renew": exit.Failed} {
			o.Jeton(append(strings.Fields(command), "--token-file", file)...).Expect(t, code, "", want)
		}
		o.Jeton("login", "shop/web", "--jwt-file", file).Expect(t, exit.Failed, "", want)
		o.Env = append(o.Env[:2:2], "JETON_TOKEN="+enrollment)
		for command, code := range map[string]int{"whoami": exit.Failed, guard: exit.Failed, proxy: exit.Usage} {
			o.Jeton(strings.Fields(command)...).Expect(t, code, "", want)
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
		a := commandtest.NewStub(t, nil)
		if slow := a.Run(t, "role", "list", "--url", sendingEvery(50*time.Second)); slow.Code != exit.OK {
			t.Error(slow.Stderr)
		}
		frozen := "http://" + testkit.Listen(t, "127.0.0.1:0").Addr().String()
		for address, want := range map[string]string{frozen: "did not answer in time", sendingEvery(time.Hour): "was cut off: the node sent nothing"} {
			began := time.Now()
			a.Run(t, "role", "list", "--url", address).Expect(t, exit.Failed, "", want)
			if waited := time.Since(began); waited > time.Minute+time.Second {
				t.Errorf("%s: waited %v", want, waited)
			}
		}
		a.Run(t, "token", "revoke", "shop/web", "a", "--url", frozen).Expect(t, exit.Failed, "", "the outcome is unknown")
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
		for _, line := range []string{"node verify", "backup restore ../../../node/testdata/releases/66b49c23/plain.backup"} {
			if got := commandtest.NewStub(t, nil).Run(t, strings.Fields(line+" --url "+slow)...); got.Code != exit.OK {
				t.Errorf("%s: %+v", line, got)
			}
		}
	})
}

func TestEmptyInputSaysWhatToDo(t *testing.T) {
	t.Parallel()
	commandtest.Jeton(t, nil, "", "whoami", "--url", commandtest.NewStub(t, nil).URL, "--token-file", "-").Expect(t, exit.Failed, "", "stdin is empty: pipe")
}

func TestAnErrorOfTheSystemSaysWhatToDo(t *testing.T) {
	t.Parallel()
	a, dir := commandtest.NewStub(t, nil), t.TempDir()
	a.Run(t, "whoami", "--token-file", filepath.Join(dir, "absent")).Expect(t, exit.Failed, "", "; check the path")
	a.Run(t, "whoami", "--cacert", dir).Expect(t, exit.Failed, "", "; name a file")
	a.Run(t, "guard", "shop/web", "--token", "t", "--listen", a.Listener.Addr().String()).Expect(t, exit.Failed, "", "choose a different port")
}
