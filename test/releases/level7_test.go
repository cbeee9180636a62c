package releases

import (
	"fmt"
	"net/http"
	"strings"

	"jeton/internal/testing/signintest"
	"jeton/model/token"
)

const renewal = "/_jeton/renewal"

// confinedToken returns an access token of the caller that is valid only at the service.
func (n *node) confinedToken(authorization, service string) string {
	n.t.Helper()
	return n.as(authorization, http.MethodPost, "/oauth2/token", "grant_type=client_credentials&service="+service).AccessToken
}

// nextValue returns a new value of a renewable token, and the request that renews the token to it.
func (n *node) nextValue(value string) (next, request string) {
	n.t.Helper()
	bearer, ok := token.ParseBearer(value)
	if !ok {
		n.t.Fatalf("%q is not a service token", value)
	}
	bearer.Secret = token.NewSecret()
	return bearer.Encode(), fmt.Sprintf(`{"hash":%q}`, token.HashFast(bearer.Secret).Text())
}

// staff are the records of feature levels 6 and 7 in a cluster that already has workloads and
// services: people, their sessions, and renewable and confined tokens.
type staff struct {
	provider  *signintest.Provider
	sessions  map[string]int // the status of each session
	confined  []string
	renewable []string
}

func newStaff(n *node, provider *signintest.Provider) *staff {
	n.mapEmployees()
	n.do(http.MethodPut, "/_security/service/lab/web", `{"roles":[]}`)
	n.do(http.MethodPut, "/_jeton/service/lab/catalog", `{"allow":{"web":{"accounts":["lab/web"]}}}`)
	s := &staff{provider: provider, sessions: map[string]int{}}
	s.addAt(n)
	return s
}

// addAt signs in two people and disables one of them. The other creates a renewable token, which
// obtains a confined one.
func (s *staff) addAt(n *node) {
	round := len(s.confined)
	stays, leaves := fmt.Sprint("stays", round), fmt.Sprint("leaves", round)
	valid, revoked := "Bearer "+n.login(s.provider, employee(stays)), "Bearer "+n.login(s.provider, employee(leaves))
	n.do(http.MethodPut, personPath(n.as(revoked, http.MethodGet, whoAmI, "").Username)+"/_disable", "")
	s.sessions[valid], s.sessions[revoked] = http.StatusOK, http.StatusUnauthorized

	renewable := "Bearer " + n.as(valid, http.MethodPost, tokenPath("lab/web", stays), `{"expiration":"30d","renewable":true}`).Token.Value
	s.renewable = append(s.renewable, renewable)
	s.confined = append(s.confined, "Bearer "+n.confinedToken(renewable, "lab/catalog"))
}

// wantHonoured adds records at one node, and checks these and all earlier ones at every node.
func (s *staff) wantHonoured(writer *node, nodes []*node) {
	s.addAt(writer)
	for _, n := range nodes {
		for session, status := range s.sessions {
			n.wantStatus(status, "a person's session", session)
		}
		for _, confined := range s.confined {
			n.wantStatus(http.StatusUnauthorized, "a confined token outside of its service", confined)
			if status, text := n.try(confined, http.MethodGet, "/_jeton/check/lab/catalog/", ""); status != http.StatusOK {
				n.t.Errorf("a confined token at its service, at %s: %d %s", n.name, status, text)
			}
		}
		for _, renewable := range s.renewable {
			if status, text := n.try(renewable, http.MethodGet, renewal, ""); !strings.Contains(text, `"renewable":true`) {
				n.t.Errorf("a renewable token at %s: %d %s", n.name, status, text)
			}
		}
	}
}

// wantLevel7Commands runs the commands that came with feature levels 5 to 7 against a new node.
func wantLevel7Commands(old string, n *node) {
	n.commands(old, []step{
		{"budget", "lab"},
		{"whoami", "elastic"},
		{"role-mapping create auditors --group audit --role viewer", "auditors"},
		{"role-mapping list", "platform"},
		{"role-mapping delete auditors", "auditors"},
		{"user list", "leaves0"},
		{"user left-behind stays0", "lab/web/stays0"},
		{"token list --created-by stays0", "stays0"},
		{"token create lab/web/host1 --expires 30d --renewable -o json", "host1"},
	})
}
