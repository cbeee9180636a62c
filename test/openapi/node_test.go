package openapi

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"jeton/node/nodetest"
)

// The golden exchanges have no real members, certificates, metrics or audit events.
func TestTheResponsesOfARealNodeFollowTheDocument(t *testing.T) {
	node := startNode(t)
	ask := func(method, path, body string) string {
		a := node.Do(method, path, body)
		e := exchange{method: method, url: must(url.Parse(path)), status: a.Status, message: message{a.Header, []byte(a.Body)}}
		if err := e.checkResponse(t.Context()); err != nil {
			t.Errorf("%s %s: %.600v", method, path, err)
		}
		return a.Body
	}
	ask(http.MethodPut, "/_security/service/apps/ci", `{"roles":["viewer"],"description":"Builds"}`)
	ask(http.MethodPost, "/_security/service/apps/ci/credential/token/build", `{"roles":["viewer"],"expiration":"1d"}`)
	ask(http.MethodPost, "/_security/service/apps/ci/credential/token/build/_rotate", "")
	for path, item := range strict().Paths.Map() {
		if item.Get != nil && !strings.Contains(path, "{") {
			ask(http.MethodGet, path, "")
		}
	}
	if events := ask(http.MethodGet, "/_jeton/audit?account=apps/ci", ""); !strings.Contains(events, `"sentence"`) {
		t.Errorf("there was no event to check: %s", events)
	}
}

func startNode(t *testing.T) *nodetest.Node {
	t.Helper()
	settings := []string{"xpack.security.audit.enabled=true", "xpack.security.authc.token.enabled=true"}
	return nodetest.StartWith(t, 1, nodetest.Options{Settings: settings}).Nodes[0]
}
