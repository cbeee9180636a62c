package story

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"hash/crc64"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"jeton/internal/integrity"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// LogFile is the node's raft.db.
func LogFile(n *nodetest.Node) string { return filepath.Join(DataDir(n), "raft", "raft.db") }

// JournalFile is the node's raft.journal, which has its newest entries while it runs.
func JournalFile(n *nodetest.Node) string { return filepath.Join(DataDir(n), "raft", "raft.journal") }

// LargeRole returns a role whose entry is too large for the journal. A node therefore stores that entry in its LogFile,
// along with all earlier entries. The role contains the mark.
func LargeRole(mark string) string {
	return fmt.Sprintf(`{"metadata":{"mark":%q,"text":%q}}`, mark, strings.Repeat("x", 130<<10))
}

// MoveIntoLogFile makes a change at the leader, after which the LogFile of the running node n has all its entries.
func MoveIntoLogFile(t *testing.T, leader, n *nodetest.Node) {
	t.Helper()
	index, _ := leader.Fingerprint()
	mark := fmt.Sprint("moved-after-", index, ";")
	Must(t, leader, http.MethodPut, "/_security/role/large", LargeRole(mark))
	committed, _ := leader.Fingerprint() // the other nodes can commit without n
	testkit.Eventually(t, "the entry at "+n.Name, func() bool {
		applied, _ := n.Fingerprint()
		return applied >= committed
	})
	if !strings.Contains(testkit.ReadFile(t, LogFile(n)), mark) {
		t.Fatalf("the large entry is not in %s", LogFile(n))
	}
}

// FlipIn flips the lowest bit of the last byte of a text, wherever a file has it. The file is changed in place, so
// a running node sees that. The test fails if the file does not have the text.
func FlipIn(t *testing.T, path, text string) {
	t.Helper()
	data := []byte(testkit.ReadFile(t, path))
	if !bytes.Contains(data, []byte(text)) {
		t.Fatalf("%s does not have %s", path, text)
	}
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for end := 0; ; {
		at := bytes.Index(data[end:], []byte(text))
		if at < 0 {
			return
		}
		end += at + len(text)
		if _, err := file.WriteAt([]byte{data[end-1] ^ 1}, int64(end-1)); err != nil {
			t.Fatal(err)
		}
	}
}

type snapshotMeta struct {
	raft.SnapshotMeta
	CRC []byte
}

// NewestSnapshot returns the directory of the node's newest snapshot and its index, or "" and 0.
func NewestSnapshot(n *nodetest.Node) (dir string, index uint64) {
	dirs, _ := filepath.Glob(filepath.Join(DataDir(n), "raft", "snapshots", "*[0-9]"))
	for _, d := range dirs {
		var term, at uint64
		if _, err := fmt.Sscanf(filepath.Base(d), "%d-%d-", &term, &at); err == nil && at >= index {
			dir, index = d, at
		}
	}
	return dir, index
}

// HasAgreed reports whether a node has saved that its state was that of each of the others.
func HasAgreed(n *nodetest.Node, others []*nodetest.Node) bool {
	saved, _ := integrity.ReadJSON[struct{ Agreed map[string]string }](filepath.Join(DataDir(n), "comparison.json"))
	return !slices.ContainsFunc(others, func(other *nodetest.Node) bool { return saved.Agreed[other.ID()] == "" })
}

// Diverge replaces a text in the newest snapshot of a stopped node, and corrects all checksums. The node then
// starts with a different state, as after a bug in applying an entry.
func Diverge(t *testing.T, n *nodetest.Node, old, replacement string) {
	t.Helper()
	dir, _ := NewestSnapshot(n)
	statePath, metaPath := filepath.Join(dir, "state.bin"), filepath.Join(dir, "meta.json")
	lines := slices.Collect(bytes.Lines([]byte(testkit.ReadFile(t, statePath))))
	state := bytes.Join(lines[:len(lines)-1], nil)
	if !bytes.Contains(state, []byte(old)) {
		t.Fatalf("the snapshot of %s does not have %s", n.Name, old)
	}
	state = bytes.Replace(state, []byte(old), []byte(replacement), 1)
	state = fmt.Appendf(state, "{\"sha256\":\"%x\"}\n", sha256.Sum256(state))
	testkit.WriteFile(t, statePath, string(state))

	var meta snapshotMeta
	sum := crc64.New(crc64.MakeTable(crc64.ECMA))
	_, _ = sum.Write(state) // a hash never fails
	if err := json.Unmarshal([]byte(testkit.ReadFile(t, metaPath)), &meta); err != nil {
		t.Fatal(err)
	}
	meta.Size, meta.CRC = int64(len(state)), sum.Sum(nil)
	if err := integrity.WriteJSON(metaPath, meta); err != nil {
		t.Fatal(err)
	}
}
