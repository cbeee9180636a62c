package backup

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/fsm"
)

// applied is the state of a new cluster after the commands.
func applied(t *testing.T, commands ...fsm.Command) *fsm.State {
	t.Helper()
	m := fsm.New()
	for i, c := range append([]fsm.Command{&fsm.BootstrapCluster{Cluster: fsm.Cluster{UUID: "uuid"}}}, commands...) {
		entry, err := fsm.Encode(fsm.Proposal{ID: fmt.Sprint(i), Command: c})
		if err == nil {
			err = m.Apply(uint64(i+1), entry)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return m.Current()
}

func withChecksum(text string) string {
	return fmt.Sprintf("%s{\"sha256\":\"%x\"}\n", text, sha256.Sum256([]byte(text)))
}

func TestTheBackupOfANewerReleaseIsSavedButNotRead(t *testing.T) {
	const head = `{"meta":{"cluster_uuid":"u","index":7,"counts":{"users":1}}}` + "\n{\"ca\":{}}\n{\"settings\":{}}\n"
	for what, text := range map[string]string{
		"a field":         header + head + `{"user":{"name":"kim","colour":"red"}}` + "\n",
		"a kind":          header + head + `{"issuer":{"name":"ci"}}` + "\n",
		"a level":         header + strings.Replace(head, `"index"`, `"level":9,"index"`, 1),
		"a field's type":  header + strings.Replace(head, `"index"`, `"made":"today","index"`, 1),
		"a version":       "jeton-backup 2\n" + head,
		"a larger record": header + head + `{"user":{"name":"` + strings.Repeat("x", 2*maxLine) + `"}}` + "\n",
	} {
		text = withChecksum(text)
		meta, size, err := WriteFile(filepath.Join(t.TempDir(), "b"), false, "", func(w io.Writer) error {
			_, err := io.WriteString(w, text)
			return err
		})
		if err != nil || size != int64(len(text)) || meta.Index != 7 {
			t.Errorf("%s: %+v, %d bytes, %v", what, meta, size, err)
		}
		wantRefused(t, what, []byte(text))
	}
}

func TestVerifyFindsEveryDamage(t *testing.T) {
	whole := written(t, Backup{State: applied(t)})
	refused := func(what string, text []byte) {
		t.Helper()
		if _, _, err := Verify(bytes.NewReader(text)); !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrNoBackup) {
			t.Errorf("%s: %v", what, err)
		}
	}
	for i := range whole {
		flipped := bytes.Clone(whole)
		flipped[i] ^= 1
		refused(fmt.Sprint("flipped at ", i), flipped)
		refused(fmt.Sprint("cut at ", i), whole[:i])
	}
	refused("twice", bytes.Repeat(whole, 2))
}

func TestAConvertedFileIsReadOrItsConversionIsNamed(t *testing.T) {
	whole := string(written(t, Backup{State: applied(t)}))
	if _, err := Check(strings.NewReader("\uFEFF" + whole)); err != nil {
		t.Errorf("with a byte order mark: %v", err)
	}
	for cause, text := range map[string]string{
		"CRLF": strings.ReplaceAll(whole, "\n", "\r\n"), "UTF-16": "\xff\xfej\x00e\x00", "gzip": "\x1f\x8b\x08",
	} {
		if _, err := Check(strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%s: %v", cause, err)
		}
	}
}

// The first release's command refuses the fields that accounts have gained since.
func TestAnAccountOfTheFirstReleaseIsWrittenAsItWasThen(t *testing.T) {
	text := written(t, Backup{State: applied(t, &fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "apps/old", Roles: []string{"r"}}})})
	if !bytes.Contains(text, []byte("\n"+`{"service_account":{"name":"apps/old","roles":["r"]}}`+"\n")) {
		t.Errorf("%s", text)
	}
}

func TestOnlyARegularFileIsReplaced(t *testing.T) {
	_, _, err := WriteFile(t.TempDir(), true, "", func(io.Writer) error { return errors.New("it began to write") })
	if err == nil || !strings.Contains(err.Error(), "is a directory") {
		t.Errorf("%v", err)
	}
}

func TestAMountedFileIsOverwrittenWithALongerOrShorterBackup(t *testing.T) {
	from, to := filepath.Join(t.TempDir(), "new"), filepath.Join(t.TempDir(), "mounted")
	for _, text := range []string{"a longer backup", "short"} {
		if err := errors.Join(os.WriteFile(to, []byte("previous"), 0o600), os.WriteFile(from, []byte(text), 0o600), overwrite(from, to)); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(to); err != nil || string(got) != text {
			t.Errorf("%q, %v; want %q", got, err, text)
		}
	}
}
