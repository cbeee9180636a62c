package tokens_test

import (
	"bufio"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// converse runs a command on a terminal. The dialog alternates between what the screen shows and what is then
// pasted, and ends with the command's result. Nothing of it may reach the shell.
func converse(t *testing.T, line string, dialog ...string) {
	t.Helper()
	keyboard, terminal := commandtest.NewPTY(t)
	paste := func(text string) {
		if _, err := keyboard.WriteString(text); err != nil {
			t.Fatal(err)
		}
	}
	var screen testkit.Log
	go func() { _, _ = io.Copy(&screen, keyboard) }() // what the terminal echoes
	ended, env := make(chan int, 1), []string{"HOME=" + t.TempDir()}
	go func() { ended <- commandtest.Run(t, strings.Fields(line), terminal, &screen, &screen, env) }()
	for i, text := range dialog {
		if i%2 == 1 {
			paste(text)
			continue
		}
		testkit.Eventually(t, "the screen shows "+text, func() bool { return screen.Count(text) > 0 || len(ended) > 0 })
		if screen.Count(text) == 0 || screen.Count("eyJ") > 0 {
			t.Fatalf("want %q and no secret, but the screen shows: %s", text, &screen)
		}
	}
	<-ended
	paste("ls\r")
	if got, err := bufio.NewReader(terminal).ReadString('\n'); got != "ls\n" {
		t.Errorf("the shell reads %q, %v", got, err)
	}
}

func TestNothingThatIsPastedAtAPromptReachesTheShell(t *testing.T) {
	t.Parallel()
	url := nodetest.Start(t, 1).Nodes[0].URL()
	create := func() string {
		env := []string{"JETON_URL=" + url, "JETON_PASSWORD=" + nodetest.Password}
		return strings.TrimSpace(commandtest.Jeton(t, env, "", "token", "create", "elastic/fleet-server", "--enroll").Stdout)
	}
	const enrolled = "enrolled elastic/fleet-server"
	split, signature := create(), strings.Repeat("Regards, Ann\r", 100)
	for name, dialog := range map[string][]string{
		"after an empty line":  {"\r" + create() + "\r", enrolled},
		"with the line before": {"created a token; give this string to 'jeton enroll'\r" + create() + "\r", enrolled},
		"in a mail":            {create() + "\r\r" + signature + "no line end", enrolled},
		"in parts":             {"\r", "no enrollment string yet", split[:60] + "\r", "Paste the rest", split[60:] + "\r", enrolled},
		"two strings":          {create() + "\r" + signature + create() + "\r", "several enrollment strings"},
		"interrupted":          {split[:60] + "\r", "Paste the rest", "\x03" + signature, "nothing was changed"},
	} {
		t.Run(name, func(t *testing.T) {
			converse(t, "jeton enroll "+t.TempDir(), append([]string{"Paste the enrollment string"}, dialog...)...)
		})
	}
	t.Run("a password", func(t *testing.T) {
		converse(t, "jeton whoami --user elastic --url "+url, "password of", "\r"+nodetest.Password+"\r"+signature, "superuser")
	})
	t.Run("answers that are typed ahead", func(t *testing.T) {
		converse(t, "jeton user create kim --role viewer --user elastic --url "+url,
			"password of elastic", nodetest.Password+"\r"+strings.Repeat("kims-password\r", 2), "created")
	})
	t.Run("a sign-in code", func(t *testing.T) {
		converse(t, "jeton login --no-browser --url "+url, "Paste the code", "\rwrong\r"+signature, "cannot sign in")
	})
}

// A prompt turns the echo off, which reading stdin to its end would not.
func TestASecretFromStdinIsAskedForAtATerminal(t *testing.T) {
	t.Parallel()
	admin := commandtest.NewOperator(t)
	url, config := " --url "+admin.Node.URL(), filepath.Join(admin.Node.Dir, "config")
	asElastic := url + " --password-file " + testkit.TempFile(t, nodetest.Password)
	token, backup := admin.Value("token", "create", "elastic/fleet-server/pasted"), filepath.Join(t.TempDir(), "monday.backup")
	const typed = "a long passphrase\r"

	converse(t, "jeton whoami --password-file -"+url, "password of elastic", nodetest.Password+"\r", "superuser")
	converse(t, "jeton whoami --token-file -"+url, "Paste the token", "\r# for the fleet\r"+token+"\r", "pasted")
	converse(t, "jeton user create kim --role viewer --new-password-file -"+asElastic, "new password for kim", typed, "again", typed, "created")
	converse(t, "jeton users useradd lee --password-file - --config "+config, "Enter new password", typed, "Retype", typed)

	save := "jeton backup save " + backup + " --passphrase-file -" + asElastic
	converse(t, save, "passphrase of the backup", typed, "again", "a typing mistake\r", "the two passphrases differ")
	converse(t, save, "passphrase of the backup", typed, "again", typed, "saved")
	converse(t, "jeton backup decrypt --passphrase-file - "+backup+" "+backup+".plain", "passphrase of the backup", typed)
	converse(t, "jeton backup restore --dry-run --passphrase-file - "+backup+".plain"+asElastic, "passphrase of the backup", typed, "would restore")
}
