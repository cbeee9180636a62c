package releases

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"time"

	"jeton/fsm"
)

// level15 is what a release has stored of feature levels 13 to 15. The nodes' certificates expire, so
// node/releases_level15_test.go sets its nodes' clocks back to Written.
type level15 struct {
	Written time.Time `json:"written"`
	// Records and Unsaved are as in level7.
	Records map[string]json.RawMessage `json:"records"`
	Unsaved map[string]json.RawMessage `json:"unsaved"`
	// Unrecovered has the snapshot's lines that a recovery drops or replaces.
	Unrecovered map[string]json.RawMessage `json:"unrecovered"`

	// Root is the root certificate of bank/vault, and GuardToken is a token of that service's account.
	Root       string `json:"root"`
	GuardToken string `json:"guard_token"`

	// IDs are the node IDs in the cluster of three, by the names of the archives.
	IDs map[string]string `json:"ids"`
	// MissedToken was created, and RevokedToken revoked, while the damaged node waited for its repair.
	MissedToken  string `json:"missed_token"`
	RevokedToken string `json:"revoked_token"`
}

// restoreOtherCluster restores a different cluster's backup that has no services. From feature level 14,
// such a restore writes an outage row.
func (g *goldenStory) restoreOtherCluster() {
	other := newNode(g.t, "other")
	other.bootstrap(g.program)
	other.command(g.program, "backup", "save", "other.backup")
	other.stop()
	g.command(g.program, "backup", "restore", other.path("other.backup"))
}

// changeLevel15 adds a service with automatic TLS, whose root has been rotated, and the repair setting.
func (g *goldenStory) changeLevel15() {
	g.command(g.program, "account", "create", "bank/vault")
	g.command(g.program, "service", "create", "bank/vault", "--service-url", "https://vault.example", "--tls", "auto")
	g.level15.GuardToken = g.command(g.program, "token", "create", "bank/vault/guard")
	g.command(g.program, "service", "cert", "bank/vault") // creates the first root secret
	g.command(g.program, "service", "rotate-roots", "--yes")
	g.level15.Root = g.command(g.program, "service", "cert", "bank/vault")
	g.command(g.program, "settings", "set", "autopilot.repair=true")
	g.command(g.program, "node", "verify")
}

// packDamagedCluster adds two members to the recovered node. It packs the cluster when the first has been
// repaired, and the second waits for its repair.
func (g *goldenStory) packDamagedCluster() {
	g.env = nil
	g.start(g.program)
	repaired, waiting := newNode(g.t, "node1"), newNode(g.t, "node2")
	for _, n := range []*node{repaired, waiting} {
		n.start(g.program, "--join", g.command(g.program, "node", "join-token"))
	}
	g.waitVoters(3)
	g.level15.RevokedToken = g.command(g.program, "token", "create", "bank/vault/revoked")
	repaired.damageAndRepair(g.program)

	g.command(g.program, "settings", "set", "autopilot.repair=false")
	waiting.stop()
	// One flipped bit leaves the rest of the log, in which the token is still valid.
	log, err := os.ReadFile(waiting.path("data", "raft", "raft.db"))
	must(g.t, err)
	waiting.write("data/raft/raft.db", string(bytes.ReplaceAll(log, []byte("repair_member"), []byte("Repair_member"))))
	waiting.launch(g.program)
	waiting.process.WaitLogged("autopilot.repair is false")
	g.level15.MissedToken = g.command(g.program, "token", "create", "bank/vault/missed")
	g.do(http.MethodDelete, tokenPath("bank/vault", "revoked"), "")

	g.level15.IDs = map[string]string{}
	members := map[string]*node{"member-healthy": g.node, "member-repaired": repaired, "member-waiting": waiting}
	for _, n := range members {
		n.process.Kill()
	}
	for name, n := range members {
		n.process.ForgetLog() // the damage is real
		g.level15.IDs[name] = n.id()
		g.packNode(n, name)
	}
}

// recordLevel15 is recordLevel7 for feature levels 13 to 15.
func (g *goldenStory) recordLevel15(snapshot []byte) {
	line := g.linesOf(snapshot)
	g.level15.Records = map[string]json.RawMessage{
		"a service with automatic TLS": line("record", `"name":"bank/vault"`, `"tls":"auto"`),
	}
	g.level15.Unsaved = map[string]json.RawMessage{
		"the root secret":    line("root_secret"),
		"the repair setting": line("autopilot", `"repair":"true"`),
	}
	g.level15.Unrecovered = map[string]json.RawMessage{
		"a repair":                             line("repair", `"replaces"`, `"at"`, "raft.db"),
		"the outage row of a previous cluster": line("outage_node", fsm.LostCluster),
	}
	g.level15.Written = time.Now().UTC()
	g.record("level15.json", g.level15)
}
