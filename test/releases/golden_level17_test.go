package releases

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"time"

	"jeton/internal/testing/programtest"
)

// level17 is what a release has stored of feature levels 16 and 17, and of a fault that passes. A rule expires
// within hours, so node/releases_level17_test.go sets its node's clock back to Written.
type level17 struct {
	Written time.Time `json:"written"`
	// Records and Unsaved are as in level7.
	Records map[string]json.RawMessage `json:"records"`
	Unsaved map[string]json.RawMessage `json:"unsaved"`

	clinic
	// Callers is the release's report of the calls to clinic/charts.
	Callers json.RawMessage `json:"callers"`

	// ID is the node's ID before and after the fault.
	ID string `json:"id"`
	// LatestToken was created, and RevokedToken revoked, just before the fault.
	LatestToken  string `json:"latest_token"`
	RevokedToken string `json:"revoked_token"`
}

// changeLevel17 adds the clinic with its calls, and the salt of a deleted service's root.
func (g *goldenStory) changeLevel17() {
	g.level17.clinic = newClinic(g.node, g.program)
	g.level17.wantHonoured(g.program, g.node)
	g.level17.Callers = g.get(charts + "/_callers")

	g.command(g.program, "service", "create", "clinic/retired", "--service-url", "https://retired.example", "--tls", "auto")
	g.command(g.program, "service", "rotate-roots", "clinic/retired")
	g.do(http.MethodDelete, "/_jeton/service/clinic/retired", "")
}

// packPassingFault moves the log away from a running copy of the recovered node. It packs that node during the
// fault, and again after the node has resumed.
func (g *goldenStory) packPassingFault() {
	n := newNode(g.t, g.name)
	programtest.RunIn(g.t, n.dir, "tar", "-xzf", filepath.Join(g.out, "recovered.tar.gz"))
	n.start(g.program)
	g.level17.ID = n.id()
	g.level17.RevokedToken = n.command(g.program, "token", "create", "clinic/desk/revoked")
	g.level17.LatestToken = n.command(g.program, "token", "create", "clinic/desk/latest")
	n.do(http.MethodDelete, tokenPath("clinic/desk", "revoked"), "")

	n.moveLogAway()
	n.process.Kill()
	g.packNode(n, "log-away")

	n.moveLogBack()
	n.launch(g.program)
	n.waitResumed()
	n.stop()
	g.packNode(n, "resumed")
}

// recordLevel17 is recordLevel7 for feature levels 16 and 17.
func (g *goldenStory) recordLevel17(snapshot []byte) {
	line := g.linesOf(snapshot)
	g.level17.Records = map[string]json.RawMessage{
		"a service with rules that expire": line("record", `"name":"clinic/charts"`, `"tls_hosts":["archive.example"]`,
			`"expires":"2026-01-01T00:00:00Z"`, g.level17.Expires.Format(time.RFC3339)),
	}
	g.level17.Unsaved = map[string]json.RawMessage{
		"the salt of a replaced root":   line("root_salt", `"clinic/charts"`),
		"the salt of a deleted service": line("root_salt", `"clinic/retired"`),
		"the slow leader setting":       line("autopilot", `"replace_slow_leader":"false"`),
	}
	g.level17.Written = time.Now().UTC()
	g.record("level17.json", g.level17)
}
