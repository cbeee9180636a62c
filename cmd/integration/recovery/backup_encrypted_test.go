package recovery_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
	"jeton/ops/backup"
)

const longPassphrase = "correct horse battery"

// encrypted is text as backup save encrypts it with longPassphrase.
func encrypted(t *testing.T, text string) string {
	t.Helper()
	var file strings.Builder
	err := backup.Encrypt(&file, longPassphrase, func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return file.String()
}

// withLongBackup adds roles until a backup is longer than what a command reads before it uploads.
func withLongBackup(o commandtest.Operator) commandtest.Operator {
	role := testkit.TempFile(o.T, fmt.Sprintf(`{"metadata":{"text":%q}}`, strings.Repeat("x", 50<<10)))
	for i := range 6 {
		o.Must("role", "create", fmt.Sprint("large", i), "--file", role)
	}
	return o
}

func TestAPassphraseEncryptsTheWholeBackup(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		old := withLongBackup(commandtest.NewOperator(t).WithAccounts("shop/web"))
		file, passphrase := filepath.Join(t.TempDir(), "monday.backup"), testkit.TempFile(t, longPassphrase+"\n")
		old.Must("backup", "save", file, "--passphrase-file", passphrase)
		piped := old.Must("backup", "save", "-", "--passphrase-file", passphrase)
		for _, saved := range []string{testkit.ReadFile(t, file), piped} {
			if strings.Contains(saved, "elastic") || !strings.HasPrefix(saved, "age-encryption.org/v1\n-> scrypt ") {
				t.Fatalf("the backup begins with %.100q", saved)
			}
		}
		old.Input(longPassphrase).Succeeds("backup inspect -o json --passphrase-file - "+file, `"encrypted": true`, `"ca_key": true`)

		fresh := commandtest.NewOperator(t)
		fresh.Input(piped).Succeeds("backup restore - --dry-run --passphrase-file "+passphrase, "service account", "would switch to the CA")
		plain := fresh.Must("backup", "decrypt", file, "-", "--passphrase-file", passphrase)
		fresh.Input(plain).Succeeds("backup restore - --dry-run", "service account", "keeps its CA")
		fresh.Input(longPassphrase).Succeeds("backup restore --passphrase-file - "+file, "service account", "is switching to the CA")
	})
}

func TestEveryCommandSaysWhyItCannotReadAnEncryptedBackup(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		o := withLongBackup(commandtest.NewOperator(t))
		whole := encrypted(t, o.Must("backup", "save", "-"))
		right, wrong := " --passphrase-file "+testkit.TempFile(t, longPassphrase), " --passphrase-file "+testkit.TempFile(t, "not the passphrase")
		dir := t.TempDir()
		for _, row := range []struct{ file, flag, cause string }{
			{whole, "", "the backup is encrypted: give its passphrase with --passphrase-file"},
			{whole, wrong, "the passphrase is wrong"},
			{whole[:60], right, "the backup is damaged: it was cut short"},
			{whole[:len(whole)-1], right, "the backup is damaged: it was cut short"},
			{strings.Replace(whole, " 16\n", " 30\n", 1), right, "its scrypt cost is 30, and the limit is 18"},
		} {
			for _, command := range []string{"backup restore %s", "backup inspect %s", "export --from-backup %s", "backup decrypt %s " + dir + "/plain"} {
				o.Exits(exit.Failed, fmt.Sprintf(command, testkit.TempFile(t, row.file))+row.flag, row.cause)
				o.Input(row.file).Exits(exit.Failed, fmt.Sprintf(command, "-")+row.flag, row.cause)
			}
		}
		if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
			t.Errorf("backup decrypt has left %v behind, %v", left, err)
		}
		o.Exits(exit.Usage, "backup inspect - --passphrase-file -", "cannot both come from stdin")
		o.Exits(exit.Usage, "backup save - --passphrase-file - --password-file -", "cannot both come from stdin")
		o.Exits(exit.Usage, "backup restore monday.backup --passphrase-file - --token-file -", "cannot both come from stdin")
		o.Exits(exit.Usage, "export"+right, "does not encrypt the export")
		o.Exits(exit.Failed, "apply -f "+testkit.TempFile(t, whole), "the file is encrypted", "jeton export --from-backup")

		// This backup has no key of a CA, as if its owner had encrypted it with age.
		o.Input(whole).Succeeds("backup restore - --dry-run"+right, "would restore")

		// Nodes decrypt no uploads.
		upload := o.Node.Do(http.MethodPost, "/_jeton/backup/_restore", whole[:1000])
		if upload.Status != http.StatusBadRequest || !strings.Contains(upload.Body, "jeton backup decrypt") {
			t.Errorf("an encrypted upload gets %+v", upload)
		}
	})
}

// A backup of 0.9.0 is plain text, and its passphrase opens only the CA's key.
func TestInspectChecksThePassphraseOfAnUnencryptedBackup(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		right, wrong := testkit.TempFile(t, longPassphrase), testkit.TempFile(t, "not the passphrase")
		saved := testkit.TempFile(t, o.Must("backup", "save", "-", "--passphrase-file", right))
		withKey := testkit.TempFile(t, o.Must("backup", "decrypt", saved, "-", "--passphrase-file", right))
		withoutKey := testkit.TempFile(t, o.Must("backup", "save", "-"))

		o.Succeeds("backup inspect " + withKey)
		o.Succeeds("backup inspect " + withKey + " --passphrase-file " + right)
		o.Exits(exit.Failed, "backup inspect "+withKey+" --passphrase-file "+wrong, "the passphrase is not the one that sealed the CA's key")
		o.Exits(exit.Failed, "backup inspect "+withoutKey+" --passphrase-file "+right, "needs no passphrase")
	})
}

func TestInspectShowsTheBudgetThatANewClusterWouldTake(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		o := commandtest.NewOperator(t)
		o.Succeeds("settings set namespace.budget=9mb")
		file := testkit.TempFile(t, o.Must("backup", "save", "-"))
		o.Succeeds("backup inspect -o json "+file, `"namespace.budget": "9mb"`)
		o.Succeeds("backup inspect "+file, "namespace.budget", "9mb")
	})
}

func TestDecryptWritesAWholePrivateFileOrNothing(t *testing.T) {
	t.Parallel()
	text := story.BackupText(t)
	file, plain := testkit.TempFile(t, encrypted(t, text)), filepath.Join(t.TempDir(), "plain")
	decrypt := func(args ...string) commandtest.Outcome {
		return commandtest.Jeton(t, nil, longPassphrase, append([]string{"backup", "decrypt", "--passphrase-file", "-"}, args...)...)
	}
	decrypt(file, plain).Expect(t, exit.OK, "", "")
	decrypt(file, plain).Expect(t, exit.Failed, "", "the file exists already; nothing was written")
	decrypt(file, file).Expect(t, exit.Failed, "", "the file exists already; nothing was written")
	decrypt(plain, "-").Expect(t, exit.Failed, "", "is not encrypted")
	incomplete := testkit.TempFile(t, encrypted(t, text[:len(text)-10]))
	decrypt(incomplete, "-").Expect(t, exit.Failed, "", "it was cut short")
	decrypt(incomplete, plain, "--force").Expect(t, exit.Failed, "", "it was cut short")
	if info, err := os.Stat(plain); err != nil || info.Mode().Perm() != 0o600 || testkit.ReadFile(t, plain) != text {
		t.Errorf("the plain text is %v, %v", info, err)
	}
	decrypt(file, plain, "--force").Expect(t, exit.OK, "", "")
}

func TestAnInterruptedDecryptLeavesNoPlainText(t *testing.T) {
	t.Parallel()
	dir, whole := t.TempDir(), encrypted(t, story.BackupText(t)+strings.Repeat("x", 1<<20))
	cmd := programtest.Command(t, "backup", "decrypt", "-", filepath.Join(dir, "plain"), "--passphrase-file", testkit.TempFile(t, longPassphrase))
	stdin, err := cmd.StdinPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(stdin, whole[:len(whole)/2]); err != nil { // and the pipe stays open
		t.Fatal(err)
	}
	testkit.Eventually(t, "a temporary file", func() bool {
		files, _ := os.ReadDir(dir)
		return len(files) == 1
	})
	if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != exit.Failed {
		t.Errorf("the command ends with %v", err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("it leaves %v behind, %v", left, err)
	}
}

// The command sends the passphrase of the CA's key as JSON, which replaces such bytes. A node uses the file's bytes.
func TestAPassphraseThatIsNotUTF8RestoresTheCAOfSavedAndScheduledBackups(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		dir, passphrase := t.TempDir(), testkit.TempFile(t, "caf\xe9 au lait, please\r\n")
		c := nodetest.StartWith(t, 1, nodetest.Options{Tune: func(_ string, o *node.Options) {
			o.Settings.BackupInterval, o.Settings.BackupPath, o.Settings.BackupPassphraseFile = time.Hour, dir, passphrase
		}})
		commandtest.OperatorAt(t, c.Nodes[0]).Must("backup", "save", filepath.Join(dir, "saved.backup"), "--passphrase-file", passphrase)
		var files []string
		testkit.Eventually(t, "a scheduled backup", func() bool {
			files, _ = filepath.Glob(filepath.Join(dir, "*.backup"))
			return len(files) == 2
		})
		fresh := commandtest.NewOperator(t)
		for _, file := range files {
			fresh.Succeeds("backup restore --dry-run --passphrase-file "+passphrase+" "+file, "would switch to the CA")
		}
	})
}
