package releases

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"
	"time"

	"jeton/internal/testing/testissuer"
)

const (
	clusterURL = "https://jeton.example"
	trusts     = "/_security/service/apps/deploy/credential/trust/"
)

// workloads are the records of feature level 3 in a cluster: an issuer, its trusts "main" and
// "once", and imported keys.
type workloads struct {
	issuer *testissuer.Issuer
	keys   map[string]int // the status of each imported key
	used   []string       // single-use JWTs
}

func newWorkloads(n *node) *workloads {
	w := &workloads{issuer: testissuer.Offline("https://platform.example", "ES256"), keys: map[string]int{}}
	n.do(http.MethodPut, "/_cluster/settings", `{"persistent":{"oauth.issuer":"`+clusterURL+`"}}`)
	n.do(http.MethodPut, "/_jeton/issuer/platform", fmt.Sprintf(`{"url":%q,"jwks":%s}`, w.issuer.URL, w.issuer.JWKS()))
	n.do(http.MethodPut, "/_security/service/apps/deploy", `{"roles":["reader","issuer"]}`)
	n.do(http.MethodPut, "/_security/service/apps/legacy", `{"roles":["reader"]}`)
	n.do(http.MethodPut, trusts+"main", `{"issuer":"platform","claims":{"sub":"main"}}`)
	n.do(http.MethodPut, trusts+"once", `{"issuer":"platform","claims":{"sub":"once"},"single_use":true}`)
	w.addAt(n)
	return w
}

// jwt returns a new JWT that outlasts the tests, also as a golden file.
func (w *workloads) jwt(subject string) string {
	return w.issuer.Sign(testissuer.Claims{
		"iss": w.issuer.URL, "aud": clusterURL, "sub": subject, "jti": rand.Text(),
		"job": testissuer.Claims{"id": 42}, "exp": time.Now().AddDate(100, 0, 0).Unix(),
	})
}

func jwtGrant(jwt string) string {
	return "grant_type=urn:ietf:params:oauth:grant-type:jwt-bearer&assertion=" + jwt
}

func sha256Of(key string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(key))) }

// importKey returns a new key of apps/legacy.
func (n *node) importKey(name string) string {
	key := "legacy_" + rand.Text()
	n.importAs(name, key)
	return key
}

func (n *node) importAs(name, key string) {
	n.do(http.MethodPost, "/_security/service/_import", fmt.Sprintf(`{"keys":[{"account":"apps/legacy","name":%q,"sha256":%q}]}`, name, sha256Of(key)))
}

func (n *node) revokeValue(value string) {
	n.do(http.MethodPost, "/_jeton/token/_revoke", fmt.Sprintf(`{"value":%q}`, value))
}

// addAt uses a single-use JWT, imports two keys, and revokes one of them.
func (w *workloads) addAt(n *node) {
	jwt := w.jwt("once")
	n.as("", http.MethodPost, "/oauth2/token", jwtGrant(jwt))
	w.used = append(w.used, jwt)
	kept, revoked := n.importKey(fmt.Sprint("kept", len(w.used))), n.importKey(fmt.Sprint("revoked", len(w.used)))
	n.revokeValue(revoked)
	w.keys[kept], w.keys[revoked] = http.StatusOK, http.StatusUnauthorized
}

// wantHonoured adds records at one node, and checks these and all earlier ones at every node.
func (w *workloads) wantHonoured(writer *node, nodes []*node) {
	w.addAt(writer)
	access := writer.as("", http.MethodPost, "/oauth2/token", jwtGrant(w.jwt("main"))).AccessToken
	for _, n := range nodes {
		n.wantStatus(http.StatusOK, "a trusted JWT", "Bearer "+w.jwt("main"))
		n.wantStatus(http.StatusOK, "the access token of a JWT", "Bearer "+access)
		n.wantStatus(http.StatusUnauthorized, "a JWT without a trust", "Bearer "+w.jwt("stranger"))
		for key, status := range w.keys {
			n.wantStatus(status, "an imported key", "Bearer "+key)
		}
		for _, jwt := range w.used {
			if status, text := n.try("", http.MethodPost, "/oauth2/token", jwtGrant(jwt)); status != http.StatusBadRequest || !strings.Contains(text, "already used") {
				n.t.Errorf("a used JWT at %s: %d %s", n.name, status, text)
			}
		}
	}
}

// wantLevel3Commands runs the commands that came with feature level 3 against a new node.
func wantLevel3Commands(old string, n *node, w *workloads) {
	n.write("job.jwt", w.jwt("main"))
	n.write("accounts.yml", "accounts: {declared/api: {roles: [viewer]}}\n")
	n.commands(old, []step{
		{"issuer show platform", "pasted"},
		{"trust create apps/deploy/other --issuer platform --claim sub=other", "other"},
		{"trust list", "once"},
		{"trust explain apps/deploy --jwt-file job.jwt", "main"},
		{"trust delete apps/deploy/other", "other"},
		{"token list --imported", "kept1"},
		{"apply -f accounts.yml", "declared/api"},
		{"export", "platform"},
	})
}
