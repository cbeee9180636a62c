package recovery_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

func TestAgeOpensABackupWithThePassphraseThatAnEditorShows(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("age"); err != nil {
		t.Skip("age is not installed")
	}
	const typed = "très long passphrase"
	utf16 := []byte("\xff\xfe")
	for _, r := range typed + "\r\n" {
		utf16 = append(utf16, byte(r), 0)
	}
	text := story.BackupText(t)
	stub := commandtest.NewStub(t, map[string]string{"POST /_jeton/backup": text})
	for editor, content := range map[string]string{"echo": typed + "\n", "Notepad": "\uFEFF" + typed + "\r\n", "PowerShell 5": string(utf16)} {
		file := filepath.Join(t.TempDir(), "monday.backup")
		stub.Run(t, "backup", "save", file, "--passphrase-file", testkit.TempFile(t, content)).Expect(t, exit.OK, "", "saved ")

		var stderr strings.Builder
		age := exec.CommandContext(t.Context(), "age", "-d", file)
		age.Stdin, age.Stderr = commandtest.PTYWithInput(t, typed+"\n"), &stderr
		age.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
		if plain, err := age.Output(); err != nil || string(plain) != text {
			t.Errorf("with the file from %s, age prints %q, %v: %s", editor, plain, err, &stderr)
		}
	}
}

// Such is the stdout of `kubectl exec -t … > file`, where each LF would become CRLF.
func TestAnEncryptedBackupIsNotWrittenToATerminal(t *testing.T) {
	t.Parallel()
	_, terminal := commandtest.NewPTY(t)
	stub := commandtest.NewStub(t, map[string]string{"POST /_jeton/backup": story.BackupText(t)})
	var stderr strings.Builder
	args := []string{"jeton", "backup", "save", "-", "--passphrase-file", "-", "--url", stub.URL}
	if code := commandtest.Run(t, args, strings.NewReader(longPassphrase), terminal, &stderr, nil); code != exit.Usage {
		t.Errorf("the exit code is %d", code)
	}
	testkit.WantIn(t, stderr.String(), "stdout is a terminal")
}
