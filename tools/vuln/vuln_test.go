package vuln

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/vuln/scan"

	// Keeps the module in go.mod, which `go mod tidy` would not do for its data.
	_ "golang.org/x/vulndb/cmd/vulnreport/color"
)

// harmless are the findings that cannot affect Jeton, each with the reason.
var harmless = map[string]string{
	"GO-2026-6872": "echo v4.16.3 fixes it, which the database does not say; and internal/testing/arch refuses Context.RealIP",
	"GO-2026-6875": "echo v4.16.3 fixes it, which the database does not say; and internal/testing/arch refuses echo's middleware",
}

// finding is a finding of govulncheck. Its trace begins with the vulnerable function, or with
// only a module or package if the program does not call the function.
type finding struct {
	OSV          string
	FixedVersion string `json:"fixed_version"`
	Trace        []struct{ Module, Version, Function string }
}

func TestTheProgramCallsNoVulnerableFunction(t *testing.T) {
	module, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "golang.org/x/vulndb").Output()
	if err != nil {
		t.Fatal(err)
	}
	// govulncheck reads the entries as they are, without an index.
	database := "file://" + strings.TrimSpace(string(module)) + "/data/osv"
	var stdout, stderr bytes.Buffer
	cmd := scan.Command(t.Context(), "-C", "../..", "-db", database, "-format", "json", "./cmd/jeton")
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := errors.Join(cmd.Start(), cmd.Wait()); err != nil {
		t.Fatalf("%v\n%s", err, &stderr)
	}

	found := map[string]bool{}
	for decoder := json.NewDecoder(&stdout); ; {
		var message struct{ Finding finding }
		if err := decoder.Decode(&message); err == io.EOF {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		f := message.Finding
		if f.OSV == "" || f.Trace[0].Function == "" || found[f.OSV] {
			continue
		}
		found[f.OSV] = true
		where := f.Trace[0].Module + " " + f.Trace[0].Version
		switch {
		case harmless[f.OSV] != "":
		case f.FixedVersion == "":
			t.Logf("https://pkg.go.dev/vuln/%s is in %s and has no fix yet", f.OSV, where)
		default:
			t.Errorf("https://pkg.go.dev/vuln/%s is in %s; %s fixes it. Update go.mod: its toolchain line for stdlib", f.OSV, where, f.FixedVersion)
		}
	}
	for id := range harmless {
		if !found[id] {
			t.Errorf("govulncheck does not find %s: remove it from harmless", id)
		}
	}
}
