package backup

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"jeton/fsm"
)

// goldenState loads one of the snapshots that every release must open.
func goldenState(t *testing.T, name string) *fsm.State {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "fsm", "testdata", "snapshot", name))
	if err != nil {
		t.Fatal(err)
	}
	m := fsm.New()
	if err := m.Restore(bytes.NewReader(text)); err != nil {
		t.Fatal(err)
	}
	return m.Current()
}

// wantRecordsOf checks that a backup has exactly the records of a state, and counts only those.
func wantRecordsOf(t *testing.T, state *fsm.State, text []byte) {
	t.Helper()
	r, err := NewReader(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	for want := range state.Restorables {
		if got, err := r.Next(); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("a record differs from the state's (%v) in:\n%s", err, text)
		}
	}
	if _, err := r.Next(); !errors.Is(err, io.EOF) {
		t.Fatalf("after the last record: %v", err)
	}
	verified, _, err := Verify(bytes.NewReader(text))
	if want := state.Counts(); err != nil || verified.Counts != want || r.Meta().Counts != want {
		t.Errorf("Verify counts %+v (%v), and the reader %+v; want %+v", verified.Counts, err, r.Meta().Counts, want)
	}
}

func TestWhoWasGivenACredentialIsKeptOutsideOfItsRecord(t *testing.T) {
	for _, name := range []string{"v1-given.txt", "v1-budgets.txt"} {
		state := goldenState(t, name)
		text := written(t, Backup{State: state})
		wantRecordsOf(t, goldenState(t, name), text) // loaded again, in case writing has changed the state
		wantRecordsOf(t, state, text)

		lines := slices.Collect(strings.Lines(string(text)))
		others := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return strings.HasPrefix(line, attributionPrefix) })
		if len(others) == len(lines) {
			t.Errorf("the backup of %s has no attribution", name)
		}
		for _, line := range others {
			if strings.Contains(line, `"given_to"`) || strings.Contains(line, `"tracked":`) ||
				strings.HasPrefix(line, `{"user"`) && strings.Contains(line, `"creator"`) ||
				strings.HasPrefix(line, `{"trust"`) && strings.Contains(line, `"run_by"`) ||
				strings.HasPrefix(line, `{"used_jwt"`) && strings.Contains(line, `"account"`) {
				t.Errorf("a reader of feature level 4 would refuse %s", line)
			}
		}
	}
}

func TestABackupOfLevel5KeepsTheAccountsOfItsUsedJWTs(t *testing.T) {
	b := Backup{State: goldenState(t, "v1-budgets.txt")}
	head := strings.SplitAfterN(string(written(t, b)), "\n", 5)
	var text bytes.Buffer
	out := newWriter(&text)
	out.text([]byte(head[0]))
	out.line(line{Meta: new(b.Meta())})
	out.text([]byte(head[2] + head[3]))
	for r := range b.State.Restorables {
		out.json(r)
	}
	if _, err := out.finish(); err != nil {
		t.Fatal(err)
	}
	wantRecordsOf(t, b.State, text.Bytes())
}

func TestAnAttributionOfANewerReleaseIsRefused(t *testing.T) {
	text := string(written(t, Backup{State: goldenState(t, "v1-given.txt")}))
	body, _, _ := strings.Cut(strings.Replace(text, `"tracked":true`, `"witnessed":true`, 1), `{"sha256"`)
	digest := sha256.New()
	digest.Write([]byte(body))
	if _, err := Check(strings.NewReader(body + seal(digest))); !errors.Is(err, ErrVersion) {
		t.Errorf("%v, want %v", err, ErrVersion)
	}
}
