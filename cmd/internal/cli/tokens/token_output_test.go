package tokens

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	jetonclient "jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
)

// stdout may be a pipeline's log, so it gets a value only if losing that would cause an outage.
func TestOnlyARotatedValueIsPrintedIfNoFileCanHoldIt(t *testing.T) {
	for verb, want := range map[string]struct{ stdout, advice string }{
		"created": {"", "jeton token rotate"},
		"rotated": {"AAEAAWVs+/x\n", "printed to stdout instead"},
	} {
		o := &tokenOutput{format: &cli.Choice{Value: "value"}, path: filepath.Join(t.TempDir(), "ci.token")}
		var err error
		if o.file, err = localfile.Reserve(o.path, false); err != nil {
			t.Fatal(err)
		}
		o.file.Release() // so that writing fails
		var stdout strings.Builder
		p := &cli.Program{Stdout: &stdout, Stderr: io.Discard}
		err = printToken(p, &cli.Client{}, o, verb, "apps/ci", jetonclient.IssuedToken{Name: "t", Value: "AAEAAWVs+/x"})
		if err == nil || !strings.Contains(err.Error(), want.advice) || stdout.String() != want.stdout {
			t.Errorf("%s: %q, %v", verb, stdout.String(), err)
		}
	}
}
