//go:build linux

package ageing

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"strings"
)

func admitEveryAccount(rule string) string {
	return `{"mode":"enforce","allow":{"` + rule + `":{"accounts":["*/*"]}}}`
}

// team has a delegation for one namespace.
type team struct {
	*cluster
	pipeline credential // holds the delegation
	api      string     // names both an account and a service
	rounds   int        // of work
}

func (c *cluster) newTeam(namespace string) *team {
	c.put("/_security/role/"+namespace, `{"global":{"service_account":{"manage":{"names":["`+namespace+`/*"],"roles":[]}}}}`)
	tm := &team{cluster: c, pipeline: bearer(c.newAccount("pipelines/"+namespace, `["`+namespace+`"]`)), api: namespace + "/api"}
	c.newAccount(tm.api, "[]")
	c.put("/_jeton/service/"+tm.api, admitEveryAccount("callers"))
	return tm
}

// work logs in with a new token, passes a check at each node, and revokes the token. It retries nothing. The
// administrator creates the token, because a nearly full disk refuses a team's creations.
func (tm *team) work() {
	tm.rounds++
	at, name, check := tm.node(tm.rounds), fmt.Sprint("round", tm.rounds), "GET /_jeton/check/"+tm.api+"/"
	secret, err := at.createToken(tm.admin, tm.api, name, "")
	must(tm.t, err)
	access, err := at.logIn(tm.api, secret)
	must(tm.t, err)
	for _, n := range tm.nodes {
		must(tm.t, n.send(bearer(access), check, "").err)
	}
	must(tm.t, at.send(tm.pipeline, "DELETE "+tokenPath(tm.api, name), "").err)
	for _, n := range tm.nodes {
		if r := n.send(bearer(secret), check, ""); r.status != http.StatusUnauthorized {
			tm.t.Fatalf("a revoked token gets %d at %s, want 401: %v", r.status, n.Name, r.err)
		}
	}
}

// largestEdit replaces the rules of a service with new rules that nearly fill a log entry.
func (tm *team) largestEdit(at *node, service int) response {
	// In upper case, random text can look like the beginning of an access token, and the node refuses such a path.
	prefix, paths := "/"+strings.ToLower(rand.Text())+strings.Repeat("x", 470), make([]string, 2000)
	for i := range paths {
		paths[i] = fmt.Sprint(prefix, i)
	}
	return at.send(tm.pipeline, "PUT "+tm.largeServicePath(service),
		`{"mode":"enforce","allow":{"paths":{"accounts":["*/*"],"paths":["`+strings.Join(paths, `","`)+`"]}}}`)
}

func (tm *team) largeServicePath(number int) string {
	return fmt.Sprint("/_jeton/service/", tm.api, "-large", number)
}

// create makes the smallest change that adds a record.
func (tm *team) create(at *node) response {
	return at.send(tm.pipeline, "PUT "+tokenPath(tm.api, rand.Text()), "")
}
