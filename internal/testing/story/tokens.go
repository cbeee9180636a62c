package story

import (
	"net/http"
	"os"
	"testing"

	"jeton/node/nodetest"
)

// Paths of the built-in account elastic/fleet-server.
const (
	Credentials = "/_security/service/elastic/fleet-server/credential"
	Tokens      = Credentials + "/token"
)

// FileToken adds a token of elastic/fleet-server to the node's own file.
func FileToken(t *testing.T, c *nodetest.Cluster, n *nodetest.Node) nodetest.Option {
	t.Helper()
	const line = "elastic/fleet-server/token1:{PBKDF2_STRETCH}10000$8QN+eThJEaCd18sCP0nfzxJq2D9yhmSZgI20TDooYcE=$+0ELfqW4D2+/SlHvm/885dzv67qO2SMJg32Mv/9epXk=\n"
	const bearer = "AAEAAWVsYXN0aWMvZmxlZXQtc2VydmVyL3Rva2VuMTpyNXdkYmRib1FTZTl2R09Ld2FKR0F3"
	if err := os.WriteFile(n.ServiceTokens(), []byte(line), 0o600); err != nil {
		t.Fatal(err)
	}
	Answers(t, c, n, http.StatusOK, WhoAmI, nodetest.Bearer(bearer))
	return nodetest.Bearer(bearer)
}

// Create makes a token at a node and returns its bearer value.
func Create(t *testing.T, n *nodetest.Node, name string) string {
	t.Helper()
	a := n.Do(http.MethodPost, Tokens+"/"+name, "")
	if a.Status != http.StatusOK {
		t.Fatalf("create %s at %s: %d %s", name, n.Name, a.Status, a.Body)
	}
	return BearerOf(t, a)
}

// BearerOf returns the value of a token that was created or rotated.
func BearerOf(t *testing.T, a nodetest.Answer) string {
	t.Helper()
	token, _ := a.JSON(t)["token"].(map[string]any)
	value, _ := token["value"].(string)
	if value == "" {
		t.Fatalf("no token in %s", a.Body)
	}
	return value
}
