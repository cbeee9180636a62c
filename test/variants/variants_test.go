package variants

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

// violation matches the simulation's report of a broken guarantee.
var violation = regexp.MustCompile(`(seed \d+: |the replaced leader holds ).*`)

func TestTheSimulationFindsEveryVariant(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	for i, v := range variants {
		t.Run(v.name, func(t *testing.T) {
			t.Parallel()
			overlay := v.overlay(t, root)
			if testing.Short() && i%5 != 0 {
				return // `make variants` also runs it
			}
			var output []byte
			// Some variants break what hashicorp/raft relies on. It may then panic before the
			// simulation finds anything, so try other seeds.
			for try := range 3 {
				cmd := exec.Command("go", "test", "-vet=off", "-overlay="+overlay, "./cluster")
				if v.profile == "" {
					cmd.Args = append(cmd.Args, "-run=^TestALeaderThatWasReplaced", "-count=50", "-failfast")
				} else {
					cmd.Args = append(cmd.Args, "-run=^TestSimulation$", "-sim.first", "-sim.runs=4000",
						"-sim.profile="+v.profile, fmt.Sprint("-sim.seed=", 1+10_000*try))
				}
				cmd.Dir = root
				output, err = cmd.CombinedOutput()
				if found := violation.Find(output); err != nil && found != nil {
					t.Logf("%s", found)
					return
				}
			}
			t.Errorf("the simulation does not find it:\n%s", output)
		})
	}
}

func TestTheStoresTestsFindEveryVariantOfTheJournal(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range journalVariants {
		t.Run(v.name, func(t *testing.T) {
			t.Parallel()
			overlay := variant{changes: []change{v.change}}.overlay(t, root)
			if testing.Short() {
				return // `make variants` runs it
			}
			cmd := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-overlay="+overlay, "./cluster/raftstore", "-v", "-run=^"+v.test+"$")
			cmd.Dir = root
			output, _ := cmd.CombinedOutput() // the output distinguishes a failed test from a failed build
			if regexp.MustCompile(`--- SKIP: ` + v.test + ` `).Match(output) {
				t.Skipf("%s cannot run here:\n%s", v.test, output)
			}
			if !strings.Contains(string(output), "--- FAIL: "+v.test) {
				t.Errorf("%s does not find it:\n%s", v.test, output)
			}
		})
	}
}

// overlay writes the file for `go test -overlay` that applies the variant. It returns its path.
func (v variant) overlay(t *testing.T, root string) string {
	t.Helper()
	sources := map[string]string{} // by file
	for _, c := range v.changes {
		file := filepath.Join(root, c.file)
		if sources[file] == "" {
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			sources[file] = string(source)
		}
		if n := strings.Count(sources[file], c.old); n != 1 {
			t.Fatalf("%s must hold this once, and holds it %d times; adapt the variant to the code:\n%s", c.file, n, c.old)
		}
		sources[file] = strings.Replace(sources[file], c.old, c.new, 1)
	}
	// As in cluster/testdata/guards.json.
	replace := map[string]string{filepath.Join(root, "cluster/sim_client_test.go"): filepath.Join(root, "cluster/testdata/sim_client_test.go")}
	for file, source := range sources {
		replace[file] = testkit.TempFile(t, source)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	return testkit.TempFile(t, string(overlay))
}
