package story

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"jeton/node/nodetest"
)

// AccountWithTokens creates an account with the tokens t000000, t000001 and so on.
func AccountWithTokens(t testing.TB, n *nodetest.Node, account string, count int) {
	t.Helper()
	n.Do(http.MethodPut, "/_security/service/"+account, `{"roles":[]}`)
	keys := make([]string, count)
	for i := range keys {
		keys[i] = fmt.Sprintf(`{"account":%q,"name":"t%06d","sha256":"%x"}`, account, i, sha256.Sum256([]byte(rand.Text())))
	}
	for batch := range slices.Chunk(keys, 500) {
		if a := n.Do(http.MethodPost, "/_security/service/_import", `{"keys":[`+strings.Join(batch, ",")+`]}`); a.Status != http.StatusOK {
			t.Fatalf("import: %d %s", a.Status, a.Body)
		}
	}
}
