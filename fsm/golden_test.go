package fsm

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// The golden files contain what releases have written to disks. An existing file is never
// rewritten, not even by -update: a changed format needs a new version with new files,
// and the old files must remain readable.
var update = flag.Bool("update", false, "write the golden files that do not exist yet")

func TestEveryCommandTypeHasAGoldenEntry(t *testing.T) {
	types := slices.Sorted(maps.Keys(commandsByName))
	want(t, "names in the table", len(commandsByName), len(commands))
	want(t, "types in the table", len(commandsByType), len(commands))
	golden := slices.Sorted(maps.Keys(goldenProposals))
	var covered []string
	for _, name := range golden {
		commandType, _, _ := strings.Cut(name, "-")
		want(t, "type of golden proposal "+name, NameOf(goldenProposals[name].Command), commandType)
		covered = append(covered, commandType)
	}
	slices.Sort(covered)
	if covered = slices.Compact(covered); !slices.Equal(types, covered) {
		t.Errorf("golden proposals of %q, commands %q", covered, types)
	}
	if *update {
		return // its files are being written
	}
	var files []string
	for _, path := range glob(t, "testdata/entry/v*/*.bin") {
		files = append(files, strings.TrimSuffix(filepath.Base(path), ".bin"))
	}
	slices.Sort(files)
	if files = slices.Compact(files); !slices.Equal(golden, files) {
		t.Errorf("golden files of %q, proposals %q", files, golden)
	}
}

func TestEntriesOfEveryVersionAreRead(t *testing.T) {
	for _, path := range glob(t, "testdata/entry/v*/*.bin") {
		p, err := Decode(read(t, path))
		if err != nil {
			t.Errorf("%s: %v", path, err)
			continue
		}
		name := strings.TrimSuffix(filepath.Base(path), ".bin")
		if !reflect.DeepEqual(p, goldenProposals[name]) {
			t.Errorf("%s: got %+v of %+v, want %+v", path, p, p.Command, goldenProposals[name].Command)
		}
	}
}

func TestEntriesAreWrittenByteForByte(t *testing.T) {
	for name, p := range goldenProposals {
		entry := encode(t, p)
		wantGolden(t, fmt.Sprintf("testdata/entry/v%d/%s.bin", entry[0], name), entry)
	}
}

var goldenSnapshots = map[string]func() *snapshot{
	"testdata/snapshot/v1.txt":         goldenLevel2Snapshot,
	"testdata/snapshot/v1-level3.txt":  goldenLevel3Snapshot,
	"testdata/snapshot/v1-level4.txt":  goldenLevel4Snapshot,
	"testdata/snapshot/v1-calls.txt":   goldenCallsSnapshot,
	"testdata/snapshot/v1-budgets.txt": goldenBudgetsSnapshot,
	"testdata/snapshot/v1-outages.txt": goldenOutagesSnapshot,
	"testdata/snapshot/v1-renewal.txt": goldenRenewalSnapshot,
	"testdata/snapshot/v1-reasons.txt": goldenReasonsSnapshot,
	"testdata/snapshot/v1-people.txt":  goldenPeopleSnapshot,
	"testdata/snapshot/v1-given.txt":   goldenGivenSnapshot,
	"testdata/snapshot/v1-writers.txt": goldenGivenSnapshotWith(addWriters),
	"testdata/snapshot/v1-claims.txt":  goldenGivenSnapshotWith(addClaims),
	"testdata/snapshot/v1-level9.txt":  goldenLevel9Snapshot,

	"testdata/snapshot/v1-withdrawals.txt": goldenWithdrawalsSnapshot,
	"testdata/snapshot/v1-fleet.txt":       goldenFleetSnapshot,
	"testdata/snapshot/v1-enrollment.txt":  goldenEnrollmentSnapshot,
	"testdata/snapshot/v1-integrity.txt":   goldenIntegritySnapshot,
	"testdata/snapshot/v1-roots.txt":       goldenRootsSnapshot,
	"testdata/snapshot/v1-level16.txt":     goldenLevel16Snapshot,
	"testdata/snapshot/v1-level17.txt":     goldenLevel17Snapshot,
	"testdata/snapshot/v1-tenures.txt":     goldenSnapshot,
}

// Before the next test, which reads what -update writes here.
func TestTheSnapshotIsWrittenByteForByte(t *testing.T) {
	for file, golden := range goldenSnapshots {
		wantGolden(t, file, snapshotBytes(t, golden()))
	}
}

func TestTheGoldenSnapshotIsRead(t *testing.T) {
	for file, golden := range goldenSnapshots {
		t.Run(file, func(t *testing.T) { wantSnapshotRead(t, file, golden()) })
	}
}

func wantSnapshotRead(t *testing.T, file string, golden *snapshot) {
	m := New()
	if err := m.Restore(bytes.NewReader(read(t, file))); err != nil {
		t.Fatal(err)
	}
	wantContents(t, contentsOf(m.Current()), contentsOf(golden.state))
	wantIndexed(t, m.Current())
	want(t, "index", m.Index(), golden.state.index)
	want(t, "horizon", m.memory.horizon, golden.horizon)
	if got := m.memory.list(); !slices.Equal(got, golden.outcomes) {
		t.Errorf("outcomes %+v", got)
	}
}

// Nodes of two releases must drop the same outcomes at the same index.
func TestTheNumberOfRememberedOutcomesIsPartOfTheFormat(t *testing.T) {
	want(t, "remembered", Remembered, 8192)
}

func TestTheGoldenSnapshotHasEveryKindOfRecord(t *testing.T) {
	data := string(goldenSnapshotBytes(t))
	for _, kind := range reflect.VisibleFields(reflect.TypeFor[line]()) {
		key, _, _ := strings.Cut(kind.Tag.Get("json"), ",")
		if !kind.Anonymous && !strings.Contains(data, "\n{\""+key+"\":") {
			t.Errorf("no record %q", key)
		}
	}
}

// If no golden file had a field, its format could change unnoticed.
func TestTheGoldenSnapshotHasEveryFieldOfEveryRecord(t *testing.T) {
	records := strings.Split(string(goldenSnapshotBytes(t)), "\n")
	for _, kind := range reflect.VisibleFields(reflect.TypeFor[line]()) {
		if kind.Anonymous {
			continue
		}
		name, _, _ := strings.Cut(kind.Tag.Get("json"), ",")
		for _, key := range keysOf(kind.Type) {
			has := func(record string) bool {
				return strings.HasPrefix(record, `{"`+name+`":`) && strings.Contains(record, `"`+key+`":`)
			}
			if !slices.ContainsFunc(records, has) {
				t.Errorf("no %s has %q", name, key)
			}
		}
	}
}

// keysOf returns the JSON names of a record's fields, including nested ones.
func keysOf(typ reflect.Type) (keys []string) {
	if typ.Kind() == reflect.Pointer {
		return keysOf(typ.Elem())
	}
	if typ.Kind() != reflect.Struct {
		return nil
	}
	for field := range typ.Fields() {
		key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if !field.Anonymous {
			keys = append(keys, key)
		}
		keys = append(keys, keysOf(field.Type)...)
	}
	return keys
}

func goldenSnapshotBytes(t rapid.TB) []byte { return snapshotBytes(t, goldenSnapshot()) }

func snapshotBytes(t rapid.TB, s *snapshot) []byte {
	t.Helper()
	var out bytes.Buffer
	if _, err := s.WriteTo(&out); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// wantGolden compares with a file, which -update writes if there is none.
func wantGolden(t *testing.T, path string, got []byte) {
	t.Helper()
	golden, err := os.ReadFile(path)
	if *update && errors.Is(err, fs.ErrNotExist) {
		write(t, path, got)
		return
	}
	if err != nil {
		t.Fatalf("%v; a new type or version is written by: go test ./fsm -update", err)
	}
	if !bytes.Equal(got, golden) {
		t.Errorf("%s: a format that is in use on disks has changed: give it a new version\ngot  %q\nwant %q", path, got, golden)
	}
}

func write(t *testing.T, path string, data []byte) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, data, 0o644); err != nil {
		t.Fatal(err)
	}
}

func read(t rapid.TB, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// glob returns the files of a pattern, sorted; there must be some.
func glob(t rapid.TB, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if err != nil || len(paths) == 0 {
		t.Fatalf("no file %s: %v", pattern, err)
	}
	return paths
}

func wantContents(t rapid.TB, got, want contents) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		a, b := reflect.ValueOf(got), reflect.ValueOf(want)
		for i := range a.NumField() {
			if !reflect.DeepEqual(a.Field(i).Interface(), b.Field(i).Interface()) {
				x, _ := json.Marshal(a.Field(i).Interface())
				y, _ := json.Marshal(b.Field(i).Interface())
				t.Errorf("%s:\ngot  %s\nwant %s", a.Type().Field(i).Name, x, y)
			}
		}
	}
}
