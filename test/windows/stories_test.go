//go:build linux

package windows

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

// The stories share one cluster, because installing Wine takes longer than any story.
func TestWindows(t *testing.T) {
	testkit.OnlyIn(t, testkit.Windows)
	c := startCluster(t, installWine(t))
	t.Cleanup(func() { succeed(t, c.dev.pressCtrlC()) })
	for name, story := range map[string]func(*testing.T, terminal){
		"DevPrintsLinesForPowerShell":             devPrintsLinesForPowerShell,
		"AServiceTokenReplicates":                 aServiceTokenReplicates,
		"AFileTokenStaysOnItsNode":                aFileTokenStaysOnItsNode,
		"AnOAuthTokenIsRefreshedAndInvalidated":   anOAuthTokenIsRefreshedAndInvalidated,
		"AGuardAdmitsACallerUntilItsRevocation":   aGuardAdmitsACallerUntilItsRevocation,
		"ARenewalReplacesTheSecret":               aRenewalReplacesTheSecret,
		"ARenewalWaitsForAReader":                 aRenewalWaitsForAReader,
		"ARenewalLosesNothingToAReaderThatStays":  aRenewalLosesNothingToAReaderThatStays,
		"ARotationLosesNothingToAReaderThatStays": aRotationLosesNothingToAReaderThatStays,
		"NewSecretsArePrivate":                    newSecretsArePrivate,
		"AnACLAdmitsOnlyTheRightAccounts":         anACLAdmitsOnlyTheRightAccounts,
		"AReplacementKeepsTheACL":                 aReplacementKeepsTheACL,
		"ACommandWaitsForItsTokenFile":            aCommandWaitsForItsTokenFile,
		"CommandsIgnoreTheCaseOfVariables":        commandsIgnoreTheCaseOfVariables,
		"NodesIgnoreTheCaseOfVariables":           nodesIgnoreTheCaseOfVariables,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			story(t, c.terminal(t))
		})
	}
}

func devPrintsLinesForPowerShell(t *testing.T, at terminal) {
	contains(t, at.dev.output(), "PowerShell", "$env:JETON_URL='"+at.url(0)+"'; $env:JETON_USER='elastic'; ",
		"$env:DEV_DIR='"+clusterDir+"'", `curl.exe -u "elastic:$env:JETON_PASSWORD"`)
}

func aServiceTokenReplicates(t *testing.T, at terminal) {
	token := at.asElastic().must("token", "create", "elastic/fleet-server/token1")
	contains(t, at.must("whoami", "--token", token, "--url", at.url(1)), "elastic/fleet-server", "token1")

	at.asElastic().must("token", "revoke", "elastic/fleet-server/token1", "--url", at.url(2))
	at.expectStatus(http.StatusUnauthorized, 1, token)
}

func aFileTokenStaysOnItsNode(t *testing.T, at terminal) {
	const credentials = "/_security/service/elastic/kibana/credential"
	line := at.must("service-tokens", "create", "elastic/kibana", "my-token", "--config", clusterDir+`\node0\config`)
	_, token, _ := strings.Cut(line, " = ")

	testkit.Eventually(t, "node0 to list the file token", func() bool {
		return strings.Contains(at.api(http.MethodGet, at.url(0)+credentials, ""), `"file_tokens":{"my-token":{}}`)
	})
	contains(t, at.api(http.MethodGet, at.url(1)+credentials, ""), `"file_tokens":{}`)
	at.expectStatus(http.StatusOK, 0, token)
	at.expectStatus(http.StatusUnauthorized, 1, token)
}

func anOAuthTokenIsRefreshedAndInvalidated(t *testing.T, at terminal) {
	const endpoint = "/_security/oauth2/token"
	var tokens struct {
		Access  string `json:"access_token"`
		Refresh string `json:"refresh_token"`
	}
	grant := func(node int, body string) {
		must(t, json.Unmarshal([]byte(at.api(http.MethodPost, at.url(node)+endpoint, body)), &tokens))
	}
	at.api(http.MethodPost, at.url(0)+"/_security/user/pat", `{"password":"a-test-password","roles":[]}`)
	grant(0, `{"grant_type":"password","username":"pat","password":"a-test-password"}`)
	grant(1, `{"grant_type":"refresh_token","refresh_token":"`+tokens.Refresh+`"}`)
	at.expectStatus(http.StatusOK, 2, tokens.Access)

	at.api(http.MethodDelete, at.url(0)+endpoint, `{"token":"`+tokens.Access+`"}`)
	at.expectStatus(http.StatusUnauthorized, 2, tokens.Access)
}

func aGuardAdmitsACallerUntilItsRevocation(t *testing.T, at terminal) {
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, "Hello, ", r.Header.Get("Remote-User"))
	}))
	defer service.Close()
	admin := at.asElastic()
	admin.must("account", "create", "shop/web")
	admin.must("account", "create", "shop/orders")
	admin.must("service", "create", "shop/orders", "--rule", "web: accounts=shop/web")
	admin.must("token", "create", "shop/orders/guard", "--output-file", "guard.token")
	token := admin.must("token", "create", "shop/web/laptop")

	address := testkit.FreeAddress(t)
	guard := at.start("guard", "shop/orders", "--token-file", "guard.token", "--listen", address, "--upstream", service.URL)
	testkit.Eventually(t, "the guard to admit shop/web", func() error {
		if status, body := get(t, "http://"+address, token); body != "Hello, shop/web" {
			return fmt.Errorf("%d %s\n%s", status, body, guard.output())
		}
		return nil
	})

	admin.must("token", "revoke", "shop/web/laptop")
	if status, body := get(t, "http://"+address, token); status != http.StatusUnauthorized {
		t.Errorf("after the revocation, the guard responds with %d %s", status, body)
	}
	succeed(t, guard.pressCtrlC())
}

// createDueToken writes a renewable token of a new account to app.token, and returns its secret once it is due.
func (at terminal) createDueToken(account string) string {
	const lifetime = 40 * time.Second // the second half must suffice for the story on a busy machine
	at.asElastic().must("account", "create", account)
	at.asElastic().must("token", "create", account+"/host1", "--renewable", "--expires", lifetime.String(), "--output-file", "app.token")
	time.Sleep(lifetime / 2)
	return at.read("app.token")
}

// expectRenewed checks that app.token has a new secret, which works.
func (at terminal) expectRenewed(previous string) {
	at.t.Helper()
	if at.read("app.token") == previous {
		at.t.Fatal("app.token still has the previous secret")
	}
	at.expectStatus(http.StatusOK, 1, at.read("app.token"))
}

func aRenewalReplacesTheSecret(_ *testing.T, at terminal) {
	secret := at.createDueToken("apps/alone")
	at.must("token", "renew", "--token-file", "app.token")
	at.expectRenewed(secret)
}

func aRenewalWaitsForAReader(t *testing.T, at terminal) {
	secret := at.createDueToken("apps/brief")
	closeFile := at.keepOpen("app.token", reading)

	renewal := at.start("token", "renew", "--token-file", "app.token")
	testkit.Eventually(t, "the renewal to write the replacement", func() bool {
		replacements, _ := filepath.Glob(at.path(".app.token.*.tmp"))
		return len(replacements) > 0 || renewal.hasEnded()
	})
	time.Sleep(300 * time.Millisecond) // the first attempts to replace the file fail
	closeFile()

	succeed(t, renewal.wait())
	at.expectRenewed(secret)
}

func aRenewalLosesNothingToAReaderThatStays(t *testing.T, at terminal) {
	secret := at.createDueToken("apps/stubborn")
	closeFile := at.keepOpen("app.token", reading)

	contains(t, fail(t, at.jeton("token", "renew", "--token-file", "app.token")), "app.token cannot be replaced", "close it there")
	at.expectStatus(http.StatusOK, 1, at.read("app.token"))

	closeFile()
	at.must("token", "renew", "--token-file", "app.token")
	at.expectRenewed(secret)
}

func aRotationLosesNothingToAReaderThatStays(t *testing.T, at terminal) {
	admin := at.asElastic()
	admin.must("account", "create", "apps/rotated")
	admin.must("token", "create", "apps/rotated/host1", "--output-file", "app.token")
	defer at.keepOpen("app.token", reading)()

	message := fail(t, admin.jeton("token", "rotate", "apps/rotated/host1", "--grace", "0", "--output-file", "app.token"))
	contains(t, message, "close it there", "the secret is in ")
	_, savedIn, _ := strings.Cut(strings.TrimSpace(message), "the secret is in ")
	contains(t, at.must("whoami", "--token-file", savedIn), "apps/rotated")
}

// Windows also refuses to open a file while another process replaces it. An exclusive holder prolongs that moment.
func aCommandWaitsForItsTokenFile(t *testing.T, at terminal) {
	at.asElastic().must("account", "create", "apps/reader")
	at.asElastic().must("token", "create", "apps/reader/host1", "--output-file", "app.token")
	closeFile := at.keepOpen("app.token", exclusive)

	whoami := at.start("whoami", "--token-file", "app.token")
	time.Sleep(time.Second)
	closeFile()
	contains(t, succeed(t, whoami.wait()), "apps/reader")
}

func commandsIgnoreTheCaseOfVariables(t *testing.T, at terminal) {
	at.asElastic().must("account", "create", "apps/lower")
	token := at.asElastic().must("token", "create", "apps/lower/host1")
	contains(t, at.with("jeton_token="+token).must("whoami"), "apps/lower")
	contains(t, at.with("Jeton_User=elastic", "Jeton_Password="+at.password).must("whoami"), "elastic")

	// A variable that a script has failed to fill must not let the command act as somebody else.
	contains(t, fail(t, at.with("jeton_token=").jeton("whoami")), "JETON_TOKEN", "empty")
}

func nodesIgnoreTheCaseOfVariables(t *testing.T, at terminal) {
	testkit.WriteFile(t, at.path("jeton.yml"), "node.name: ${Site}-node\n")
	port := testkit.FreePorts(t, 2)
	node := at.with("site=paris", "jeton_cluster_name=lower", fmt.Sprint("jeton_http_port=", port), "elastic_password="+at.password).
		start("start", "--config", ".", "-E", "path.data=data", "-E", fmt.Sprint("transport.port=", port+1))
	node.waitForOutput("ready")

	contains(t, at.api(http.MethodGet, fmt.Sprint("http://127.0.0.1:", port), ""), `"paris-node"`, `"lower"`)
	succeed(t, node.pressCtrlC())
}
