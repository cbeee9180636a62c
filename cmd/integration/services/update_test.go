package services_test

import (
	"net/http"
	"strings"
	"sync"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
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
	run := func(as applying, line string) commandtest.Outcome { return as.Jeton(strings.Fields(line)...) }
	after := func(line string) applying {
		return a.overtaken(func() { a.Has(run(a, line), exit.OK) })
	}
	a.Must("account", "create", "racing/another") // listed first, with another ETag
	a.Must("account", "create", "racing/ci")

	a.Has(run(after("account update racing/ci --role superuser"), "account disable racing/ci"), exit.OK)
	a.Has(run(a, "account show racing/ci -o json"), exit.OK, `"superuser"`, `"enabled": false`)

	a.Must("account", "enable", "racing/ci")
	a.Has(run(after("account disable racing/ci"), "account update racing/ci --description mine"), exit.OK)
	a.Has(run(a, "account show racing/ci -o json"), exit.OK, `"mine"`, `"enabled": false`)

	for _, account := range []string{"racing/ci", "elastic/fleet-server"} {
		a.Has(run(a, "trust create "+account+"/t --issuer github --claim repository_id=1 --claim event_name=push"), exit.OK)
		a.Has(run(a, "trust update "+account+"/t --description first"), exit.OK, "was updated")
	}
	a.Has(run(after("trust update racing/ci/t --claim repository_id=2 --claim event_name=push"), "trust update racing/ci/t --description mine"), exit.OK)
	a.Has(run(a, "trust show racing/ci/t -o json"), exit.OK, `"mine"`, `"repository_id": "2"`)

	a.Has(run(after("issuer update github --audience theirs"), "issuer update github --preset github"), exit.OK)
	a.Has(run(a, "issuer show github -o json"), exit.OK, `"audience": "theirs"`)

	a.Has(run(after("account delete racing/ci --force"), "account enable racing/ci"), exit.Failed, "account racing/ci does not exist")
	a.Has(run(a, "account show racing/ci"), exit.Failed, "does not exist")

	a.Has(run(after("role create racing --application theirs:read"), "role create racing"), exit.Failed, "role racing already exists")
	a.Has(run(a, "role show racing"), exit.OK, "theirs")
	replacing := after("role delete racing").Input(`{"cluster":["monitor"]}`).Jeton("role", "create", "racing", "--replace", "--file", "-")
	a.Has(replacing, exit.OK, "racing was created")
}

// The proxy refuses the configuration, as a node does for a caller who may not read it.
func commandsWorkWithoutConditions(a applying) {
	a.Must("account", "create", "blind/ci")
	node := testkit.ReverseProxy(a.T, a.url)
	proxy := testkit.Serve(a.T, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/_jeton/config" {
			http.Error(w, `{"error":"denied"}`, http.StatusForbidden)
		} else {
			node.ServeHTTP(w, r)
		}
	}))
	a.at(proxy.URL).Must("account", "disable", "blind/ci")
	a.Has(a.Jeton("account", "show", "blind/ci", "-o", "json"), exit.OK, `"enabled": false`)
}
