package story

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"testing"

	"jeton/node/nodetest"
)

// Paths that many stories use.
const (
	ClusterSettings = "/_cluster/settings"
	BackupPath      = "/_jeton/backup"
	RestorePath     = BackupPath + "/_restore"
	WhoAmI          = "/_security/_authenticate"
)

// The parts of an answer about a token that differ each time.
var (
	ValueInAnswer = regexp.MustCompile(`"value":"(AAEAAWVsYXN0aWMv[A-Za-z0-9+/]+)"`)
	NameInAnswer  = regexp.MustCompile(`"name":"([A-Za-z0-9-][A-Za-z0-9_-]{19})"`)
)

// Golden compares an answer, in which VALUE stands for a bearer value and NAME for an automatic name.
func Golden(t *testing.T, a nodetest.Answer, status int, body string) {
	t.Helper()
	got := ValueInAnswer.ReplaceAllString(a.Body, `"value":"VALUE"`)
	got = NameInAnswer.ReplaceAllString(got, `"name":"NAME"`)
	if a.Status != status || got != body {
		t.Errorf("status %d\n%s\nwant %d\n%s", a.Status, got, status, body)
	}
}

// Must sends a request that has to succeed.
func Must(t *testing.T, n *nodetest.Node, method, path, body string, o ...nodetest.Option) nodetest.Answer {
	t.Helper()
	a := n.Do(method, path, body, o...)
	if a.Status != http.StatusOK {
		t.Fatalf("%s %s at %s: %d %s", method, path, n.Name, a.Status, a.Body)
	}
	return a
}

// SavedBackup returns a backup without a passphrase.
func SavedBackup(t *testing.T, n *nodetest.Node) string {
	t.Helper()
	return Must(t, n, http.MethodGet, BackupPath, "").Body
}

// Confirmed lets a restore delete and overwrite.
var Confirmed = nodetest.Header("X-Jeton-Confirm", "true")

// WantStatus reports an answer with another status, and lets the test go on.
func WantStatus(t *testing.T, want int, a nodetest.Answer, what string) {
	t.Helper()
	if a.Status != want {
		t.Errorf("%s: status %d, want %d: %s", what, a.Status, want, a.Body)
	}
}

// Answers waits until a node answers a GET with the status.
func Answers(t *testing.T, c *nodetest.Cluster, n *nodetest.Node, want int, path string, o ...nodetest.Option) nodetest.Answer {
	t.Helper()
	var a nodetest.Answer
	c.Eventually(fmt.Sprint(n.Name, " to answer ", want), func() error {
		if a = n.Do(http.MethodGet, path, "", o...); a.Status != want {
			return fmt.Errorf("status %d %s", a.Status, a.Body)
		}
		return nil
	})
	return a
}

// Decode unmarshals JSON, and fails the test if the JSON does not fit the target.
func Decode(t *testing.T, text string, into any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), into); err != nil {
		t.Fatalf("%v in %.200s", err, text)
	}
}
