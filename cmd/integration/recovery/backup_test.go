package recovery_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const restoredAnswer = `{"id":"r1","at":"2026-01-01T00:00:05Z","by":"u","dry_run":false,"bring_back":false,"foreign":true,
 "backup":{"cluster_uuid":"the-uuid","cluster_name":"jeton","index":1,"made":"2026-01-01T00:00:00Z","version":"1.0.0"},
 "elastic_password":"from_backup","ca":"kept","counts":{"users":1},
 "records":[{"kind":"service_token","what":"dropped","total":3,"names":["a/b/c","a/b/d"]},{"kind":"user","what":"new outcome","total":1,"names":["x"]}]}`

func TestBackupSaveKeepsOnlyCompleteFilesAndReplacesNone(t *testing.T) {
	text := story.BackupText(t)
	a := commandtest.NewStub(t, map[string]string{"GET /_jeton/backup": text, "POST /_jeton/backup": text})
	cut := commandtest.NewStub(t, map[string]string{"GET /_jeton/backup": text[:len(text)-10]})
	path := filepath.Join(t.TempDir(), "b")
	cut.Run(t, "backup", "save", path).Expect(t, exit.Failed, "", "no backup was saved: the backup is damaged: it was cut short")
	a.Run(t, "backup", "save", path).Expect(t, exit.OK, "", "1 records, log index 1 of cluster jeton")
	a.Run(t, "backup", "save", path).Expect(t, exit.Failed, "", "the file exists already; nothing was written: use another name, or --force")
	a.Run(t, "backup", "save", path, "--force").Expect(t, exit.OK, "", "saved ")
	a.Run(t, "backup", "save", "-").Expect(t, exit.OK, text, "")
	cut.Run(t, "backup", "save", "-").Expect(t, exit.Failed, text[:len(text)-10], "it was cut short")
	if saved, err := os.ReadFile(path); err != nil || string(saved) != text {
		t.Errorf("%d bytes of %d, %v", len(saved), len(text), err)
	}
}

// An incomplete backup already has hashes of passwords.
func TestAnInterruptedBackupLeavesNothingBehind(t *testing.T) {
	t.Parallel()
	half := story.BackupText(t)[:100]
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, half)
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	}))
	defer server.Close()
	for _, s := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP} {
		dir := t.TempDir()
		cmd := programtest.Command(t, "backup", "save", filepath.Join(dir, "b"), "--url", server.URL)
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		testkit.Eventually(t, "half a backup", func() error {
			files, err := filepath.Glob(filepath.Join(dir, ".b.*"))
			if err == nil && (len(files) != 1 || testkit.ReadFile(t, files[0]) != half) {
				err = errors.New("it has not arrived")
			}
			return err
		})
		if err := cmd.Process.Signal(s); err != nil {
			t.Fatal(err)
		}
		if err := cmd.Wait(); err == nil || cmd.ProcessState.ExitCode() != exit.Failed {
			t.Errorf("%s: %v", s, err)
		}
		if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
			t.Errorf("%s leaves %v behind, %v", s, left, err)
		}
	}
}

func TestThePassphraseTravelsInTheBody(t *testing.T) {
	dir := t.TempDir()
	file, pass := filepath.Join(dir, "b"), filepath.Join(dir, "pass")
	for path, text := range map[string]string{file: story.BackupText(t), pass: "correct horse\n"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	a := commandtest.NewStub(t, map[string]string{"POST /_jeton/backup": story.BackupText(t), "POST /_jeton/backup/_restore": restoredAnswer})
	a.Run(t, "backup", "save", filepath.Join(dir, "c"), "--passphrase-file", pass).Expect(t, exit.OK, "", "saved ")
	if got := a.LastRequest(); got != `POST /_jeton/backup {"passphrase":"correct horse"}` {
		t.Errorf("asked %s", got)
	}
	a.Run(t, "backup", "restore", file, "--passphrase-file", pass, "--id", "r1", "--bring-back").Expect(t, exit.OK, ""+
		"KIND           OUTCOME                     TOTAL  NAMES\n"+
		"service token  deleted: not in the backup  3      a/b/c a/b/d …\n"+
		"user           new outcome                 1      x\n", "Credentials that were revoked there after 2026-01-01T00:00:00Z are valid after the restore.")
	if got := a.LastRequest(); !strings.HasPrefix(got, "POST /_jeton/backup/_restore?bring_back=true&id=r1 {\"passphrase\":\"correct horse\"}\n") {
		t.Errorf("asked %s", got)
	}
}

func TestADamagedFileIsNotEvenSent(t *testing.T) {
	path := filepath.Join(t.TempDir(), "b")
	if err := os.WriteFile(path, []byte(strings.Replace(story.BackupText(t), "elastic", "elastik", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	a := commandtest.NewStub(t, nil)
	a.Run(t, "backup", "restore", path).Expect(t, exit.Failed, "", "its checksum is wrong; nothing was changed")
	a.Run(t, "backup", "inspect", path).Expect(t, exit.Failed, "", "its checksum is wrong")
	if len(a.Requests) != 0 {
		t.Errorf("asked %q", a.Requests)
	}
}

func TestInspectTellsWhatABackupHolds(t *testing.T) {
	path := filepath.Join(t.TempDir(), "b")
	if err := os.WriteFile(path, []byte(story.BackupText(t)), 0o600); err != nil {
		t.Fatal(err)
	}
	commandtest.Jeton(t, nil, "", "backup", "inspect", path, "-o", "json").Expect(t, exit.OK, fmt.Sprintf(`{
  "file": %q,
  "cluster_name": "jeton",
  "cluster_uuid": "the-uuid",
  "former_cluster_uuids": [],
  "index": 1,
  "made": "2026-01-01T00:00:00Z",
  "version": "1.0.0",
  "encrypted": false,
  "ca_key": false,
  "settings": {
    "auth.consistency": "",
    "auth.lease_in_millis": 0,
    "auth.available.max_age_in_millis": 0
  },
  "counts": {
    "users": 1,
    "roles": 0,
    "application_privileges": 0,
    "service_accounts": 0,
    "service_tokens": 0,
    "oauth_tokens": 0,
    "successions": 0
  }
}
`, path), "")
}

// For `backup save - | ssh … backup restore -`.
func TestABackupComesFromStdin(t *testing.T) {
	text := story.BackupText(t)
	a := commandtest.NewStub(t, map[string]string{"POST /_jeton/backup/_restore": `{"backup":{}}`})
	env := []string{"JETON_URL=" + a.URL}
	commandtest.Jeton(t, env, text, "backup", "restore", "-").Expect(t, exit.OK, "no differences\n", "restored")
	if got := a.LastRequest(); !strings.HasPrefix(got, "POST /_jeton/backup/_restore "+text[:40]) {
		t.Errorf("asked %s", got)
	}
	if o := commandtest.Jeton(t, nil, text, "backup", "inspect", "-"); o.Code != exit.OK || !strings.Contains(o.Stdout, "the-uuid") {
		t.Errorf("%+v", o)
	}
	commandtest.Jeton(t, nil, text[:len(text)-10], "backup", "inspect", "-").Expect(t, exit.Failed, "", "it was cut short")
	commandtest.Jeton(t, env, text, "backup", "restore", "-", "--passphrase-file", "-").Expect(t, exit.Usage, "", "cannot both come from stdin")
}

func TestAMissingFileIsNamedWithWhatToDo(t *testing.T) {
	absent := filepath.Join(t.TempDir(), "absent")
	a := commandtest.NewStub(t, map[string]string{"GET /_jeton/backup": story.BackupText(t)})
	for args, want := range map[string]string{
		"backup inspect " + absent:                             "the backup " + absent + " does not exist: 'jeton backup save FILE' makes one",
		"backup restore " + absent:                             "the backup " + absent + " does not exist",
		"backup save " + absent + "/b":                         "/b: the directory " + absent + " does not exist, create it first",
		"backup save " + absent + " --passphrase-file /absent": "--passphrase-file: open /absent",
		"node list --cacert " + absent:                         "the CA file " + absent + " does not exist: give the cluster's CA",
	} {
		o := a.Run(t, strings.Fields(args)...)
		o.Expect(t, exit.Failed, "", want)
		if strings.Contains(o.Stderr, ".tmp") {
			t.Errorf("%s shows a temporary name: %s", args, o.Stderr)
		}
	}
	if len(a.Requests) != 0 {
		t.Errorf("asked %q", a.Requests)
	}
}

// A container has only the binary and its volume, and no /tmp.
func TestABackupIsRestoredFromStdinWithoutATemporaryDirectory(t *testing.T) {
	t.Parallel()
	n := programtest.NewProcess(t, "node0")
	n.Start("--bootstrap")
	url := n.Ready()
	saved := programtest.MustClient(t, url, "backup", "save", "-") + "\n"
	run := func(stdin string, args ...string) commandtest.Outcome {
		cmd := programtest.Command(t, append([]string{"backup"}, args...)...)
		cmd.Env = append(cmd.Env, "TMPDIR=/no/such/directory", "JETON_URL="+url, "JETON_PASSWORD="+nodetest.Password)
		cmd.Stdin = strings.NewReader(stdin)
		return programtest.Finish(t, cmd)
	}
	run(saved, "restore", "-").Expect(t, exit.OK, "no differences\n", "restored: backup of cluster jeton")
	run(saved[:len(saved)-10], "restore", "-").Expect(t, exit.Failed, "", "the backup is damaged: it was cut short")
	run("", "restore", "-").Expect(t, exit.Failed, "", "-: the backup is empty; nothing was changed")
	if o := run(saved, "inspect", "-"); o.Code != exit.OK || !strings.Contains(o.Stdout, "jeton") {
		t.Errorf("%+v", o)
	}
}
