package testkit

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// WriteFile fails the test if it cannot write the file.
func WriteFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// ReadFile fails the test if it cannot read the file.
func ReadFile(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// TempFile returns the path of a new file with the text.
func TempFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	WriteFile(t, path, text)
	return path
}

// OpenToOthers lets other accounts reach a temporary directory.
func OpenToOthers(t *testing.T, dir string) {
	t.Helper()
	// With GOTMPDIR, the directories of tests are not below os.TempDir.
	shared := filepath.Dir(filepath.Dir(t.TempDir()))
	for ; strings.HasPrefix(dir, shared+"/"); dir = filepath.Dir(dir) {
		if err := os.Chmod(dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
}

// ReadSection returns the section of a Markdown file below a second-level heading.
func ReadSection(t *testing.T, path, heading string) string {
	t.Helper()
	_, section, ok := strings.Cut(ReadFile(t, path), "\n## "+heading+"\n")
	if !ok {
		t.Fatalf("%s has no section %q", path, heading)
	}
	section, _, _ = strings.Cut(section, "\n## ")
	return section
}

// ReadCodeBlock returns the first code block of a language in the section that ReadSection returns.
func ReadCodeBlock(t *testing.T, path, heading, language string) string {
	t.Helper()
	_, rest, _ := strings.Cut(ReadSection(t, path, heading), "```"+language+"\n")
	block, _, ok := strings.Cut(rest, "```")
	if !ok {
		t.Fatalf("the section %q of %s has no %s block", heading, path, language)
	}
	return block
}
