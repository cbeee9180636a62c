package recovery_test

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
	"jeton/ops/backup"
)

func TestTheBackupOfANewerNodeIsSavedAndSentBack(t *testing.T) {
	text, _, _ := strings.Cut(story.BackupText(t), `{"sha256"`)
	text += `{"issuer":{"name":"ci"}}` + "\n"
	text += fmt.Sprintf("{\"sha256\":\"%x\"}\n", sha256.Sum256([]byte(text)))
	a := commandtest.NewStub(t, map[string]string{"GET /_jeton/backup": text, "POST /_jeton/backup/_restore": `{"backup":{}}`})
	path := filepath.Join(t.TempDir(), "b")
	a.Run(t, "backup", "save", "-").Expect(t, exit.OK, text, "")
	a.Run(t, "backup", "save", path).Expect(t, exit.OK, "", "saved ")
	a.Run(t, "backup", "restore", path).Expect(t, exit.OK, "no differences\n", "restored")
}

func TestAFailedSaveLeavesTheExistingFile(t *testing.T) {
	path := testkit.TempFile(t, "yesterday's")
	a := commandtest.NewStub(t, map[string]string{"GET /_jeton/backup": story.BackupText(t)[:100]})
	a.Run(t, "backup", "save", path, "--force").Expect(t, exit.Failed, "", "no backup was saved")
	if got := testkit.ReadFile(t, path); got != "yesterday's" {
		t.Errorf("%q", got)
	}
}

// The node waits for a leader longer than the command waits for the node.
func TestASaveWithoutAMajorityNamesTheMissingVoters(t *testing.T) {
	t.Parallel()
	testkit.OnlyVirtual(t, "the command would wait for a real minute")
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		c.Nodes[1].Stop()
		c.Nodes[2].Stop()
		admin := commandtest.Admin(t, c.Nodes[0].URL())
		admin.Exits(exit.Failed, "jeton backup save "+filepath.Join(t.TempDir(), "b"), "no backup was saved", "2 of 3 voters are needed")
	})
}

func TestAFileAboveTheLimitIsNeitherReadNorSent(t *testing.T) {
	path := testkit.TempFile(t, "")
	if err := os.Truncate(path, backup.MaxSize+1); err != nil {
		t.Fatal(err)
	}
	a := commandtest.NewStub(t, nil)
	a.Run(t, "backup", "restore", path, "--dry-run").Expect(t, exit.Failed, "", "larger than 512 MiB")
	a.Run(t, "backup", "inspect", path).Expect(t, exit.Failed, "", "larger than 512 MiB")
	if len(a.Requests) != 0 {
		t.Errorf("asked %q", a.Requests)
	}
}

func TestARestoreWithoutAResponseHasAnUnknownOutcome(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		panic(http.ErrAbortHandler)
	}))
	defer server.Close()
	commandtest.Jeton(t, nil, story.BackupText(t), "backup", "restore", "-", "--id", "r1", "--url", server.URL).
		Expect(t, exit.Failed, "", "the outcome is unknown: check whether the change was made before you repeat it")
}

func TestARestoreFailsIfTheRequestedCAWasNotRestored(t *testing.T) {
	a := commandtest.NewStub(t, map[string]string{"POST /_jeton/backup/_restore": `{"id":"r1","ca":"rotation_failed"}`})
	a.Run(t, "backup", "restore", testkit.TempFile(t, story.BackupText(t))).Expect(t, exit.Failed, "no differences\n", "repeat the command with --id=r1")
}

// A scheduled backup seals the CA's key with the bytes of its passphrase file.
func TestAPassphraseFileThatIsNotUTF8OpensAScheduledBackup(t *testing.T) {
	const passphrase = "caf\xe9 au lait, please"
	restoreWithFile(t, passphrase, passphrase, "is not UTF-8 text", `{"passphrase_base64":"Y2Fm6SBhdSBsYWl0LCBwbGVhc2U="}`)
}

// Up to 0.9.0, a node accepted any bytes as the passphrase of a backup.
func TestAPassphraseFileWithNULBytesStillOpensItsBackup(t *testing.T) {
	const file = "\xff random\x00bytes"
	restoreWithFile(t, file, file, "restored", `{"passphrase_base64":"/yByYW5kb20AYnl0ZXM="}`)
	restoreWithFile(t, file, "\uFFFD random\x00bytes", "restored", "\uFFFD random\\u0000bytes") // as backup save sent it
}

func restoreWithFile(t *testing.T, file, passphrase, stderr, sent string) {
	t.Helper()
	key, err := backup.Seal(passphrase, "c", "the key")
	if err != nil {
		t.Fatal(err)
	}
	ca, err := json.Marshal(backup.CA{Certificate: "c", Key: key})
	if err != nil {
		t.Fatal(err)
	}
	text := strings.Replace(story.BackupText(t), `{"certificate":"c"}`, string(ca), 1)
	a := commandtest.NewStub(t, map[string]string{"POST /_jeton/backup/_restore": `{"backup":{}}`})
	commandtest.Jeton(t, []string{"JETON_URL=" + a.URL}, text, "backup", "restore", "-", "--passphrase-file", testkit.TempFile(t, file+"\r\n")).
		Expect(t, exit.OK, "no differences\n", stderr)
	if got := a.LastRequest(); !strings.Contains(got, sent) {
		t.Errorf("asked %s", got)
	}
}
