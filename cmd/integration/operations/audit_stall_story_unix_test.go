//go:build unix

package operations_test

import (
	"bufio"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// The audit log is a pipe whose reader has stopped, like a disk that hangs. Requests are
// still answered; afterwards the log says how many events are missing.
func TestRequestsAreServedWhileTheAuditLogHangs(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	pipe := filepath.Join(dir, "jeton_audit.json")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	const room = 64
	c := nodetest.StartWith(t, 1, nodetest.Options{
		Settings: []string{story.AuditOn, "path.logs=" + dir},
		Tune:     func(_ string, o *node.Options) { o.AuditRoom = room },
	})
	n := c.Nodes[0]
	// The first event makes the node open the pipe; opening blocks until both ends are open.
	story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, story.WhoAmI, ""), "a request before anybody reads")
	reader, err := os.OpenFile(pipe, os.O_RDONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	// A pipe holds 64 KiB, and the queue some more.
	number := func(name string) float64 { return story.Numbers(t, n)[name] }
	for number("jeton_audit_dropped_total") < 100 || number("jeton_audit_queued_events") < room {
		for range 50 {
			story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, story.WhoAmI, ""), "a request while nobody reads")
		}
	}
	defer time.AfterFunc(nodetest.Patience, func() { _ = reader.Close() }).Stop() // ends the lines
	lines := make(chan string, 1<<20)
	go func() {
		defer close(lines)
		for scan := bufio.NewScanner(reader); scan.Scan(); {
			lines <- scan.Text()
		}
	}()
	// A burst can overflow the queue before the pipe is full, so there may be several reports.
	for missing := 0.0; missing < 100; {
		missing += droppedBy(t, <-lines)
	}
	// A report can come while the queue is still full, which would drop the next event too.
	testkit.Eventually(t, "room in the queue", func() bool { return number("jeton_audit_queued_events") < room/2 })
	story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, story.WhoAmI, "", story.Named("afterwards")), "a request afterwards")
	for line := range lines {
		if story.LineWith(line, `"request.id":"afterwards"`) {
			return
		}
	}
	t.Error(errors.New("what came afterwards is not in the log"))
}

// droppedBy is how many events a line says are missing.
func droppedBy(t *testing.T, line string) float64 {
	t.Helper()
	var record struct {
		Type    string  `json:"type"`
		Dropped float64 `json:"dropped.count"`
	}
	if err := json.Unmarshal([]byte(line), &record); err != nil || record.Type != "audit" {
		t.Fatalf("%q: %v", line, err)
	}
	return record.Dropped
}
