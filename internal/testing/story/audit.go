package story

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/node/nodetest"
)

// AuditOn is the setting that enables the audit log.
const AuditOn = "xpack.security.audit.enabled=true"

// ReadAudit returns all files of the node's audit log: accesses, changes and refusals.
func ReadAudit(t *testing.T, n *nodetest.Node) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(n.Dir, "data", "logs", "*"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%d files, %v", len(files), err)
	}
	var all strings.Builder
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		all.Write(text)
	}
	return all.String()
}

// Named sets the id of a request.
func Named(id string) nodetest.Option { return nodetest.Header("X-Request-Id", id) }

// LineWith reports whether a line has all of the texts.
func LineWith(text string, all ...string) bool {
	for line := range strings.Lines(text) {
		found := true
		for _, w := range all {
			found = found && strings.Contains(line, w)
		}
		if found {
			return true
		}
	}
	return false
}

// InAudit waits for a line with all of the texts in the node's audit log.
func InAudit(c *nodetest.Cluster, t *testing.T, n *nodetest.Node, texts ...string) {
	t.Helper()
	c.Eventually(fmt.Sprintf("a line of %s with %q", n.Name, texts), func() error {
		if !LineWith(ReadAudit(t, n), texts...) {
			return errors.New("there is none")
		}
		return nil
	})
}
