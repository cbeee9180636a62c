package files_test

import (
	"os"
	"path/filepath"
	"testing"

	"jeton/auth/files"
	"jeton/internal/testing/testkit"
)

func TestEditsOfTokensWriteUTF8AndKeepCommentsAndLineEnds(t *testing.T) {
	path := filepath.Join(t.TempDir(), "service_tokens")
	kept := "  # tokens\nelastic/kibana/a:" + tokenHashA.Text() + " # staging\n"
	for way, save := range testkit.WaysToSave() {
		if err := os.WriteFile(path, []byte(save(kept+tokenLine("elastic/kibana/b", tokenHashB))), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := files.CreateToken(path, "elastic/kibana", "c", tokenHashB); err != nil {
			t.Fatalf("%s: %v", way, err)
		}
		if _, err := files.DeleteToken(path, "elastic/kibana", "b"); err != nil {
			t.Fatalf("%s: %v", way, err)
		}
		got, err := os.ReadFile(path)
		if want := testkit.InUTF8(way, kept+tokenLine("elastic/kibana/c", tokenHashB)); err != nil || string(got) != want {
			t.Errorf("%s: got %q, %v; want %q", way, got, err, want)
		}
		tokens, _ := files.ParseTokens(got)
		expectVerifies(t, tokens, "elastic/kibana", "a", secretA)
	}
}
