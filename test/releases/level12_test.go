package releases

import (
	"fmt"
	"net/http"
	"strings"

	"jeton/model/token"
)

const enrollment = "/_jeton/enrollment"

// enrollmentString creates a token that awaits a machine, and returns the string for that machine.
func (n *node) enrollmentString(account, name, lifetime string) string {
	n.t.Helper()
	return n.do(http.MethodPost, tokenPath(account, name), fmt.Sprintf(`{"enroll_within":"7d","expiration":%q}`, lifetime)).Token.Value
}

// enrollmentRequest returns the secret that a machine chooses, and the request that enrolls the machine.
func (n *node) enrollmentRequest(text string) (secret, request string) {
	n.t.Helper()
	parsed, err := token.ParseEnrollment(text)
	must(n.t, err)
	bearer := parsed.Bearer
	bearer.Secret = token.NewSecret()
	return bearer.Encode(), fmt.Sprintf(`{"enrollment_string":%q,"hash":%q}`, text, token.HashFast(bearer.Secret).Text())
}

// enroll uses an enrollment string, and returns the token's secret.
func (n *node) enroll(text string) string {
	n.t.Helper()
	secret, request := n.enrollmentRequest(text)
	n.as("", http.MethodPost, enrollment, request)
	return secret
}

// machines are the records of feature level 12 in a cluster that already has staff: enrolled tokens,
// an unused enrollment string, and people's tokens for a service.
type machines struct {
	staff    *staff
	unused   string
	enrolled map[string]string // the secrets, by their enrollment strings
	personal []string
}

func newMachines(n *node, people *staff) *machines {
	n.do(http.MethodPut, "/_jeton/service/lab/wiki", `{"allow":{"staff":{"people":["superuser"]}}}`)
	m := &machines{staff: people, unused: n.enrollmentString("lab/web", "machine0", "30d"), enrolled: map[string]string{}}
	m.addAt(n)
	return m
}

// addAt uses the string of the previous round and creates the next string. A person obtains a token for the service.
func (m *machines) addAt(n *node) {
	m.enrolled[m.unused] = n.enroll(m.unused)
	m.unused = n.enrollmentString("lab/web", fmt.Sprint("machine", len(m.enrolled)), "30d")
	session := "Bearer " + n.login(m.staff.provider, employee(fmt.Sprint("caller", len(m.personal))))
	m.personal = append(m.personal, "Bearer "+n.confinedToken(session, "lab/wiki"))
}

// wantHonoured adds records at one node, and checks these and all earlier ones at every node.
func (m *machines) wantHonoured(writer *node, nodes []*node) {
	m.addAt(writer)
	for _, n := range nodes {
		for used, secret := range m.enrolled {
			n.wantStatus(http.StatusOK, "an enrolled token", "Bearer "+secret)
			_, request := n.enrollmentRequest(used)
			if status, text := n.try("", http.MethodPost, enrollment, request); !strings.Contains(text, "already enrolled") {
				n.t.Errorf("a used enrollment string at %s: %d %s", n.name, status, text)
			}
			if status, text := n.try("Bearer "+secret, http.MethodGet, "/_jeton/check/lab/wiki/", ""); status != http.StatusForbidden {
				n.t.Errorf("an account at a service for people, at %s: %d %s", n.name, status, text)
			}
		}
		for _, personal := range m.personal {
			if status, text := n.try(personal, http.MethodGet, "/_jeton/check/lab/wiki/", ""); status != http.StatusOK {
				n.t.Errorf("a person's token at its service, at %s: %d %s", n.name, status, text)
			}
		}
	}
}

// wantLevel12Commands runs the commands that came with feature levels 8 to 12 against a new node.
func wantLevel12Commands(old string, n *node) {
	n.commands(old, []step{
		{"fleet list -o json", "instances"},
		{"ca cert", "BEGIN CERTIFICATE"},
		{"service show lab/wiki", "superuser"},
		{"token show lab/web/machine0", "enrolled"},
		{"token create lab/web/host2 --enroll", token.EnrollmentPrefix},
		{"token rotate lab/web/host2 --enroll", token.EnrollmentPrefix},
	})
}
