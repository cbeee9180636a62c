package releases

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

var golden = flag.String("golden", "", "write the golden data directories and backups of this commit")

// credential is how the release responded to a credential. node/releases_story_test.go
// expects the same responses.
type credential struct {
	Authorization string          `json:"authorization"`
	Status        int             `json:"status"`
	Username      string          `json:"username,omitempty"`
	Roles         []string        `json:"roles,omitempty"`
	Cluster       map[string]bool `json:"cluster,omitempty"` // the privileges that it has
}

// goldenStory makes a release write every type of command.
type goldenStory struct {
	*node
	program, out string
	first        bool
	credentials  map[string]string // Authorization headers, by what they are
	used         used
	level7       level7
	level12      level12
	level15      level15
	level17      level17
	lostNode     string // its id
}

// shortAccessTokens gives the leader something to purge.
const shortAccessTokens = "xpack.security.authc.token.timeout=1s"

func TestWriteGolden(t *testing.T) {
	if *golden == "" {
		t.Skip("`make golden COMMIT=...` runs it")
	}
	out, err := filepath.Abs(filepath.Join(repository, "node", "testdata", "releases", *golden))
	must(t, err)
	if _, err := os.Stat(out); err == nil {
		t.Fatalf("%s exists, and golden files never change", out)
	}
	const secret = "cluster.join_secret=a-join-secret-that-is-only-for-tests"
	g := &goldenStory{
		node:    newNode(t, "node0", secret, shortAccessTokens),
		program: release(t, *golden, "failpoints"), out: t.TempDir(), first: *golden == firstRelease,
		credentials: map[string]string{},
	}
	g.bootstrap(g.program)
	hasLevel12 := !slices.Contains([]string{firstRelease, secondRelease, thirdRelease, fourthRelease, fifthRelease}, *golden)
	hasLevel15 := hasLevel12 && *golden != sixthRelease
	hasLevel17 := hasLevel15 && *golden != seventhRelease
	if hasLevel15 {
		g.restoreOtherCluster()
	}
	g.changeMembers(secret, hasLevel15)
	if hasLevel12 {
		g.restoreFutureUse() // early, because the leader takes up to a minute to rewind it
	}
	g.changeUsers()
	g.changeTokens()
	g.changeOAuthTokens()
	hasLevel3 := !g.first && *golden != secondRelease
	if hasLevel3 {
		g.changeIssuers()
		g.changeImportedKeys()
		g.record("used.json", g.used)
	}
	hasLevel4 := hasLevel3 && *golden != thirdRelease
	if hasLevel4 {
		g.importCopies()
		g.recordServices(newServices(g.node))
		g.useOldValue()
	}
	hasLevel7 := hasLevel4 && *golden != fourthRelease
	if hasLevel7 {
		provider := g.changeLevel7()
		if hasLevel12 {
			g.changeLevel12(provider)
		}
		if hasLevel15 {
			g.changeLevel15()
		}
		if hasLevel17 {
			g.changeLevel17()
		}
		g.recordLastingResponses()
	}
	g.do(http.MethodPut, "/_cluster/settings", `{"persistent":{"auth.lease":"3s"}}`)
	g.do(http.MethodPut, "/_cluster/settings", `{"persistent":{"autopilot.max_trailing_logs":500}}`)
	g.backUpAndRestore()
	g.recordCredentials()
	for _, upkeep := range []string{"settle_settings", "note_token_uses", "purge_expired"} {
		g.untilLogged(upkeep)
	}
	g.stop()
	g.pack("stopped")

	g.start(g.program)
	g.createToken("elastic/kibana", "just-before-the-kill", "")
	g.process.Kill()
	g.pack("killed")

	// The snapshot has the state and the outcomes that the release made of the killed node's log.
	g.env = []string{"JETON_SNAPSHOT_ENTRIES=16"}
	g.start(g.program)
	var snapshot []byte
	g.until("has compacted its log", func() bool {
		names, err := filepath.Glob(g.path("data", "raft", "snapshots", "*[0-9]", "state.bin"))
		must(t, err)
		for _, name := range names {
			if state, err := os.ReadFile(name); err == nil && bytes.Contains(state, []byte("just-before-the-kill")) {
				snapshot = state
				return true
			}
		}
		return false
	})
	g.stop()
	g.pack("compacted")
	if hasLevel7 {
		g.recordLevel7(snapshot)
	}
	if hasLevel12 {
		g.recordLevel12(snapshot)
	}

	g.command(g.program, append([]string{"node", "recover", "--confirm"}, g.local()...)...)
	g.pack("recovered")
	if hasLevel15 {
		g.packDamagedCluster()
		g.recordLevel15(snapshot)
	}
	if hasLevel17 {
		g.packPassingFault()
		g.recordLevel17(snapshot)
	}
	must(t, os.CopyFS(out, os.DirFS(g.out)))
}

func (g *goldenStory) untilLogged(command string) {
	g.until("has logged "+command, func() bool {
		log, err := os.ReadFile(g.path("data", "raft", "raft.db"))
		journal, _ := os.ReadFile(g.path("data", "raft", "raft.journal")) // it exists only from level 18
		return err == nil && bytes.Contains(append(log, journal...), []byte(command))
	})
}

// changeMembers lets nodes join in both ways and replaces the CA. One node remains.
func (g *goldenStory) changeMembers(secret string, withRepair bool) {
	token := g.command(g.program, "node", "join-token")
	g.command(g.program, "ca", "rotate", "--prepare")
	if !g.first { // only the first release keeps join tokens through a rotation
		token = g.command(g.program, "node", "join-token")
	}
	invited, seeded := newNode(g.t, "node1"), newNode(g.t, "node2", secret, "discovery.seed_hosts="+g.transport)
	invited.start(g.program, "--join", token)
	seeded.start(g.program)
	g.waitGreen(g.program)
	if withRepair { // these releases have the flag, and the fleet's list is incomplete just after a join
		g.command(g.program, "ca", "rotate", "--yes")
	} else {
		g.command(g.program, "ca", "rotate")
	}
	invited.stop()
	invited.http = testkit.FreeAddress(g.t)
	invited.start(g.program)
	g.until("knows the new address", func() bool { return strings.Contains(g.command(g.program, "node", "list", "-o", "json"), invited.http) })
	g.waitGreen(g.program)
	if withRepair { // the leader has no snapshot, so the repaired node gets the whole log again
		g.damageAndRepair(g.program)
		g.takeLeadership(g.program)
		invited.process.ForgetLog() // the leader has logged the damage too
		seeded.process.ForgetLog()
	}
	g.command(g.program, "node", "demote", "node2")
	g.command(g.program, "node", "remove", "node2")
	g.command(g.program, "node", "remove", "node1")
	invited.stop()
	seeded.stop()
}

func (g *goldenStory) changeUsers() {
	for _, name := range []string{"read", "gone"} {
		g.do(http.MethodPut, "/_security/privilege", fmt.Sprintf(`{"shop":{%q:{"actions":["data:read/*"],"metadata":{"n":1}}}}`, name))
	}
	g.do(http.MethodDelete, "/_security/privilege/shop/gone", "")
	g.do(http.MethodPut, "/_security/role/reader", `{"cluster":["monitor"],"description":"Zoë's <role>","metadata":{"n":1},"run_as":["bob"],
		"indices":[{"names":["logs-*","/a[0-9]+/"],"privileges":["read"],"field_security":{"grant":["*"],"except":["x"]},"query":{"match_all":{}}}],
		"applications":[{"application":"shop","privileges":["read"],"resources":["*"]}],"global":{"application":{"manage":{"applications":["shop"]}}}}`)
	g.do(http.MethodPut, "/_security/role/issuer", `{"cluster":["manage_token"]}`)
	g.do(http.MethodPut, "/_security/role/gone", `{"cluster":["all"]}`)
	g.do(http.MethodDelete, "/_security/role/gone", "")
	for _, name := range []string{"ada", "disabled", "deleted"} {
		g.do(http.MethodPut, "/_security/user/"+name, `{"password":"golden-first","roles":["reader","gone"],"full_name":"Zoë <&>","metadata":{"n":1}}`)
		g.credentials["the first password of "+name] = basic(name, "golden-first")
	}
	g.do(http.MethodPut, "/_security/user/ada/_password", `{"password":"golden-ada"}`)
	g.credentials["a changed password"] = basic("ada", "golden-ada")
	g.do(http.MethodPut, "/_security/user/disabled/_disable", "")
	g.do(http.MethodDelete, "/_security/user/deleted", "")
}

func (g *goldenStory) changeTokens() {
	const accounts = "/_security/service/"
	create := func(account, name, body string) {
		g.credentials["token "+name] = g.createToken(account, name, body)
	}
	rotate := func(account, name, body string) {
		g.credentials["token "+name+", new value"] = "Bearer " + g.do(http.MethodPost, tokenPath(account, name)+"/_rotate", body).Token.Value
	}
	create("elastic/fleet-server", "built-in", "")
	for _, name := range []string{"ci", "ci", "disabled", "deleted"} { // the second put changes nothing
		g.do(http.MethodPut, accounts+"apps/"+name, `{"roles":["reader","issuer"]}`)
	}
	create("apps/ci", "plain", "")
	create("apps/ci", "with-metadata", `{"metadata":{"for":"<ci>"}}`)
	create("apps/ci", "expired", `{"expiration":"1ms"}`)
	create("apps/ci", "rotated", "")
	rotate("apps/ci", "rotated", `{"grace_period":"0"}`)
	create("apps/ci", "revoked", "")
	g.do(http.MethodDelete, tokenPath("apps/ci", "revoked"), "")
	// A token has its account's current roles, not those at its creation.
	g.do(http.MethodPut, accounts+"apps/ci", `{"roles":["reader"]}`)
	g.do(http.MethodPut, accounts+"apps/promoted", `{"roles":[]}`)
	create("apps/promoted", "from-before-the-roles", "")
	rotate("apps/promoted", "from-before-the-roles", `{"grace_period":"0"}`)
	g.do(http.MethodPut, accounts+"apps/promoted", `{"roles":["reader","issuer"]}`)
	create("apps/disabled", "of-a-disabled-account", "")
	g.do(http.MethodPut, accounts+"apps/disabled", `{"roles":["reader"],"enabled":false}`)
	create("apps/deleted", "of-a-deleted-account", "")
	g.do(http.MethodDelete, accounts+"apps/deleted?force=true", "")
	if g.first { // later releases refuse such names
		for name, account := range map[string]string{"hyphen": "-apps/ci", "long": "apps/" + strings.Repeat("x", 256)} {
			g.do(http.MethodPut, accounts+account, `{"roles":["reader"]}`)
			create(account, name, "")
		}
	}
	line := g.command(g.program, "service-tokens", "create", "elastic/kibana", "filed", "--config", "config")
	g.credentials["file token"] = "Bearer " + line[strings.LastIndex(line, " ")+1:]
	g.command(g.program, "users", "useradd", "lee", "-p", "golden-lee", "-r", "filed", "--config", "config")
	g.write("config/roles.yml", "filed:\n  cluster: [manage_token]\n")
	g.credentials["file user"] = basic("lee", "golden-lee")
	g.until("has read its files", func() bool {
		token, _ := g.try(g.credentials["file token"], http.MethodGet, whoAmI, "")
		user, _ := g.try(g.credentials["file user"], http.MethodPost, grants, `{"grant_type":"client_credentials"}`)
		return token == http.StatusOK && user == http.StatusOK
	})
}

func (g *goldenStory) changeOAuthTokens() {
	pair := g.do(http.MethodPost, grants, passwordGrant("ada", "golden-ada"))
	pair = g.do(http.MethodPost, grants, refreshGrant(pair))
	g.do(http.MethodDelete, grants, fmt.Sprintf(`{"token":%q}`, pair.AccessToken))
	g.do(http.MethodDelete, grants, `{"username":"ada"}`)
	g.credentials["invalidated access token"] = "Bearer " + pair.AccessToken
}

func (g *goldenStory) backUpAndRestore() {
	g.write("passphrase", "golden-passphrase\n")
	plain := filepath.Join(g.out, "plain.backup")
	g.command(g.program, "backup", "save", plain)
	g.command(g.program, "backup", "save", filepath.Join(g.out, "sealed.backup"), "--passphrase-file", "passphrase")
	g.credentials["token that a restore dropped"] = g.createToken("apps/ci", "dropped", "")
	g.command(g.program, "backup", "restore", plain, "--dry-run")
	g.command(g.program, "backup", "restore", plain)
}

func (g *goldenStory) recordCredentials() {
	recorded := map[string]credential{}
	for what, authorization := range g.credentials {
		c := credential{Authorization: authorization}
		var who string
		if c.Status, who = g.try(authorization, http.MethodGet, whoAmI, ""); c.Status == http.StatusOK {
			_, has := g.try(authorization, http.MethodPost, "/_security/user/_has_privileges", `{"cluster":["monitor","manage_token","manage_security"]}`)
			must(g.t, json.Unmarshal([]byte(who), &c))
			must(g.t, json.Unmarshal([]byte(has), &c))
		}
		recorded[what] = c
	}
	g.record("credentials.json", recorded)
}

func (g *goldenStory) record(file string, content any) {
	data, err := json.MarshalIndent(content, "", "  ")
	must(g.t, err)
	must(g.t, os.WriteFile(filepath.Join(g.out, file), append(data, '\n'), 0o600))
}

func (g *goldenStory) pack(name string) { g.packNode(g.node, name) }

func (g *goldenStory) packNode(n *node, name string) {
	must(g.t, os.MkdirAll(n.path("config"), 0o700))
	programtest.RunIn(g.t, n.dir, "tar", "--owner=0", "--group=0", "-czf", filepath.Join(g.out, name+".tar.gz"), "config", "data")
}
