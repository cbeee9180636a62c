package releases

import (
	"net/http"
	"strings"
	"testing"
)

// The public key of RFC 7517, appendix A.1.
const publicKeys = `{"keys":[{"kty":"EC","crv":"P-256","kid":"1",` +
	`"x":"MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4","y":"4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM"}]}`

type change struct{ method, path, body string }

// ofLevel3 are changes that a node of level 2 would misread or stop at. Each needs only the
// account apps/ci and its token "renewed".
var ofLevel3 = []change{
	{http.MethodPut, "/_cluster/settings", `{"persistent":{"oauth.issuer":"https://jeton.example"}}`},
	{http.MethodPut, "/_jeton/issuer/ci", `{"url":"https://ci.example","audience":"jeton","jwks":` + publicKeys + `}`},
	{http.MethodPost, tokenPath("apps/ci", "narrow"), `{"roles":["viewer"]}`},
	{http.MethodPost, tokenPath("apps/ci", "renewed") + "/_rotate", `{"expiration":"30d"}`},
	{http.MethodPut, "/_security/role/team", `{"global":{"service_account":{"manage":{"names":["apps/*"],"roles":["viewer"]}}}}`},
}

// wantLevel2 checks an upgraded node while the old one is still a member.
func wantLevel2(upgraded, old *node) {
	t := upgraded.t
	t.Helper()
	for _, c := range ofLevel3 {
		if status, text := upgraded.try(elastic, c.method, c.path, c.body); status != http.StatusConflict || !strings.Contains(text, old.name) {
			t.Errorf("%s %s in a mixed cluster: %d %s, want 409 and the name %s", c.method, c.path, status, text, old.name)
		}
	}
	upgraded.do(http.MethodPut, "/_cluster/settings", `{"persistent":{"*":null}}`)
	old.wantStatus(http.StatusOK, "an access token from an upgraded node", upgraded.accessToken())
}

func (n *node) accessToken() string {
	n.t.Helper()
	return "Bearer " + n.do(http.MethodPost, grants, `{"grant_type":"client_credentials"}`).AccessToken
}

// wantLevel3 uses the new level once the cluster has reached it by itself. The old release must
// then refuse the cluster's data rather than misread it. It leaves no record of that level.
func wantLevel3(t *testing.T, old, next string, nodes []*node) {
	n, last := nodes[0], nodes[2]
	n.command(next, "backup", "save", "level2.backup")
	n.until("is at level 3", func() bool {
		status, _ := n.try(elastic, ofLevel3[0].method, ofLevel3[0].path, ofLevel3[0].body)
		return status == http.StatusOK
	})
	for _, c := range ofLevel3 {
		n.do(c.method, c.path, c.body)
	}
	const trust = "/_security/service/apps/ci/credential/trust/main"
	n.do(http.MethodPut, trust, `{"issuer":"ci","claims":{"sub":"main"}}`)
	token := n.accessToken()

	last.stop()
	last.launch(old)
	last.until("has stopped", last.hasEnded)
	// Once the node has begun to add checksums, the old release already stops at the format of node.json.
	if !last.process.Logged("unreadable by this release") && !last.process.Logged("node.json is of format 2") {
		t.Error("the old release does not say why it cannot start")
	}
	last.start(next)
	last.waitGreen(next)
	last.wantStatus(http.StatusOK, "an access token of level 3", token)
	last.do(http.MethodGet, trust, "")

	n.command(next, "backup", "save", "level3.backup")
	if _, stderr, err := n.tryCommand(old, "backup", "inspect", "level3.backup"); err == nil || !strings.Contains(stderr, "another release") {
		t.Errorf("the old release read a backup of level 3: %v, %s", err, stderr)
	}
	n.command(next, "backup", "restore", "level2.backup")
	n.do(http.MethodPut, "/_cluster/settings", `{"persistent":{"*":null}}`)
}
