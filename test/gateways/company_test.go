//go:build unix

package gateways

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

func TestACompanyMovesInAndHandlesALeak(t *testing.T) {
	slow(t)
	need(t, nginx.binary)
	c := newCompany(t)
	admin := c.admin

	// The administrator exports what a pilot has left, and from now on changes only the file.
	admin.jeton(t, "role", "create", "shop-read")
	admin.jeton(t, "account", "create", "shop/pilot", "--role", "shop-read")
	pilot := admin.jeton(t, "export")
	contains(t, pilot, "shop-read", "shop/pilot")
	exported := write(t, c.dir, "git/exported.yml", pilot)
	admin.jeton(t, "apply", "-f", exported, "--check")

	// A second file delegates a namespace to each team.
	write(t, c.dir, "git/teams.yml", `
roles:
  billing-read: {}
  shop-admin:
    global: {service_account: {manage: {names: ["shop/*"], roles: ["shop-*"]}}}
  billing-admin:
    global: {service_account: {manage: {names: ["billing/*"], roles: ["billing-*"]}}}
accounts:
  teams/shop: {roles: [shop-admin]}
  teams/billing: {roles: [billing-admin]}
`)
	contains(t, admin.jeton(t, "apply", "-f", filepath.Dir(exported)), "5 to create, 0 to update")
	shop, billing := c.newTeam(t, "shop"), c.newTeam(t, "billing")
	teams := []*team{shop, billing}

	// Each team applies its file with its own credential, and a second run has nothing to do.
	for _, team := range teams {
		contains(t, team.jeton(t, "apply", "-f", team.accounts), "20 to create")
		team.jeton(t, "apply", "-f", team.accounts, "--check")
	}

	// Neither can change the other's accounts, take its roles or see it.
	shop.refused(t, "billing/s0", "apply", "-f", write(t, c.dir, "theirs.yml", "accounts:\n  billing/s0: {enabled: false}\n"))
	shop.refused(t, "billing-read", "apply", "-f", write(t, c.dir, "more.yml", "accounts:\n  shop/s0: {roles: [billing-read]}\n"))
	billing.refused(t, "shop/s0", "token", "create", "shop/s0/ours")
	shop.refused(t, "rows 2 to 101", "token", "import", billing.keys)
	if seen := shop.jeton(t, "export"); strings.Contains(seen, "billing") {
		t.Errorf("shop sees\n%s", seen)
	}

	// The teams import 200 keys, and their callers pass nginx with what they have always sent.
	for _, team := range teams {
		team.callers[0].call(team.gateway).has(t, "before the import", http.StatusUnauthorized)
		contains(t, team.jeton(t, "token", "import", team.keys), "100 imported")
		for _, caller := range team.callers {
			caller.call(team.gateway).shows(t, "after the import", caller.identity)
		}
	}
	shop.callers[0].call(billing.gateway).has(t, "at the other team's service", http.StatusForbidden)

	// Under traffic, every key is rotated. All callers but one get their new token, and lose the old key.
	late := shop.callers[42]
	requests := whileAllCall(t, teams, func() {
		for _, team := range teams {
			eachAtOnce(t, team.callers, team.rotate)
			eachAtOnce(t, team.callers, func(caller *caller) error {
				if caller == late {
					return nil
				}
				return team.retireKey(caller)
			})
		}

		// The filter shows who is left, and that its old key is still in use.
		late.call(shop.gateway).shows(t, "in the grace period", late.identity)
		for lister, want := range map[*processes][]string{admin: {late.String()}, shop.processes: {late.String()}, billing.processes: nil} {
			if got := usersOfOldKeys(t, lister); !slices.Equal(got, want) {
				t.Errorf("old keys are used by %v, want %v", got, want)
			}
		}
		eachAtOnce(t, []*caller{late}, shop.retireKey)
	})
	t.Logf("%d requests passed during the rotation", requests)

	// No old key works any longer, not even after somebody has run the import again.
	for _, team := range teams {
		contains(t, team.jeton(t, "token", "import", team.keys), "0 imported, 0 unchanged, 100 skipped")
		for _, caller := range team.callers {
			team.gateway.ask("GET", "/", "", "X-API-Key", caller.key).has(t, "an old key", http.StatusUnauthorized)
			caller.call(team.gateway).shows(t, "a new token", caller.identity)
		}
	}

	// A token turns up in a log, and has been used at every node. Its value is all that is known.
	victim := billing.callers[7]
	leaked := write(t, c.dir, "leaked.txt", "BILLING_KEY="+victim.sends+"\n")
	c.everyNodeAnswers(t, victim.sends, http.StatusOK)
	whose := admin.jeton(t, "token", "inspect", "--value-file", leaked)
	contains(t, whose, victim.account, victim.name, "valid")
	if strings.Contains(whose, "never") {
		t.Errorf("the last use is missing:\n%s", whose)
	}

	// The audit log shows what it did, on all nodes.
	if nodes := nodesThatSaw(t, admin, victim, "/export"); !slices.Equal(nodes, []string{"node0", "node1", "node2"}) {
		t.Errorf("the audit log has its requests from %v", nodes)
	}

	// Its team revokes it, as the other could not. At once no node accepts it, and other callers go on.
	shop.refused(t, "no token that you may see", "token", "revoke", "--value-file", leaked)
	contains(t, billing.jeton(t, "token", "revoke", "--value-file", leaked), "revoked on all nodes")
	c.everyNodeAnswers(t, victim.sends, http.StatusUnauthorized)
	victim.call(billing.gateway).has(t, "the leaked token", http.StatusUnauthorized)
	neighbour := billing.callers[27] // of the same account
	neighbour.call(billing.gateway).shows(t, "another token", neighbour.identity)

	// The token's whole life is on record, and no log has any key or token.
	history := admin.jeton(t, "audit", "--account", victim.account, "--token-name", victim.name, "--only", "changes")
	contains(t, history, "import_service_tokens", "rotate_service_token", "revoke_previous_secret", "delete_service_token", "teams/billing")
	c.logsHaveNoSecrets(t, teams)
}

// company has three nodes with an audit log, and a service that says who has called it.
type company struct {
	admin            *processes
	dir, ca, service string
	nodes            []*gateway // for requests that go to a node directly
}

func newCompany(t *testing.T) *company {
	c := &company{admin: startProcesses(t, "xpack.security.audit.enabled=true"), dir: t.TempDir(), service: newService(t, http.HandlerFunc(echo))}
	c.admin.leader(t)
	c.ca = c.admin.jeton(t, "ca", "cert")
	roots, client := x509.NewCertPool(), newClient(t)
	roots.AppendCertsFromPEM([]byte(c.ca))
	client.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, MaxIdleConnsPerHost: 10}
	for _, url := range c.admin.urls {
		c.nodes = append(c.nodes, &gateway{url: url, client: client})
	}
	return c
}

// everyNodeAnswers asks each node directly, as a gateway does.
func (c *company) everyNodeAnswers(t *testing.T, token string, status int) {
	t.Helper()
	for _, node := range c.nodes {
		node.ask("GET", "/_jeton/auth?account=*", "", bearer(token, "X-Forwarded-Uri", "/export")...).has(t, node.url, status)
	}
}

func (c *company) logsHaveNoSecrets(t *testing.T, teams []*team) {
	t.Helper()
	logs := map[string]string{}
	for _, n := range c.admin.nodes {
		files, _ := filepath.Glob(filepath.Join(n.Dir, "data", "logs", "*audit.json"))
		if len(files) == 0 {
			t.Fatalf("%s has no audit log", n.Name)
		}
		for _, file := range files {
			logs[file] = testkit.ReadFile(t, file)
		}
		logs["the log of "+n.Name] = strings.Join(n.LogLines(0), "\n")
	}
	for _, team := range teams {
		logs["the gateway's log"] = testkit.ReadFile(t, team.gateway.log)
		for file, text := range logs {
			for _, caller := range team.callers {
				if strings.Contains(text, caller.key) || strings.Contains(text, caller.sends) {
					t.Fatalf("%s has a secret of %s", file, caller)
				}
			}
		}
	}
}

// team runs commands with the token of teams/NAME. It has 20 accounts, 100 callers and an nginx.
type team struct {
	*processes
	token, dir     string
	node           *gateway
	accounts, keys string // files for apply and for import
	callers        []*caller
	gateway        *gateway
}

// logIn returns a team that has only its token.
func (c *company) logIn(t *testing.T, name string) *team {
	as := *c.admin
	as.env = slices.DeleteFunc(slices.Clone(as.env), func(v string) bool { return strings.HasPrefix(v, "JETON_PASSWORD=") })
	token := strings.TrimSpace(c.admin.jeton(t, "token", "create", "teams/"+name+"/pipeline"))
	as.env = append(as.env, "JETON_TOKEN="+token)
	return &team{processes: &as, token: token, node: c.nodes[0], dir: t.TempDir()}
}

func (c *company) newTeam(t *testing.T, name string) *team {
	team := c.logIn(t, name)

	// The keys come from a spreadsheet, which has some values, and only the hashes of others.
	accounts, keys := "accounts:\n", "\ufeffaccount;name;value;sha256\r\n"
	for i := range 100 {
		caller := &caller{account: fmt.Sprint(name, "/s", i%20), name: fmt.Sprint("caller", i), key: "old_" + rand.Text()}
		caller.sends = caller.key
		caller.identity = fmt.Sprintf("remote-groups: %s-read\nremote-user: %s\nx-jeton-token: %s\n", name, caller.account, caller.name)
		team.callers = append(team.callers, caller)
		if i < 20 {
			accounts += fmt.Sprintf("  %s: {roles: [%s-read]}\n", caller.account, name)
		}
		if i%2 == 0 {
			keys += fmt.Sprintf("%s;%s;%s;\r\n", caller.account, caller.name, caller.key)
		} else {
			keys += fmt.Sprintf("%s;%s;;%x\r\n", caller.account, caller.name, sha256.Sum256([]byte(caller.key)))
		}
	}
	team.accounts, team.keys = write(t, team.dir, "accounts.yml", accounts), write(t, team.dir, "keys.csv", keys)

	address := testkit.FreeAddress(t)
	config := c.admin.jeton(t, "gateway", "nginx", "--require", "role="+name+"-read", "--token-header", "X-API-Key", "--upstream", c.service, "--listen", address)
	team.gateway = nginx.run(t, address, config, "", []byte(c.ca))
	return team
}

// refused expects the command to fail with a message that contains why.
func (team *team) refused(t *testing.T, why string, args ...string) {
	t.Helper()
	if out, err := team.try(args...); err == nil || !strings.Contains(stderrOf(err), why) {
		t.Fatalf("jeton %v: %v: %s%s, want a refusal with %q", args, err, out, stderrOf(err), why)
	}
}

func (team *team) tokenFile(c *caller) string { return filepath.Join(team.dir, c.name+".token") }

func (team *team) rotate(c *caller) error {
	_, err := team.try("token", "rotate", c.account+"/"+c.name, "--grace", "30d", "--output-file", team.tokenFile(c))
	return err
}

// retireKey gives the caller its new token, and then revokes its old key. It uses the API, because
// another 200 processes would double the time of the test.
func (team *team) retireKey(c *caller) error {
	token, err := os.ReadFile(team.tokenFile(c))
	if err != nil {
		return err
	}
	c.mu.Lock()
	c.sends = strings.TrimSpace(string(token))
	c.mu.Unlock()
	r := team.node.ask("POST", "/_jeton/token/_revoke", `{"value":"`+c.key+`"}`, bearer(team.token, "Content-Type", "application/json")...)
	if !strings.Contains(r.body, `"revoked":true`) {
		return fmt.Errorf("revoking the old key: %d %s", r.status, r.body)
	}
	return nil
}

// caller is a program with a key of the old system.
type caller struct {
	account, name, key string
	identity           string // what the service answers it

	mu    sync.Mutex // held during a request: a program finishes that before it restarts with a new token
	sends string
}

func (c *caller) String() string { return c.account + "/" + c.name }

func (c *caller) call(g *gateway) response {
	c.mu.Lock()
	defer c.mu.Unlock()
	return g.ask("GET", "/orders", "", "X-API-Key", c.sends)
}

// whileAllCall lets the callers take turns while event runs, and returns the number of requests. Each
// must reach the service under its caller's name.
func whileAllCall(t *testing.T, teams []*team, event func()) int64 {
	var requests atomic.Int64
	var done atomic.Bool
	var clients sync.WaitGroup
	for _, team := range teams {
		for group := range slices.Chunk(team.callers, 25) {
			clients.Go(func() {
				for i, pace := 0, time.Tick(50*time.Millisecond); !t.Failed() && (i < len(group) || !done.Load()); i++ {
					caller := group[i%len(group)]
					caller.call(team.gateway).shows(t, "a request of "+caller.String(), caller.identity)
					requests.Add(1)
					<-pace
				}
			})
		}
	}
	func() {
		defer clients.Wait()
		defer done.Store(true)
		event()
	}()
	return requests.Load()
}

// eachAtOnce runs a command for each caller, ten at a time.
func eachAtOnce(t *testing.T, callers []*caller, run func(*caller) error) {
	t.Helper()
	var workers sync.WaitGroup
	for group := range slices.Chunk(callers, max(1, len(callers)/10)) {
		workers.Go(func() {
			for _, caller := range group {
				if err := run(caller); err != nil {
					t.Errorf("%s: %v: %s", caller, err, stderrOf(err))
					return
				}
			}
		})
	}
	if workers.Wait(); t.Failed() {
		t.FailNow()
	}
}

// usersOfOldKeys returns the tokens whose imported key still works, and expects each key to be in use.
func usersOfOldKeys(t *testing.T, lister *processes) (names []string) {
	t.Helper()
	var list struct {
		Tokens []struct {
			Account  string `json:"service_account"`
			Name     string `json:"name"`
			LastUsed int64  `json:"imported_key_last_used"`
		}
	}
	lister.decode(t, &list, "token", "list", "--imported")
	for _, token := range list.Tokens {
		if names = append(names, token.Account+"/"+token.Name); token.LastUsed == 0 {
			t.Errorf("the old key of %s/%s is shown as unused", token.Account, token.Name)
		}
	}
	return names
}

// nodesThatSaw returns the nodes whose audit log has a request of the caller for the path.
func nodesThatSaw(t *testing.T, admin *processes, c *caller, path string) []string {
	t.Helper()
	var found struct {
		Events []struct{ Node, Sentence string }
	}
	admin.decode(t, &found, "audit", "--account", c.account, "--token-name", c.name, "--since", "1h")
	nodes := map[string]bool{}
	for _, e := range found.Events {
		if strings.Contains(e.Sentence, path) {
			nodes[e.Node] = true
		}
	}
	return slices.Sorted(maps.Keys(nodes))
}

func (c *processes) decode(t *testing.T, into any, args ...string) {
	t.Helper()
	if err := json.Unmarshal([]byte(c.jeton(t, append(args, "-o", "json")...)), into); err != nil {
		t.Fatalf("jeton %v: %v", args, err)
	}
}

func contains(t *testing.T, output string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(output, part) {
			t.Fatalf("%q is missing from\n%s", part, output)
		}
	}
}
