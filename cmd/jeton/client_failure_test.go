package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
)

func TestAFailureThroughAProxyNamesTheProxy(t *testing.T) {
	t.Parallel()
	refusing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	defer refusing.Close()
	for _, scheme := range []string{"http", "https"} {
		for _, proxy := range []string{"127.0.0.1:1", refusing.Listener.Addr().String()} {
			cmd := command(t, "node", "list", "--url", scheme+"://jeton.invalid:9200") // a process reads its proxy once
			cmd.Env = append(cmd.Env, scheme+"_proxy=http://kim:hunter2@"+proxy)
			o := finish(t, cmd)
			o.expect(t, exitFailed, "", "through the proxy http://"+proxy+" ("+scheme+"_proxy)")
			if strings.Contains(o.stderr, "hunter2") || strings.Contains(o.stderr, "jeton start") {
				t.Error(o.stderr)
			}
		}
	}
}

func TestAChangeWithoutAConfirmationIsNoSuccess(t *testing.T) {
	hangsUp := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer hangsUp.Close()
	jeton(t, nil, "", "token", "revoke", "apps/ci", "build", "--url", hangsUp.URL).expect(t, exitFailed, "", "the outcome is unknown")
	for response, want := range map[string]string{"504 <html>": "the outcome is unknown", "<html>Please sign in": "is it a Jeton node?"} {
		a := newAPI(t, map[string]string{"DELETE /_security/user/kim": response})
		a.run(t, "user", "delete", "kim").expect(t, exitFailed, "", want)
	}
	overtaken := newAPI(t, map[string]string{"GET /_security/role/r": "404 {}", "PUT /_security/role/r": `{"role":{"created":false}}`})
	overtaken.run(t, "role", "create", "r").expect(t, exitFailed, "", "another request created the same name")
	unreachable := newAPI(t, map[string]string{"GET /_jeton/nodes": `{"nodes":[{"name":"node0","http_address":"127.0.0.1:1"}]}`})
	unreachable.run(t, "token", "inspect", "apps/ci", "--all-nodes").expect(t, exitFailed, "", "no node answered")
}

// The kernel accepts connections for a stopped process, and nothing reads them.
func TestAFrozenFirstNodeIsPassedOver(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		frozen := testkit.Listen(t, "127.0.0.1:0")
		a := newAPI(t, map[string]string{"DELETE " + credentialURL + "/token/t": `{"found":true}`})
		a.run(t, "token", "revoke", "elastic/fleet-server", "t", "--url", "http://"+frozen.Addr().String()+","+a.URL).expect(t, exitOK, "elastic/fleet-server/t was revoked\n", "")
	})
}

// fullDisk fails every write.
type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestOutputThatCannotBeWrittenIsAFailure(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := newOperator(t)
		toFullDisk := func(args ...string) string {
			var stderr strings.Builder
			if code := commandtest.Run(t, append([]string{"jeton"}, args...), io.MultiReader(), fullDisk{}, &stderr, o.env); code == exitOK || code == exitUsage {
				t.Errorf("%v: exit code %d: %s", args, code, &stderr)
			}
			return stderr.String()
		}
		for _, line := range []string{"--help", "completion bash", "version", "status", "health", "node list", "node ca", "ca status", "user list", "role list -o json", "token list"} {
			toFullDisk(strings.Fields(line)...)
		}
		if said := toFullDisk("account", "create", "apps/ci"); !strings.Contains(said, "apps/ci was created, but") {
			t.Error(said)
		}
		o.paste(toFullDisk("token", "create", "apps/ci"))

		config := t.TempDir()
		toFullDisk("service-tokens", "create", "elastic/kibana", "lost", "--config", config, "-E", "xpack.security.authc.service_token_hashing.algorithm=pbkdf2_1000")
		o.run("service-tokens", "list", "--config", config).expect(t, exitOK, "", "")
	})
}
