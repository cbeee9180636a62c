package scale_test

import (
	"os"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/signintest"
	"jeton/node/nodetest"
)

// BenchmarkAuditPage opens the console's audit page after a bulk change of more events than a search returns. It is
// not a row, because an audit log would add to the costs of all other rows.
func BenchmarkAuditPage(b *testing.B) {
	provider := signintest.NewProvider(b)
	settings := append(nodeSettings(provider), "xpack.security.audit.enabled=true")
	node := nodetest.StartWith(b, 1, nodetest.Options{Settings: settings}).Nodes[0]
	s := subject{pid: os.Getpid(), world: newWorld(b, node.URL(), provider, size{accounts: 4000}, func(environ, args []string) commandtest.Outcome {
		return commandtest.Jeton(b, environ, "", args...)
	})}
	b.ReportAllocs()
	began := s.nodeTime(b)
	for b.Loop() {
		s.run(b, row{line: "/audit", shows: "made at least"})
	}
	b.ReportMetric((s.nodeTime(b)-began).Seconds()*1000/float64(b.N), "cpu-ms/op")
}
