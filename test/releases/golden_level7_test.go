package releases

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"

	"jeton/internal/testing/signintest"
	"jeton/internal/testing/testkit"
)

// level7 is what a release has stored of feature levels 5 to 7. Sessions, renewed tokens and outage
// rows expire, so node/releases_level7_test.go cannot ask a node for them, and reads the state.
type level7 struct {
	// Records and Unsaved have lines of the release's snapshot, by what they are. Backups leave out
	// those of Unsaved.
	Records map[string]json.RawMessage `json:"records"`
	Unsaved map[string]json.RawMessage `json:"unsaved"`
	// Values are the credentials that expire, by what they are.
	Values map[string]string `json:"values"`
	// Responses are those to requests whose results never expire, by their paths.
	Responses map[string]json.RawMessage `json:"responses"`
}

// changeLevel7 adds the records of feature levels 5 to 7, and returns the provider at which people sign in.
func (g *goldenStory) changeLevel7() *signintest.Provider {
	provider := signintest.NewProvider(g.t)
	// Access tokens have lasted a second so far, and the confined one must outlast the story.
	g.settings = slices.DeleteFunc(g.settings, func(s string) bool { return s == shortAccessTokens })
	g.settings = append(g.settings, provider.Settings...)
	g.restart()

	g.level7.Values = map[string]string{}
	g.do(http.MethodPut, "/_cluster/settings", `{"persistent":{"namespace.budget":"32mb"}}`)
	g.do(http.MethodPut, "/_security/role/auditor", `{"cluster":["read_audit"]}`)
	g.do(http.MethodPut, "/_security/service/lab/web", `{"roles":["auditor"]}`)
	ann, bob := g.changePeople(provider)
	g.handOutCredentials(ann, bob)
	g.renewTokens(bob)
	g.changeOutages()
	g.level7.Values["a confined token"] = g.confinedToken(g.credentials["token given to a person"], "lab/catalog")
	g.sendUnknownValue()
	return provider
}

// recordLastingResponses must follow the last change of a person or a role mapping.
func (g *goldenStory) recordLastingResponses() {
	// No use is pending after a restart, so the backups and the data directories have equal records.
	g.restart()
	g.level7.Responses = map[string]json.RawMessage{}
	for _, path := range []string{"/_jeton/person", "/_security/role_mapping", "/_jeton/service/lab/catalog", "/_jeton/left_behind?name=ann"} {
		g.level7.Responses[path] = g.get(path)
	}
}

func (g *goldenStory) restart() {
	g.stop()
	g.start(g.program)
}

type change struct{ method, path string }

// changePeople returns the Authorization headers of two people who stay.
func (g *goldenStory) changePeople(provider *signintest.Provider) (ann, bob string) {
	const mappings = "/_security/role_mapping/"
	g.mapEmployees()
	g.do(http.MethodPut, mappings+"auditors", `{"enabled":true,"roles":["auditor","reader"],"metadata":{"for":"Zoë's <audit>"},"rules":{"all":[
		{"any":[{"field":{"groups":["R&D","/audit-[0-9]+/"]}},{"field":{"username":"aud*"}}]},
		{"field":{"metadata.oidc(grade)":7}},{"except":{"field":{"groups":"contractors"}}}]}}`)
	g.do(http.MethodPut, mappings+"disabled", `{"enabled":false,"roles":["issuer"],"rules":{"field":{"groups":"platform"}}}`)
	g.do(http.MethodPut, mappings+"deleted", `{"enabled":true,"roles":["viewer"],"rules":{"field":{"groups":"platform"}}}`)
	g.do(http.MethodDelete, mappings+"deleted", "")

	values, claims := g.level7.Values, employee("ann")
	claims["groups"], claims["grade"], claims["name"], claims["upn"] = []string{"platform", "R&D"}, 7, "Ann Zoë <&>", "unverified@example.com"
	values["a session of the console"] = g.consoleSession(provider, claims)
	values["a session of the command line"] = g.login(provider, claims)
	bob = "Bearer " + g.login(provider, employee("bob"))
	g.loginCode(provider, employee("carol@example.com")) // never redeemed

	leave := func(name string, steps ...change) (session string) {
		session = g.login(provider, employee(name))
		person := personPath(g.as("Bearer "+session, http.MethodGet, whoAmI, "").Username)
		for _, s := range steps {
			g.do(s.method, person+s.path, "")
		}
		g.credentials["session of the "+name+" person"] = "Bearer " + session
		return session
	}
	disable, enable, remove := change{method: http.MethodPut, path: "/_disable"}, change{method: http.MethodPut, path: "/_enable"}, change{method: http.MethodDelete}
	values["a session of a disabled person"] = leave("disabled", disable)
	leave("reenabled", disable, enable)
	leave("deleted", remove)
	leave("banned", disable, remove)
	return "Bearer " + values["a session of the command line"], bob
}

// handOutCredentials fills each field that says who was given a credential. All that ann gets lasts for ever.
func (g *goldenStory) handOutCredentials(ann, bob string) {
	g.createToken("lab/web", "given", "")
	g.credentials["token given to a person"] = "Bearer " + g.as(ann, http.MethodPost, tokenPath("lab/web", "given")+"/_rotate", `{"grace_period":"0"}`).Token.Value
	g.credentials["token created by a person"] = "Bearer " + g.as(ann, http.MethodPost, tokenPath("lab/web", "created"), "").Token.Value
	g.as(ann, http.MethodPut, "/_security/user/hired", `{"password":"golden-hired","roles":["superuser"]}`)
	g.credentials["user created by a person"] = basic("hired", "golden-hired")

	g.createToken("lab/web", "handed-on", "")
	for _, who := range []string{bob, basic("hired", "golden-hired")} {
		g.as(who, http.MethodPost, tokenPath("lab/web", "handed-on")+"/_rotate", `{"grace_period":"30d"}`)
	}
	g.runAs("hired", http.MethodPut, "/_security/service/lab/web/credential/trust/run-as", `{"issuer":"platform","claims":{"sub":"run-as"}}`)
}

// runAs sends a request of elastic that runs as the user, and must succeed.
func (g *goldenStory) runAs(user, method, path, body string) {
	g.t.Helper()
	if status, text := g.try(elastic, method, path, body, header{"es-security-runas-user", user}); status != http.StatusOK {
		g.t.Fatalf("%s %s as %s: %d %s", method, path, user, status, text)
	}
}

// renewTokens leaves one token that has never been renewed, and one whose value had two holders.
func (g *goldenStory) renewTokens(bob string) {
	g.createToken("lab/web", "renewable", `{"expiration":"3650d","renewable":true}`)
	g.createToken("lab/web", "renewed", "")
	// A value renews only in the second half of its life, so this one cannot last.
	previous := g.as(bob, http.MethodPost, tokenPath("lab/web", "renewed")+"/_rotate", `{"grace_period":"0","expiration":"20s","renewable":true}`).Token.Value
	current, request := g.nextValue(previous)
	g.until("has renewed a token", func() bool {
		status, _ := g.try("Bearer "+previous, http.MethodPost, renewal, request)
		return status == http.StatusOK
	})
	_, request = g.nextValue(previous)
	if status, text := g.try("Bearer "+previous, http.MethodPost, renewal, request); !strings.Contains(text, "another holder") {
		g.t.Fatalf("a second renewal of a value: %d %s", status, text)
	}
	g.level7.Values["a renewed token"], g.level7.Values["the previous value of a renewed token"] = current, previous
}

// sendUnknownValue leaves a count of refused calls that has a fingerprint and a claimed name.
func (g *goldenStory) sendUnknownValue() {
	unknown, _ := g.nextValue(g.level7.Values["a renewed token"])
	if status, text := g.try("", http.MethodGet, "/_jeton/check/lab/catalog/items", "", header{"X-Catalog-Key", unknown}); status != http.StatusUnauthorized {
		g.t.Fatalf("an unknown value at a service: %d %s", status, text)
	}
}

// changeOutages leaves rows of every kind. A guard and a node are killed, because the rows of those
// that shut down gracefully do not last.
func (g *goldenStory) changeOutages() {
	const catalog, retired = "/_jeton/service/lab/catalog", "/_jeton/service/lab/retired"
	const keys = `"token_header":"X-Catalog-Key","challenge":"basic","cors_preflight":true,"allow":{"web":{"accounts":["lab/web"]}}}`
	g.do(http.MethodPut, catalog, `{"outage":"24h",`+keys)
	g.do(http.MethodPut, retired, `{"outage":"6h"}`)

	g.do(http.MethodPut, "/_security/service/lab/catalog", `{"roles":[]}`)
	process := exec.CommandContext(g.t.Context(), g.program, "guard", "lab/catalog", "--listen", testkit.FreeAddress(g.t), "--upstream", "http://"+testkit.FreeAddress(g.t))
	process.Env = []string{"JETON_URL=https://" + g.http, "JETON_CACERT=" + g.path("data", "ca.crt"),
		"JETON_TOKEN=" + strings.TrimPrefix(g.createToken("lab/catalog", "guard", ""), "Bearer ")}
	must(g.t, process.Start())
	g.until("lends to the guard", func() bool { return bytes.Contains(g.get("/_jeton/guards"), []byte(`"has_lease":true`)) })
	must(g.t, process.Process.Kill())
	_ = process.Wait() // it reports the kill
	g.untilLogged(`"vanished"`)

	lost := newNode(g.t, "node3")
	lost.start(g.program, "--join", g.command(g.program, "node", "join-token"))
	g.waitGreen(g.program)
	g.command(g.program, "node", "demote", lost.name)
	g.lostNode = lost.id()
	g.untilLogged(fmt.Sprintf(`"node":{"id":%q,"horizon"`, g.lostNode))
	lost.process.Kill()
	g.command(g.program, "node", "remove", lost.name)

	// The lost node never learns of these changes, so the rows keep the earlier outage times.
	g.do(http.MethodPut, catalog, `{"outage":"12h",`+keys)
	g.do(http.MethodDelete, retired, "")
}

func (n *node) id() string {
	n.t.Helper()
	data, err := os.ReadFile(n.path("data", "node.json"))
	must(n.t, err)
	var identity struct{ ID string }
	must(n.t, json.Unmarshal(data, &identity))
	return identity.ID
}

// linesOf returns a function that finds the first line of a kind that has all the parts.
func (g *goldenStory) linesOf(snapshot []byte) func(kind string, parts ...string) json.RawMessage {
	return func(kind string, parts ...string) json.RawMessage {
		g.t.Helper()
		for text := range strings.Lines(string(snapshot)) {
			lacks := func(part string) bool { return !strings.Contains(text, part) }
			if strings.HasPrefix(text, `{"`+kind+`":`) && !slices.ContainsFunc(parts, lacks) {
				return json.RawMessage(text)
			}
		}
		g.t.Fatalf("the snapshot has no %s with %q:\n%s", kind, parts, snapshot)
		return nil
	}
}

// recordLevel7 picks the lines of the release's snapshot. It fails unless each has the fields for
// which the story has made it.
func (g *goldenStory) recordLevel7(snapshot []byte) {
	line := g.linesOf(snapshot)
	g.level7.Records = map[string]json.RawMessage{
		"a person":                            line("person", `"name":"ann"`, `"groups_known"`, `"other"`, `"withheld"`, `"generation"`, `"last_sign_in"`),
		"a person with an unverified name":    line("person", `"name_unverified":true`),
		"a disabled person":                   line("person", `"name":"disabled"`, `"disabled":true`),
		"a person who was enabled again":      line("person", `"name":"reenabled"`),
		"a person who was deleted and banned": line("person", `"name":"banned"`, `"deleted":true`),
		"a session of the console":            line("oauth_token", "oidc:ann#", `"_console"`),
		"a session of the command line":       line("oauth_token", "oidc:ann#", `"_login"`),
		"a session of a disabled person":      line("oauth_token", "oidc:disabled#", `"_login"`),
		"a login code":                        line("oauth_token", `"_login_code"`),
		"a confined token":                    line("oauth_token", `"service":"lab/catalog"`),
		"a role mapping":                      line("record", `"name":"auditors"`, `"except"`, `"metadata"`),
		"a disabled role mapping":             line("record", `"name":"disabled"`, `"enabled":false`),
		"a service with an outage time":       line("record", `"name":"lab/catalog"`, `"outage":43200000`, `"token_header"`, `"challenge"`, `"cors_preflight"`),
		"a role that reads the audit log":     line("role", `"read_audit"`),
		"a renewable token":                   line("service_token", `"name":"renewable"`, `"renewal"`),
		"a renewed token":                     line("service_token", `"name":"renewed"`, `"previous"`, `"address"`, `"second_holder"`, "oidc:bob#"),
		"a token with two recipients":         line("service_token", `"name":"handed-on"`, `"given_to":{"principal":"oidc:bob#`, `"given_to":{"principal":"hired"`, `"tracked":true`),
		"a user that a person created":        line("user", `"name":"hired"`, `"creator":{"principal":"oidc:ann#`),
		"a trust that was created by run-as":  line("trust", `"run_by"`),
		"a used JWT with its account":         line("used_jwt", `"account":"apps/deploy"`),
		"a receipt with its account":          line("used_jwt", `"account":"apps/legacy"`),
	}
	g.level7.Unsaved = map[string]json.RawMessage{
		"the calls of an unknown value":       line("calls", `"lab/catalog"`, `"reason"`, `"fingerprint"`, `"claimed"`),
		"the budget":                          line("budget", `"bytes"`, `"new_cluster"`),
		"the outage row of a service":         line("outage_service", `"lab/catalog"`, `"outage"`, `"earlier"`),
		"the outage row of a deleted service": line("outage_service", `"lab/retired"`, `"earlier"`),
		"the outage row of a lost node":       line("outage_node", g.lostNode),
		"the outage row of a lost guard":      line("outage_guard", `"vanished"`),
	}
	g.record("level7.json", g.level7)
}
