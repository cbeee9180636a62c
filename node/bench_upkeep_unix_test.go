//go:build unix

package node_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"jeton/node"
	"jeton/node/nodetest"
)

// BenchmarkIdleUpkeep measures what an idle leader with 100,000 tokens does each minute.
func BenchmarkIdleUpkeep(b *testing.B) {
	n := nodetest.StartWith(b, 1, nodetest.Options{Tune: func(_ string, o *node.Options) { o.UpkeepInterval = time.Hour }}).Nodes[0]
	send := func(method, path, body string) {
		if a := n.Do(method, path, body); a.Status != http.StatusOK {
			b.Fatal(a.Status, a.Body)
		}
	}
	keys := make([]string, 250)
	for team := range 400 {
		account := fmt.Sprintf("team-%d/web", team)
		send(http.MethodPut, "/_security/service/"+account, `{"roles":[]}`)
		for i := range keys {
			keys[i] = fmt.Sprintf(`{"account":%q,"name":"key-%d","sha256":"%x"}`, account, i, sha256.Sum256(fmt.Appendln(nil, account, i)))
		}
		send(http.MethodPost, "/_security/service/_import", `{"keys":[`+strings.Join(keys, ",")+`]}`)
	}
	node.Upkeep(b.Context(), n.Node) // the first one follows changes
	b.ReportAllocs()
	began := cpuTime(b)
	for b.Loop() {
		node.Upkeep(b.Context(), n.Node)
	}
	b.ReportMetric((cpuTime(b)-began).Seconds()*1000/float64(b.N), "cpu-ms/op")
}
