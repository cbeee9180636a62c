package greedy_test

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"strings"

	"jeton/model/keyfile"
	"jeton/model/service"
)

// The records here reach the limits of their kind, or that of a request's body. Each differs from all
// others, so that no cache or table of the node can share them.

type object = map[string]any

// padded returns a new text of that many bytes.
func padded(bytes int) string { return unique() + strings.Repeat("x", bytes-26) }

func admitting(description string) string {
	return encode(service.Service{Mode: service.Enforce, Description: description, Allow: map[string]service.Rule{"all": {Accounts: []string{"*/*"}}}})
}

// mostRules all admit every team's accounts, so they concern other teams too.
func mostRules() string {
	rules := map[string]service.Rule{}
	for _, name := range numbered(unique(), service.MaxRules) {
		rules[name] = service.Rule{Accounts: []string{"*/*"}, Methods: []string{"GET"}}
	}
	return encode(service.Service{Mode: service.Enforce, Allow: rules})
}

func longPaths(count int) []string { return numbered(strings.Repeat("/x", 230)+"/"+unique(), count) }

func mostSegments() string {
	return encode(service.Service{Mode: service.Enforce, Allow: map[string]service.Rule{"paths": {Accounts: []string{"*/*"}, Paths: longPaths(2000)}}})
}

func serviceForm(name string) url.Values {
	return url.Values{"service": {name}, "mode": {service.Enforce}, "public": longPaths(900), "sure": {"yes"}}
}

// largestAccount fills a log entry, which has the roles of a team's change twice.
func largestAccount() string {
	return encode(object{"roles": numbered("granted-"+padded(480), len(roles)), "description": padded(1000)})
}

func largestToken() string {
	return encode(object{"roles": roles, "metadata": object{"m": padded(16<<10 - 10)}})
}

func mostClaims() map[string]string {
	claims := map[string]string{"repository_id": "42", "event_name": "push"}
	for range 30 {
		claims[padded(256)] = padded(1024)
	}
	return claims
}

func largestTrust() string {
	return encode(object{"issuer": usual, "claims": mostClaims(), "roles": roles, "description": padded(1000)})
}

func trustForm(name string) url.Values {
	var lines []string
	for claim, pattern := range mostClaims() {
		lines = append(lines, claim+"="+pattern)
	}
	return url.Values{"trust": {name}, "claims": {strings.Join(lines, "\n")}, "limit": {"true"}, "roles": roles, "description": {padded(1000)}, "sure": {"yes"}}
}

// mostKeys returns an import into the usual account, and appends the keys to values unless that is nil.
func (g *team) mostKeys(values *[]string) string {
	var keys []object
	for range keyfile.MaxBatch {
		value := padded(40)
		keys = append(keys, object{"account": g.named(usual), "name": unique(), "sha256": fmt.Sprintf("%x", sha256.Sum256([]byte(value)))})
		if values != nil {
			*values = append(*values, value)
		}
	}
	return encode(object{"keys": keys})
}

func mostClauses() string {
	var clauses []object
	for range 1000 {
		clauses = append(clauses, object{"term": object{"roles": padded(900)}})
	}
	return encode(object{"size": 10_000, "query": object{"bool": object{"must_not": clauses}}})
}

func mostPrivileges() string {
	return encode(object{"application": []object{{"application": usual, "privileges": numbered("data:"+padded(90), 100), "resources": numbered(padded(900), 100)}}})
}

func (g *team) mostChanges() string {
	var changes []object
	for _, name := range numbered(g.named(unique()), 1000) {
		changes = append(changes, object{"kind": "account", "name": name, "body": object{"roles": numbered("granted-"+unique(), 20)}})
	}
	return encode(object{"changes": changes})
}
