package arch

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Archives and packages have only a part of the repository.
func TestLinksExistAmongTheShippedDocuments(t *testing.T) {
	if _, err := os.Stat("../../../.git"); err != nil {
		t.Skip("packages are made only in a clone")
	}
	shipped := filepath.Join(t.TempDir(), "doc")
	cmd := exec.Command("sh", "packaging/scripts/documents.sh", shipped)
	cmd.Dir = "../../.."
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if len(pages(t, os.DirFS(shipped))) == 0 {
		t.Error("no page is shipped")
	}
	for _, broken := range brokenLinks(t, os.DirFS(shipped)) {
		t.Errorf("%s; add the file to git, and to the list in packaging/scripts/documents.sh", broken)
	}
}
