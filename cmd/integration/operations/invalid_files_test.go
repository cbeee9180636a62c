package operations_test

import (
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

func TestAWrappedTokenFileIsNamedOnEveryNode(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := start(t, 3, nil)
		nodes := w.Running()
		w.command(nodes[0], "", "service-tokens", "create", fleetServer, "wrapped")
		line := testkit.ReadFile(t, nodes[0].ServiceTokens())
		var want []string
		for _, n := range nodes {
			w.writeFile(n, "service_tokens", line[:80]+"\n"+line[80:])
			want = append(want, "at "+n.Name+", line 1 of service_tokens has a hash that")
		}
		const inspect = "token inspect " + fleetServer + " --all-nodes"
		for _, command := range []string{"status", inspect, inspect + " -o json"} {
			w.prints(nodes[0], command, want...)
		}
	})
}

func TestInvalidLinesAreReportedWithoutTheirContent(t *testing.T) {
	t.Parallel()
	const secret = "hunter2"
	hash := story.QuickHash(t, "a-password").Text()
	for name, c := range map[string]struct{ file, content, want string }{
		"a plain secret":        {"service_tokens", fleetServer + "/a:" + secret, "line 1 of service_tokens has a hash that"},
		"an unknown account":    {"service_tokens", secret + "/b/c:" + hash, "line 1 of service_tokens has no effect"},
		"a plain password":      {"users", "# staff\r\nkim:" + secret, "line 2 of users has a hash that"},
		"many lines":            {"users", strings.Repeat(secret+"\n", 5000), "line 1 of users has no ':' (invalid lines: 1, 2, 3, 4, 5 and more)"},
		"a wrapped list":        {"users_roles", "viewer:kim,\n" + secret, "line 2 of users_roles has no ':'"},
		"a tab":                 {"roles.yml", "ops:\n\tcluster: [" + secret + "]\n", "line 2 of roles.yml is indented with a tab"},
		"an unknown field":      {"roles.yml", secret + ": {" + secret + ": 1}\n", "line 1 of roles.yml has an error in a role"},
		"an invalid role name":  {"roles.yml", secret + "é: {}\n", "line 1 of roles.yml has an"},
		"after repeated tokens": {"service_tokens", strings.Repeat(fleetServer+"/a:"+hash+"\n", 200) + secret, "line 201 of service_tokens"},
		"after repeated grants": {"users_roles", strings.Repeat("viewer:kim\n", 200) + secret, "line 201 of users_roles"},
		"after repeated roles":  {"roles.yml", strings.Repeat("ops: {}\n", 200) + secret, "line 201 of roles.yml"},
	} {
		t.Run(name, func(t *testing.T) {
			testkit.Virtual(t, func(t *testing.T) {
				w := start(t, 1, nil)
				n := w.Running()[0]
				metrics := func() string { return story.Must(t, n, http.MethodGet, "/metrics", "").Body }
				gauge := `jeton_file_invalid{file="` + c.file + `"} `

				w.writeFile(n, c.file, c.content)
				w.prints(n, "status -o json", `"code": "file_invalid"`, "at node0, "+c.want)
				testkit.WantIn(t, metrics(), gauge+"1")
				if status := w.command(n, "", "status", "-o", "json"); strings.Contains(status, secret) || strings.Contains(status, hash) {
					t.Errorf("the status quotes the file: %s", status)
				}

				w.writeFile(n, c.file, "")
				w.prints(n, "status -o json", `"attention": []`)
				testkit.WantIn(t, metrics(), gauge+"0")
			})
		})
	}
}
