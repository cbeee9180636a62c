package arch

import (
	"os/exec"
	"strings"
	"testing"
)

// With core.autocrlf=true, git writes CRLF into every text file that .gitattributes does not cover. Scripts
// then fail, and the program embeds the CRLF.
func TestGitChangesNoLineEndsInAnyClone(t *testing.T) {
	read(t, repository, ".gitattributes") // so that a change of that file repeats the test
	listing, err := exec.Command("git", "-C", "../../..", "ls-files", "--eol").Output()
	if err != nil || len(listing) == 0 {
		t.Skip("this is no clone of git:", err)
	}
	for line := range strings.Lines(string(listing)) {
		attributes, name, _ := strings.Cut(strings.TrimSpace(line), "\t")
		keepsBytes := strings.Contains(attributes, "attr/-text")
		switch {
		case strings.Contains(name, "/testdata/") && !keepsBytes:
			t.Fatalf("git may change the bytes of %s; mark it with -text in .gitattributes", name)
		case !keepsBytes && !strings.Contains(attributes, "eol=lf"):
			t.Fatalf("git may write CRLF into %s; give it eol=lf in .gitattributes", name)
		}
	}
}
