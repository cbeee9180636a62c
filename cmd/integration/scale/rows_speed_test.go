package scale_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

var startAndPrune = []row{
	{"version", one, "feature level"}, // what the start of any command costs
	{"apply -f prune.yml --prune --dry-run", bulk, "team-0000/app-1"},
}

// writePruneFile writes a file that keeps only the first account of each team.
func (w *world) writePruneFile(t testing.TB, s size) {
	text := []byte("accounts:\n")
	for team := range s.accounts / accountsPerTeam {
		text = fmt.Appendf(text, "  team-%04d/app-0: {roles: [common]}\n", team)
	}
	must(t, os.WriteFile(filepath.Join(w.dir, "prune.yml"), text, 0o600))
}
