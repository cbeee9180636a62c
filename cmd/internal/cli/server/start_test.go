package server

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/cli"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/settings"
)

func TestJoinSecretsDiffer(t *testing.T) {
	first, second := newJoinSecret(), newJoinSecret()
	if first.Reveal() == second.Reveal() {
		t.Error("two are alike")
	}
}

func options(t *testing.T, env []string, stdin string, o startOptions) (node.Options, string, error) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	p := &cli.Program{Stdin: strings.NewReader(stdin), Stdout: &stdout, Stderr: &stderr, Environ: env, Version: "1.2.3"}
	if o.config.Dir == "" {
		o.config.Dir = t.TempDir()
	}
	options, err := nodeOptions(p, o)
	p.CloseLog()
	if stdout.Len() > 0 {
		t.Errorf("stdout %q", stdout.String())
	}
	return options, stderr.String(), err
}

func TestStartReadsItsOptions(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "password")
	if err := os.WriteFile(file, []byte("pass word\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	config := cli.ConfigFlags{Dir: dir, Settings: []string{"node.name=n1"}}
	o, log, err := options(t, []string{"ELASTIC_PASSWORD_FILE=" + file, "JETON_NODE_NAME=overridden"}, "the-token\n", startOptions{config: config, joinFile: "-"})
	if err != nil {
		t.Fatal(err)
	}
	if o.ConfigDir != dir || o.Settings.NodeName != "n1" || o.JoinToken != "the-token" || o.Bootstrap || o.Version != "1.2.3" {
		t.Errorf("%q, %q, %q, %v, %q", o.ConfigDir, o.Settings.NodeName, o.JoinToken, o.Bootstrap, o.Version)
	}
	if o.Password != "pass word" {
		t.Errorf("password %q", o.Password)
	}
	if o.ShowPassword != nil {
		t.Error("a password would be shown where there is no terminal")
	}
	if !strings.HasPrefix(log, "{") || !strings.Contains(log, "JETON_NODE_NAME") {
		t.Errorf("a warning goes to the log, in JSON where there is no terminal; got %s", log)
	}
}

func TestTheFirstPasswordHasOneSource(t *testing.T) {
	tests := map[string]string{
		"ELASTIC_PASSWORD and ELASTIC_PASSWORD_FILE are both set": "ELASTIC_PASSWORD=a ELASTIC_PASSWORD_FILE=b",
		"ELASTIC_PASSWORD_FILE: open /no/such/file":               "ELASTIC_PASSWORD_FILE=/no/such/file",
		"ELASTIC_PASSWORD_FILE: " + os.DevNull + " is empty":      "ELASTIC_PASSWORD_FILE=" + os.DevNull,
	}
	for want, env := range tests {
		if _, _, err := options(t, strings.Fields(env), "", startOptions{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", env, err)
		}
	}
	if o, _, err := options(t, []string{"ELASTIC_PASSWORD=a"}, "", startOptions{}); err != nil || o.Password != "a" {
		t.Errorf("%q, %v", o.Password, err)
	}
}

func TestTheDefaultConfigDirectoryNeedNotExist(t *testing.T) {
	t.Chdir(t.TempDir())
	p := &cli.Program{Stdout: io.Discard, Stderr: io.Discard}
	if o, err := nodeOptions(p, startOptions{}); err != nil || o.ConfigDir != "config" {
		t.Errorf("%q, %v", o.ConfigDir, err)
	}
}

func TestANodeDoesNotStartBesideSettingsThatItWouldNotRead(t *testing.T) {
	t.Chdir(t.TempDir())
	elsewhere := t.TempDir()
	p := &cli.Program{Stdout: io.Discard, Stderr: io.Discard, Environ: []string{"ES_PATH_CONF=" + elsewhere}}
	start := func(c cli.ConfigFlags, want string) {
		t.Helper()
		if _, err := nodeOptions(p, startOptions{config: c}); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%+v: got %v, want %q", c, err, want)
		}
	}
	secondNode := cli.ConfigFlags{Settings: []string{"path.data=second"}}

	testkit.WriteFile(t, filepath.Join(elsewhere, "jeton.yml"), "node.name: lost")
	start(cli.ConfigFlags{}, "jeton.yml is not read: add --config")
	start(secondNode, "")

	testkit.WriteFile(t, "jeton.yml", "node.name: lost")
	start(secondNode, "jeton.yml is not read: add --config .")
	start(cli.ConfigFlags{Dir: t.TempDir()}, "")
}

func TestTheFirstPasswordIsWhatWasMeant(t *testing.T) {
	file := filepath.Join(t.TempDir(), "password")
	for _, text := range testkit.AsWritten(spaced) {
		testkit.WriteFile(t, file, text)
		for _, env := range []string{"ELASTIC_PASSWORD=" + text, "ELASTIC_PASSWORD_FILE=" + file, "ELASTIC_PASSWORD_FILE=" + file + "\n"} {
			if o, _, err := options(t, []string{env}, "", startOptions{}); err != nil || o.Password != spaced {
				t.Errorf("%q from %q: %q, %v", text, env, o.Password, err)
			}
		}
	}
}

func TestSettingsAndTokensAreWhatWasMeant(t *testing.T) {
	for _, text := range testkit.AsWritten("abc") {
		file := filepath.Join(t.TempDir(), "token")
		testkit.WriteFile(t, file, text)
		for name, o := range map[string]startOptions{"stdin": {joinFile: "-"}, "a file": {joinFile: file}} {
			options, _, err := options(t, []string{"JETON_NODE_NAME=" + text}, text, o)
			if err != nil || options.JoinToken != "abc" || options.Settings.NodeName != "abc" {
				t.Errorf("%q from %s: token %q, name %q, %v", text, name, options.JoinToken, options.Settings.NodeName, err)
			}
		}
	}
}

func TestSecretFilesAreTheSameHoweverTheyAreSaved(t *testing.T) {
	dir := t.TempDir()
	password, join, secret := filepath.Join(dir, "password"), filepath.Join(dir, "join"), filepath.Join(dir, "secret")
	shared := strings.Repeat("s", settings.MinJoinSecret)
	for way, save := range testkit.WaysToSave() {
		testkit.WriteFile(t, password, save("pässword\n"))
		testkit.WriteFile(t, join, save("abc \n"))
		testkit.WriteFile(t, secret, save(shared+"\n"))
		o, log, err := options(t, []string{"ELASTIC_PASSWORD_FILE=" + password, "JETON_CLUSTER_JOIN_SECRET_FILE=" + secret}, "", startOptions{joinFile: join})
		if err != nil || log != "" || o.Password != "pässword" || o.JoinToken != "abc" {
			t.Fatalf("%s: %q, %q, %v, %s", way, o.Password, o.JoinToken, err, log)
		}
		if got, err := o.Settings.ReadJoinSecret(); err != nil || got.Reveal() != shared {
			t.Errorf("%s: the join secret is %q, %v", way, got.Reveal(), err)
		}
	}
}

func TestATrailingSpaceStaysInASecretWithAWarning(t *testing.T) {
	file := filepath.Join(t.TempDir(), "secret")
	testkit.WriteFile(t, file, "a secret of some length \r\n")
	o, log, err := options(t, []string{"ELASTIC_PASSWORD_FILE=" + file, "JETON_BACKUP_INTERVAL=1h", "JETON_BACKUP_PASSPHRASE_FILE=" + file}, "", startOptions{})
	if err != nil || o.Password != "a secret of some length " || strings.Count(log, "ends with a space") != 2 || strings.Contains(log, "some length") {
		t.Errorf("%q, %v, %s", o.Password, err, log)
	}
}

func TestANewPasswordInWindows1252IsRefused(t *testing.T) {
	file := filepath.Join(t.TempDir(), "password")
	testkit.WriteFile(t, file, "p\xe4ssword\r\n")
	if _, _, err := options(t, []string{"ELASTIC_PASSWORD_FILE=" + file}, "", startOptions{}); err == nil || !strings.Contains(err.Error(), "Windows-1252") {
		t.Error(err)
	}
}

const spaced = " pass word " // with its spaces
