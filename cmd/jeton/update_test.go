package main

import (
	"net/http"
	"strings"
	"sync"

	"jeton/internal/testing/testkit"
)

// overtaken runs meanwhile after a command has read its record, and before its PUT arrives.
func (a applying) overtaken(meanwhile func()) applying {
	var once sync.Once
	return a.through(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.Method == http.MethodPut {
			once.Do(meanwhile)
		}
		node.ServeHTTP(w, r)
	})
}

func commandsLoseNoUpdate(a applying) {
	run := func(as applying, line string) outcome { return as.run("", strings.Fields(line)...) }
	after := func(line string) applying {
		return a.overtaken(func() { a.has(run(a, line), exitOK) })
	}
	a.must("account", "create", "racing/another") // listed first, with another ETag
	a.must("account", "create", "racing/ci")

	a.has(run(after("account create racing/ci --replace --role superuser"), "account disable racing/ci"), exitOK)
	a.has(run(a, "account show racing/ci -o json"), exitOK, `"superuser"`, `"enabled": false`)

	a.must("account", "enable", "racing/ci")
	a.has(run(after("account disable racing/ci"), "account create racing/ci --replace --description mine"), exitOK)
	a.has(run(a, "account show racing/ci -o json"), exitOK, `"mine"`, `"enabled": false`)

	for _, account := range []string{"racing/ci", "elastic/fleet-server"} {
		a.has(run(a, "trust create "+account+" t --issuer github --claim repository_id=1"), exitOK)
		a.has(run(a, "trust create "+account+" t --replace --description first"), exitOK, "was replaced")
	}
	a.has(run(after("trust create racing/ci t --replace --claim repository_id=2"), "trust create racing/ci t --replace --description mine"), exitOK)
	a.has(run(a, "trust show racing/ci t -o json"), exitOK, `"mine"`, `"repository_id": "2"`)

	a.has(run(after("issuer create github --replace --audience theirs"), "issuer create github --replace --preset github"), exitOK)
	a.has(run(a, "issuer show github -o json"), exitOK, `"audience": "theirs"`)

	a.has(run(after("account delete racing/ci --force"), "account enable racing/ci"), exitFailed, "account racing/ci does not exist")
	a.has(run(a, "account show racing/ci"), exitFailed, "does not exist")

	a.has(run(after("role create racing --application theirs:read"), "role create racing"), exitFailed, "role racing already exists")
	a.has(run(a, "role show racing"), exitOK, "theirs")
	replacing := after("role delete racing").run(`{"cluster":["monitor"]}`, "role", "create", "racing", "--replace", "--file", "-")
	a.has(replacing, exitOK, "racing was created")
}

// The node of the story supports conditions, so a proxy responds as earlier releases do: a node
// without the configuration, and one whose cluster has such a member.
func commandsWorkWithoutConditions(a applying) {
	a.must("account", "create", "older/ci")
	node := a.reverseProxy()
	for _, status := range []int{http.StatusBadRequest, http.StatusConflict} {
		proxy := testkit.Serve(a.T, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Query().Has("if_match") || status == http.StatusBadRequest && r.URL.Path == "/_jeton/config" {
				http.Error(w, `{"error":"not supported"}`, status)
			} else {
				node.ServeHTTP(w, r)
			}
		}))
		older := applying{a.T, proxy.URL, a.token}
		a.must("account", "enable", "older/ci")
		older.must("account", "disable", "older/ci")
		a.has(a.run("", "account", "show", "older/ci", "-o", "json"), exitOK, `"enabled": false`)
	}
}
