package server

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestOnWindowsTheLinesAreForPowerShellExceptInGitBash(t *testing.T) {
	variables := func(sh devShell) []devVariable {
		return []devVariable{{"JETON_PASSWORD", sh.format(sh.fileContent, `C:\Ann's`)}, {"PATH", sh.format(sh.prependPath, `C:\bin`)}}
	}
	for msystem, want := range map[string]string{
		"":        `$env:JETON_PASSWORD=(Get-Content -LiteralPath 'C:\Ann''s'); $env:PATH='C:\bin'+';'+$env:PATH`,
		"MINGW64": `export JETON_PASSWORD="$(cat 'C:\Ann'\''s')" PATH="$(cygpath -u 'C:\bin')":"$PATH"`,
	} {
		sh := shellOn("windows", func(string) string { return msystem })
		if got := sh.export(variables(sh)); got != want {
			t.Errorf("with MSYSTEM=%s:\ngot  %s\nwant %s", msystem, got, want)
		}
	}
}

// Linux lets two programs share a port only on different addresses, so the test's neighbour begins to listen
// after the plan has found the port free. That is how Docker's port looks on macOS.
func TestDevWarnsOfAProgramThatSharesAClientPort(t *testing.T) {
	o := anyPorts(2)
	o.http.first = uint16(testkit.FreePorts(t, 2))
	plan, err := planDev(t.TempDir(), o)
	if err != nil {
		t.Fatal(err)
	}
	if warnings := sharedPortWarnings(t.Context(), plan); len(warnings) > 0 {
		t.Errorf("without a neighbour: %q", warnings)
	}
	address := fmt.Sprint("127.0.0.1:", plan[1].settings.HTTPPort)
	neighbour, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer neighbour.Close()
	testkit.Eventually(t, "a warning", func() error { // a busy machine may miss the short timeout
		warnings := sharedPortWarnings(t.Context(), plan)
		if len(warnings) != 1 || !strings.Contains(warnings[0], "listens on "+address+" and shares that port with node1") {
			return fmt.Errorf("got %q", warnings)
		}
		return nil
	})
}
