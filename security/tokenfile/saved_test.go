package tokenfile_test

import (
	"os"
	"path/filepath"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/security/tokenfile"
)

func TestEditsWriteUTF8AndKeepCommentsAndLineEnds(t *testing.T) {
	path := filepath.Join(t.TempDir(), "service_tokens")
	kept := "  # tokens\nelastic/kibana/a:" + hashA.Text() + " # staging\n"
	for way, save := range testkit.WaysToSave() {
		if err := os.WriteFile(path, []byte(save(kept+line("elastic/kibana/b", hashB))), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := tokenfile.Create(path, "elastic/kibana", "c", hashB); err != nil {
			t.Fatalf("%s: %v", way, err)
		}
		if _, err := tokenfile.Delete(path, "elastic/kibana", "b"); err != nil {
			t.Fatalf("%s: %v", way, err)
		}
		got, err := os.ReadFile(path)
		if want := testkit.InUTF8(way, kept+line("elastic/kibana/c", hashB)); err != nil || string(got) != want {
			t.Errorf("%s: got %q, %v; want %q", way, got, err, want)
		}
		tokens, _ := tokenfile.Parse(got)
		expectVerifies(t, tokens, "elastic/kibana", "a", secretA)
	}
}
