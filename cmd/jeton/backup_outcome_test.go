package main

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

	"jeton/admin/backup"
)

func backupFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "b")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestTheBackupOfANewerNodeIsSavedAndSentBack(t *testing.T) {
	text, _, _ := strings.Cut(backupText(t), `{"sha256"`)
	text += `{"issuer":{"name":"ci"}}` + "\n"
	text += fmt.Sprintf("{\"sha256\":\"%x\"}\n", sha256.Sum256([]byte(text)))
	a := newAPI(t, map[string]string{"GET /_jeton/backup": text, "POST /_jeton/backup/_restore": `{"backup":{}}`})
	path := filepath.Join(t.TempDir(), "b")
	a.run(t, "backup", "save", "-").expect(t, exitOK, text, "")
	a.run(t, "backup", "save", path).expect(t, exitOK, "", "saved ")
	a.run(t, "backup", "restore", path).expect(t, exitOK, "no differences\n", "restored")
}

func TestAFailedSaveLeavesTheExistingFile(t *testing.T) {
	path := backupFile(t, "yesterday's")
	a := newAPI(t, map[string]string{"GET /_jeton/backup": backupText(t)[:100]})
	a.run(t, "backup", "save", path, "--force").expect(t, exitFailed, "", "no backup was saved")
	if got := readFile(t, path); got != "yesterday's" {
		t.Errorf("%q", got)
	}
}

func TestAFileAboveTheLimitIsNeitherReadNorSent(t *testing.T) {
	path := backupFile(t, "")
	if err := os.Truncate(path, backup.MaxSize+1); err != nil {
		t.Fatal(err)
	}
	a := newAPI(t, nil)
	a.run(t, "backup", "restore", path, "--dry-run").expect(t, exitFailed, "", "larger than 512 MiB")
	a.run(t, "backup", "inspect", path).expect(t, exitFailed, "", "larger than 512 MiB")
	if len(a.requests) != 0 {
		t.Errorf("asked %q", a.requests)
	}
}

func TestARestoreWithoutAResponseHasAnUnknownOutcome(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		panic(http.ErrAbortHandler)
	}))
	defer server.Close()
	jeton(t, nil, backupText(t), "backup", "restore", "-", "--id", "r1", "--url", server.URL).
		expect(t, exitFailed, "", "the outcome is unknown: check whether the change was made before you repeat it")
}

func TestARestoreFailsIfTheRequestedCAWasNotRestored(t *testing.T) {
	a := newAPI(t, map[string]string{"POST /_jeton/backup/_restore": `{"id":"r1","ca":"rotation_failed"}`})
	a.run(t, "backup", "restore", backupFile(t, backupText(t))).expect(t, exitFailed, "no differences\n", "repeat the command with --id=r1")
}

// A scheduled backup seals the CA's key with the bytes of its passphrase file.
func TestAPassphraseFileThatIsNotUTF8OpensAScheduledBackup(t *testing.T) {
	const passphrase = "caf\xe9 au lait, please"
	key, err := backup.Seal(passphrase, "c", "the key")
	if err != nil {
		t.Fatal(err)
	}
	ca, err := json.Marshal(backup.CA{Certificate: "c", Key: key})
	if err != nil {
		t.Fatal(err)
	}
	text := strings.Replace(backupText(t), `{"certificate":"c"}`, string(ca), 1)
	a := newAPI(t, map[string]string{"POST /_jeton/backup/_restore": `{"backup":{}}`})
	jeton(t, []string{"JETON_URL=" + a.URL}, text, "backup", "restore", "-", "--passphrase-file", backupFile(t, passphrase+"\r\n")).
		expect(t, exitOK, "no differences\n", "is not UTF-8 text")
	if got := a.lastRequest(); !strings.Contains(got, `{"passphrase_base64":"Y2Fm6SBhdSBsYWl0LCBwbGVhc2U="}`) {
		t.Errorf("asked %s", got)
	}
}
