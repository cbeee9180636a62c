package releases

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"jeton/internal/testing/signintest"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/protect/fleet"
)

// level12 is what a release has stored of feature levels 8 to 12. Enrollment strings, enrolled tokens and
// sessions all expire, so node/releases_level12_test.go sets its node's clock back to Written.
type level12 struct {
	Written time.Time `json:"written"`
	// Records and Unsaved are as in level7.
	Records map[string]json.RawMessage `json:"records"`
	Unsaved map[string]json.RawMessage `json:"unsaved"`

	// UnusedString belongs to plant/press/awaited, and UsedString and EnrolledToken to plant/press/enrolled.
	UnusedString  string `json:"unused_string"`
	UsedString    string `json:"used_string"`
	EnrolledToken string `json:"enrolled_token"`
	// ConvertedToken was enrolled by a rotation. DeliveredToken is its previous secret, with a grace period of a day.
	ConvertedToken string `json:"converted_token"`
	DeliveredToken string `json:"delivered_token"`

	// Session is that of a person whom a rule of plant/panel admits, and PersonalToken is their token for that service.
	Session       string `json:"session"`
	PersonalToken string `json:"personal_token"`
	// OutsiderSession is that of a person who lacks the rule's role.
	OutsiderSession string `json:"outsider_session"`

	// Guards are as the release listed them, by their services.
	Guards map[string]fleet.Instance `json:"guards"`
}

// restoreFutureUse gives the leader a time to rewind. The test cannot set the release's clock, so it
// edits a backup to look as if a clock had been a year ahead.
func (g *goldenStory) restoreFutureUse() {
	const name = `"name":"used-in-the-future",`
	g.createToken("elastic/kibana", "used-in-the-future", "")
	g.command(g.program, "backup", "save", "present.backup")
	g.do(http.MethodDelete, tokenPath("elastic/kibana", "used-in-the-future"), "")

	saved, err := os.ReadFile(g.path("present.backup"))
	must(g.t, err)
	records, _, _ := strings.Cut(string(saved), `{"sha256":`)
	records = strings.Replace(records, name, fmt.Sprintf(`%s"last_used":%d,`, name, time.Now().AddDate(1, 0, 0).UnixMilli()), 1)
	g.write("future.backup", fmt.Sprintf("%s{\"sha256\":\"%x\"}\n", records, sha256.Sum256([]byte(records))))
	g.command(g.program, "backup", "restore", "future.backup", "--bring-back")
}

// changeLevel12 adds the records of feature levels 8 to 12.
func (g *goldenStory) changeLevel12(provider *signintest.Provider) {
	g.changeEnrollments()
	g.changeRulesForPeople(provider)
	g.changeFleet()
	g.untilLogged("rewind_times")
}

// changeEnrollments leaves a token that awaits its machine, and two enrolled tokens.
func (g *goldenStory) changeEnrollments() {
	g.do(http.MethodPut, "/_security/service/plant/press", `{"roles":["reader"]}`)
	g.level12.UnusedString = g.enrollmentString("plant/press", "awaited", "30d")
	g.level12.UsedString = g.enrollmentString("plant/press", "enrolled", "30d")
	g.level12.EnrolledToken = g.enroll(g.level12.UsedString)

	g.level12.DeliveredToken = g.do(http.MethodPost, tokenPath("plant/press", "converted"), "").Token.Value
	rotated := g.do(http.MethodPost, tokenPath("plant/press", "converted")+"/_rotate", `{"grace_period":"1d","enroll_within":"1h"}`)
	g.level12.ConvertedToken = g.enroll(rotated.Token.Value)
}

// changeRulesForPeople admits a person by a nested claim. That person has an earlier name, and a second
// user has changed the service.
func (g *goldenStory) changeRulesForPeople(provider *signintest.Provider) {
	const panel = "/_jeton/service/plant/panel"
	g.do(http.MethodPut, "/_security/role/operator", `{}`)
	g.do(http.MethodPut, "/_security/role_mapping/operators", `{"enabled":true,"roles":["operator"],"rules":{"field":{"metadata.oidc(realm_access).roles":"shift"}}}`)
	g.do(http.MethodPut, "/_security/user/foreman", `{"password":"golden-foreman","roles":["superuser"]}`)
	g.do(http.MethodPut, panel, `{"outage":"1h","allow":{"withdrawn":{"accounts":["plant/retired"]}}}`)
	g.as(basic("foreman", "golden-foreman"), http.MethodPut, panel, `{"outage":"1h","allow":{
		"machines":{"accounts":["plant/press"],"paths":["/readings"]},
		"operators":{"people":["operator"],"methods":["GET"],"paths":["/dials"]}}}`)

	for _, name := range []string{"dora.before", "dora"} {
		g.level12.Session = g.login(provider, testissuer.Claims{
			"sub": "id-of-dora", "preferred_username": name, "realm_access": testissuer.Claims{"roles": []string{"shift"}},
		})
	}
	g.level12.PersonalToken = g.confinedToken("Bearer "+g.level12.Session, "plant/panel")
	g.level12.OutsiderSession = g.login(provider, employee("erik"))
}

// changeFleet leaves a guard in each state. The guard of plant/running outlives the node.
func (g *goldenStory) changeFleet() {
	g.level12.Guards = map[string]fleet.Instance{}
	g.startMarkedGuard("plant/running", `{}`)
	for service, record := range map[string]string{"plant/lost": `{}`, "plant/forgotten": `{"outage":"24h"}`} {
		must(g.t, g.startMarkedGuard(service, record).Kill())
	}
	for _, service := range []string{"plant/lost", "plant/forgotten", "lab/catalog"} {
		g.until("has lost the last guard of "+service, func() bool { return g.guardOf(service).LastGuard })
	}
	g.command(g.program, "fleet", "forget", g.guardOf("plant/forgotten").ID)
	for _, service := range []string{"plant/running", "plant/lost", "plant/forgotten"} {
		g.level12.Guards[service] = g.guardOf(service)
	}
}

// startMarkedGuard creates a service, starts its guard, and waits for the service's marker.
func (g *goldenStory) startMarkedGuard(service, record string) *os.Process {
	g.do(http.MethodPut, "/_jeton/service/"+service, record)
	g.do(http.MethodPut, "/_security/service/"+service, `{"roles":[]}`)
	guard := exec.CommandContext(g.t.Context(), g.program, "guard", service, "--listen", testkit.FreeAddress(g.t), "--upstream", "http://"+testkit.FreeAddress(g.t))
	guard.Env = []string{"JETON_URL=https://" + g.http, "JETON_CACERT=" + g.path("data", "ca.crt"),
		"JETON_TOKEN=" + strings.TrimPrefix(g.createToken(service, "guard", ""), "Bearer ")}
	must(g.t, guard.Start())
	g.t.Cleanup(func() { _ = guard.Wait() }) // the end of the test's context has killed it
	g.until("lends to the guard of "+service, func() bool {
		var list struct {
			Guards []struct {
				Service string
				guardSession
			}
		}
		must(g.t, json.Unmarshal(g.get("/_jeton/guards"), &list))
		for _, session := range list.Guards {
			if session.Service == service && session.HasLease {
				return true
			}
		}
		return false
	})
	g.untilLogged(fmt.Sprintf(`{"service":%q,"instance":`, service))
	return guard.Process
}

// guardOf returns the guard that the node lists for a service, or a zero Instance.
func (n *node) guardOf(service string) fleet.Instance {
	n.t.Helper()
	var list fleet.List
	must(n.t, json.Unmarshal(n.get("/_jeton/fleet"), &list))
	if i := slices.IndexFunc(list.Instances, func(i fleet.Instance) bool { return i.Service == service }); i >= 0 {
		return list.Instances[i]
	}
	return fleet.Instance{}
}

// recordLevel12 is recordLevel7 for feature levels 8 to 12.
func (g *goldenStory) recordLevel12(snapshot []byte) {
	line := g.linesOf(snapshot)
	g.level12.Records = map[string]json.RawMessage{
		"a token whose last use was rewound": line("service_token", `"name":"used-in-the-future"`, `"last_used"`),
		"a token that awaits its machine":    line("service_token", `"name":"awaited"`, `"awaited":true`),
		"an enrolled token":                  line("service_token", `"name":"enrolled"`, `"enrollment"`, `"address"`),
		"a converted token":                  line("service_token", `"name":"converted"`, `"enrollment"`, `"previous"`),
		"a service with a rule for people":   line("record", `"name":"plant/panel"`, `"people":["operator"]`, `"writers"`),
		"a person with an earlier name":      line("person", `"name":"dora"`, `"dora.before"`, `"client_id"`, `"nested"`),
		"a deleted person":                   line("person", `"name":"deleted"`, `"deleted_at"`),
		"a person's token for a service":     line("oauth_token", "oidc:dora#", `"service":"plant/panel"`),
	}
	g.level12.Unsaved = map[string]json.RawMessage{
		"an unused enrollment string":         line("enrollment", `"name":"awaited"`),
		"a used enrollment string":            line("enrollment", `"name":"enrolled"`),
		"the marker of a running guard":       line("guarded", `"plant/running"`, `"host"`),
		"the marker of a lost guard":          line("guarded", `"plant/lost"`, `"lost":true`, `"last_contact"`),
		"the outage row of a forgotten guard": line("outage_guard", `"plant/forgotten"`, `"instance"`, `"host"`, `"forgotten"`),
		"the name of a lost node":             line("outage_node", g.lostNode, `"name":"node3"`),
		"a withdrawn rule":                    line("withdrawal", `"service/plant/panel"`, `"plant/retired"`),
	}
	if marker := g.level12.Unsaved["the marker of a running guard"]; bytes.Contains(marker, []byte(`"lost"`)) {
		g.t.Fatalf("the running guard did not reconnect in time: %s", marker)
	}
	g.level12.Written = time.Now().UTC()
	g.record("level12.json", g.level12)
}
