package releases

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"
)

const charts = "/_jeton/service/clinic/charts"

// clinic is what a cluster has of feature levels 16 and 17: the service clinic/charts, with rules that expire,
// a further TLS host and a replaced root.
type clinic struct {
	// CallerToken may always use /open. It may use /temporary until Expires, and its rule for /ended has expired.
	CallerToken string    `json:"caller_token"`
	Expires     time.Time `json:"expires"`

	// Root has replaced PreviousRoot, and GuardToken is a token of the service's account.
	Root         string `json:"root"`
	PreviousRoot string `json:"previous_root"`
	GuardToken   string `json:"guard_token"`
}

func newClinic(n *node, program string) clinic {
	c := clinic{Expires: time.Now().Add(4 * time.Hour).UTC().Truncate(time.Second)}
	n.command(program, "account", "create", "clinic/charts")
	n.command(program, "account", "create", "clinic/desk")
	c.GuardToken = n.command(program, "token", "create", "clinic/charts/guard")
	c.CallerToken = n.command(program, "token", "create", "clinic/desk/caller")
	n.do(http.MethodPut, charts, fmt.Sprintf(`{"url":"https://charts.example","tls":"auto","tls_hosts":["archive.example"],"allow":{
		"open":{"accounts":["clinic/desk"],"paths":["/open"]},
		"temporary":{"accounts":["clinic/desk"],"paths":["/temporary"],"expires":%q},
		"ended":{"accounts":["clinic/desk"],"paths":["/ended"],"expires":"2026-01-01T00:00:00Z"}}}`, c.Expires.Format(time.RFC3339)))
	c.PreviousRoot = n.command(program, "service", "cert", "clinic/charts")
	n.command(program, "service", "rotate-roots", "clinic/charts")
	if c.Root = n.command(program, "service", "cert", "clinic/charts"); c.Root == c.PreviousRoot {
		n.t.Fatal("clinic/charts has kept its root")
	}
	n.command(program, "settings", "set", "autopilot.replace_slow_leader=false")
	return c
}

// wantHonoured checks the rules, the root and the setting at every node.
func (c clinic) wantHonoured(program string, nodes ...*node) {
	for _, n := range nodes {
		for path, want := range map[string]int{"open": http.StatusOK, "temporary": http.StatusOK, "ended": http.StatusForbidden} {
			if status, text := n.try("Bearer "+c.CallerToken, http.MethodGet, "/_jeton/check/clinic/charts/"+path, ""); status != want {
				n.t.Errorf("GET /%s at %s: %d %s, want %d", path, n.name, status, text, want)
			}
		}
		if root := n.command(program, "service", "cert", "clinic/charts"); root != c.Root {
			n.t.Errorf("%s has the root\n%s\nwant\n%s", n.name, root, c.Root)
		}
		if settings := string(n.get("/_cluster/settings")); !strings.Contains(settings, `replace_slow_leader":"false"`) {
			n.t.Errorf("%s has the settings %s", n.name, settings)
		}
	}
}

// moveLogAway renames a running node's directory raft to raft.away, and waits until the node has saved its state.
func (n *node) moveLogAway() {
	n.t.Helper()
	must(n.t, os.Rename(n.path("data", "raft"), n.path("data", "raft.away")))
	n.process.WaitLogged("this node has saved its state")
}

func (n *node) moveLogBack() {
	n.t.Helper()
	must(n.t, os.Rename(n.path("data", "raft.away"), n.path("data", "raft")))
}

// waitResumed waits until the node serves again, and has deleted the state that it saved during the fault.
func (n *node) waitResumed() {
	n.t.Helper()
	n.process.WaitLogged("resumes under its id")
	n.waitReady()
	n.until("has deleted its saved state", func() bool {
		_, err := os.Stat(n.path("data", "raft.saved"))
		return err != nil
	})
	_, err := os.Stat(n.path("data", "resumed.json"))
	must(n.t, err)
	n.process.ForgetLog() // the fault was real
}
