package operations_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const fleetServer = "elastic/fleet-server"

// command runs jeton against the node, and returns both outputs with single spaces. It must succeed.
func (w *world) command(n *nodetest.Node, stdin string, args ...string) string {
	w.t.Helper()
	admin := commandtest.Admin(w.t, n.URL()).With("JETON_PATH_CONF=" + story.ConfigOf(n, ""))
	if args[0] == "status" {
		return strings.Join(strings.Fields(admin.Status(args[1:]...)), " ")
	}
	return strings.Join(strings.Fields(admin.Input(stdin).Printed(0, args...)), " ")
}

// prints waits until the command's output has all the texts.
func (w *world) prints(n *nodetest.Node, line string, texts ...string) {
	w.t.Helper()
	w.says(line, func() string { return w.command(n, "", strings.Fields(line)...) }, texts...)
}

func (w *world) writeFile(n *nodetest.Node, file, content string) {
	w.t.Helper()
	testkit.WriteFile(w.t, story.ConfigOf(n, file), content)
}

func TestFileTokensOfTheSameNameAreNotShownAsEqual(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := start(t, 3, nil)
		nodes, value := w.Running(), ""
		for _, n := range nodes {
			_, value, _ = strings.Cut(w.command(n, "", "service-tokens", "create", fleetServer, "same"), " = ")
		}
		const inspect = "token inspect " + fleetServer + " --all-nodes"
		w.prints(nodes[0], inspect, "same file differs #1 differs #2 differs #3", "copy")
		w.prints(nodes[0], inspect+" -o json", `"differing": 1`)
		w.prints(nodes[1], "status", "is green", "needs attention:", "service_tokens: the entries for [elastic/fleet-server/same] differ: one version is on node0, another on node1, another on node2")
		w.says("the value", func() string { return w.command(nodes[0], value, "token", "inspect", "--value-file", "-") },
			"Nodes: node2", "a different secret on node0, node1")

		line, err := os.ReadFile(nodes[2].ServiceTokens())
		if err != nil {
			t.Fatal(err)
		}
		w.writeFile(nodes[0], "service_tokens", "# copied\n"+string(line))
		w.prints(nodes[0], inspect, "same file differs #1 differs #2 differs #1")
		w.writeFile(nodes[1], "service_tokens", "")
		w.prints(nodes[0], inspect, "same file yes - yes")
		w.prints(nodes[0], "status", "note: service_tokens: [elastic/fleet-server/same] is only on node0, node2")
		w.prints(nodes[0], "status -o json", `"attention": []`, `"file_comparison": { "complete": true, "differing": 0, "partial": 1`)

		nodes[1].Stop()
		w.prints(nodes[0], "status -o json", `"complete": false, "not_compared": [ "node1" ], "differing": 0, "partial": 0`, "incomplete: node1 is unreachable")
	})
}

func TestAllFilesAreComparedAndNamesNeedAPrivilege(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := start(t, 2, nil)
		nodes := w.Running()
		for i, n := range nodes {
			w.writeFile(n, "users", "kim:"+story.QuickHash(t, "the-same-password").Text()+"\n")
			w.writeFile(n, "users_roles", []string{"viewer:kim\n", "superuser:kim\n"}[i])
			w.writeFile(n, "roles.yml", []string{"ops: {cluster: [monitor]}\n", "ops: {cluster: [all]}\n"}[i])
		}
		w.prints(nodes[0], "status", "users: the entries for [kim] differ", "users_roles: the entries for [kim] differ", "roles.yml: the entries for [ops] differ")

		watcher := story.Holder(t, nodes[0], "watcher", `{"cluster":["monitor"]}`)
		body := story.Must(t, nodes[0], http.MethodGet, "/_jeton/files", "", watcher).Body
		if !strings.Contains(body, `"differing":3`) || strings.Contains(body, "kim") || strings.Contains(body, "ops") {
			t.Errorf("monitor alone must get counts and no names: %s", body)
		}

		if err := os.Remove(story.ConfigOf(nodes[1], "roles.yml")); err != nil {
			t.Fatal(err)
		}
		if err := os.Mkdir(filepath.Join(story.ConfigOf(nodes[1], ""), "roles.yml"), 0o700); err != nil {
			t.Fatal(err)
		}
		w.prints(nodes[0], "status -o json", `"complete": false, "differing": 2`, "node1 cannot read roles.yml")
	})
}
