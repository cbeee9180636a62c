package backup

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"jeton/fsm"
)

// goldenMachine loads one of the snapshots that every release must open.
func goldenMachine(t *testing.T, name string) *fsm.Machine {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "fsm", "testdata", "snapshot", name))
	if err != nil {
		t.Fatal(err)
	}
	m := fsm.New()
	if err := m.Restore(bytes.NewReader(text)); err != nil {
		t.Fatal(err)
	}
	return m
}

// wantRecordsOf checks that a backup has exactly the records of a state, and counts only those.
func wantRecordsOf(t *testing.T, state *fsm.State, text []byte) {
	t.Helper()
	r, err := NewReader(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	left := slices.Collect(state.Restorables)
	for {
		got, err := r.Next()
		if errors.Is(err, io.EOF) && len(left) == 0 {
			break
		}
		i := slices.IndexFunc(left, func(want fsm.Restorable) bool { return reflect.DeepEqual(got, want) })
		if err != nil || i < 0 {
			t.Fatalf("a record is missing, or differs from the state's (%v) in:\n%s", err, text)
		}
		left = slices.Delete(left, i, i+1)
	}
	verified, _, err := Verify(bytes.NewReader(text))
	if want := state.Counts(); err != nil || verified.Counts != want || r.Meta().Counts != want {
		t.Errorf("Verify counts %+v (%v), and the reader %+v; want %+v", verified.Counts, err, r.Meta().Counts, want)
	}
}

// attributedFrom adds used JWTs of two accounts, in turn, to a golden snapshot.
func attributedFrom(t *testing.T, snapshot string) *fsm.State {
	t.Helper()
	m := goldenMachine(t, snapshot)
	raise := &fsm.RaiseLevel{Level: fsm.PeopleLevel}
	for member := range m.Current().Members() {
		raise.Members = append(raise.Members, member.ID)
	}
	commands := []fsm.Command{raise}
	for i := range 20 {
		token := fsm.OAuthToken{ID: fmt.Sprint("login", i), Owner: fsm.Owner{Username: fmt.Sprint("shop/job", i%2)}}
		commands = append(commands, &fsm.CreateOAuthToken{Token: token, SingleUse: &fsm.UsedJWT{Digest: fmt.Sprintf("%02d", i)}})
	}
	for i, c := range commands {
		entry, err := fsm.Encode(fsm.Proposal{ID: fmt.Sprint("p", i), Seen: m.Current().Index(), Command: c})
		if err == nil {
			err = m.Apply(m.Current().Index()+1, entry)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return m.Current()
}

// writtenByRelease returns the backup that 0.9.0 wrote of attributedFrom(name + ".txt"). Never change these files.
func writtenByRelease(t *testing.T, name string) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name+".backup"))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func TestFieldsInSeparateLinesGiveTheSameRecordsAsFieldsInTheirRecords(t *testing.T) {
	for _, name := range []string{"v1-given", "v1-writers", "v1-level9"} {
		state := attributedFrom(t, name+".txt")
		wantRecordsOf(t, state, writtenByRelease(t, name))
		wantRecordsOf(t, state, written(t, Backup{State: state}))
	}
}

func TestAnAttributionOfANewerReleaseIsRefused(t *testing.T) {
	text := string(writtenByRelease(t, "v1-given"))
	body, _, _ := strings.Cut(strings.Replace(text, `"tracked":true`, `"witnessed":true`, 1), `{"sha256"`)
	digest := sha256.New()
	digest.Write([]byte(body))
	if _, err := Check(strings.NewReader(body + seal(digest))); !errors.Is(err, ErrVersion) {
		t.Errorf("%v, want %v", err, ErrVersion)
	}
}
