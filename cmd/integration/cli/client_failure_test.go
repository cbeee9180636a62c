package cli_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

func TestAFailureThroughAProxyNamesTheProxy(t *testing.T) {
	t.Parallel()
	refusing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	defer refusing.Close()
	for _, scheme := range []string{"http", "https"} {
		for _, proxy := range []string{"127.0.0.1:1", refusing.Listener.Addr().String()} {
			cmd := programtest.Command(t, "node", "list", "--url", scheme+"://jeton.invalid:9200") // a process reads its proxy once
			cmd.Env = append(cmd.Env, scheme+"_proxy=http://kim:hunter2@"+proxy, "JETON_ALLOW_PLAIN_HTTP=true")
			o := programtest.Finish(t, cmd)
			o.Expect(t, exit.Failed, "", "through the proxy http://"+proxy+" ("+scheme+"_proxy)")
			if strings.Contains(o.Stderr, "hunter2") || strings.Contains(o.Stderr, "jeton start") {
				t.Error(o.Stderr)
			}
		}
	}
}

func TestAChangeWithoutAConfirmationIsNoSuccess(t *testing.T) {
	hangsUp := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer hangsUp.Close()
	commandtest.Jeton(t, nil, "", "token", "revoke", "apps/ci", "build", "--url", hangsUp.URL).Expect(t, exit.Failed, "", "the outcome is unknown")
	for response, want := range map[string]string{"504 <html>": "the outcome is unknown", "<html>Please sign in": "is it a Jeton node?"} {
		a := commandtest.NewStub(t, map[string]string{"DELETE /_security/user/kim": response})
		a.Run(t, "user", "delete", "kim").Expect(t, exit.Failed, "", want)
	}
	overtaken := commandtest.NewStub(t, map[string]string{"GET /_security/role/r": "404 {}", "GET /_jeton/config": "403 {}", "PUT /_security/role/r": `{"role":{"created":false}}`})
	overtaken.Run(t, "role", "create", "r").Expect(t, exit.Failed, "", "another request created the same name")
	unreachable := commandtest.NewStub(t, map[string]string{"GET /_jeton/nodes": `{"nodes":[{"name":"node0","http_address":"127.0.0.1:1"}]}`})
	unreachable.Run(t, "token", "inspect", "apps/ci", "--all-nodes").Expect(t, exit.Failed, "", "no node answered")
}

// The kernel accepts connections for a stopped process, and nothing reads them.
func TestAFrozenFirstNodeIsPassedOver(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		frozen := testkit.Listen(t, "127.0.0.1:0")
		a := commandtest.NewStub(t, map[string]string{"DELETE /_security/service/shop/web/credential/token/t": `{"found":true}`})
		a.Run(t, "token", "revoke", "shop/web", "t", "--url", "http://"+frozen.Addr().String()+","+a.URL).Expect(t, exit.OK, "shop/web/t was revoked\n", "")
	})
}

// fullDisk fails every write.
type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestOutputThatCannotBeWrittenIsAFailure(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		toFullDisk := func(args ...string) string {
			var stderr strings.Builder
			if code := commandtest.Run(t, append([]string{"jeton"}, args...), io.MultiReader(), fullDisk{}, &stderr, o.Env); code == exit.OK || code == exit.Usage {
				t.Errorf("%v: exit code %d: %s", args, code, &stderr)
			}
			return stderr.String()
		}
		for _, line := range []string{"--help", "completion bash", "version", "status", "health", "node list", "ca cert", "ca status", "user list", "role list -o json", "token list"} {
			toFullDisk(strings.Fields(line)...)
		}
		if said := toFullDisk("account", "create", "apps/ci"); !strings.Contains(said, "apps/ci was created, but") {
			t.Error(said)
		}
		o.FollowAdvice(toFullDisk("token", "create", "apps/ci"))

		config := t.TempDir()
		toFullDisk("service-tokens", "create", "elastic/kibana", "lost", "--config", config, "-E", "xpack.security.authc.service_token_hashing.algorithm=pbkdf2_1000")
		o.Jeton("service-tokens", "list", "--config", config).Expect(t, exit.OK, "", "")
	})
}
