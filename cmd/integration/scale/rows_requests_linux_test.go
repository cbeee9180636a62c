package scale_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// requestPerRecord has the commands that send a request for each account or service. Only the benchmark runs them.
var requestPerRecord = []row{
	{"token revoke --names-file names.csv --dry-run", bulk, "would be revoked"},
	{"service callers */*", all, "SERVICE"},
}

// writeNamesFile writes a file that names one token in each account of the teams.
func (s *subject) writeNamesFile(b *testing.B) {
	var text []byte
	for i := range s.records.accounts {
		text = fmt.Appendf(text, "team-%04d/app-%d/key-000000\n", i/accountsPerTeam, i%accountsPerTeam)
	}
	must(b, os.WriteFile(filepath.Join(s.dir, "names.csv"), text, 0o600))
}
