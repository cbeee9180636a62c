package fsm

import (
	"bytes"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// treeSizes finds the trees of a state by reflection, so that these tests include a new one.
func treeSizes(s *State) map[string]int {
	sizes := map[string]int{}
	for field, v := range reflect.ValueOf(s).Elem().Fields() {
		if v.Kind() != reflect.Pointer || !strings.HasPrefix(v.Type().Elem().Name(), "tree[") {
			continue
		}
		sizes[field.Name] = 0
		if !v.IsNil() {
			sizes[field.Name] = int(v.Elem().FieldByName("size").Int())
		}
	}
	return sizes
}

// notInBackups are the trees that belong to one cluster.
var notInBackups = []string{"members", "removed", "joinTokens", "replicas", "calls", "callBatches", "restoredServices", "tallies", "guarded", "enrollments", "repairs", "tenures", "rootSalts"}

func wantTrees(t *testing.T, when string, got, expected *State, except ...string) {
	t.Helper()
	sizes := treeSizes(got)
	for name, size := range treeSizes(expected) {
		if !slices.Contains(except, name) {
			want(t, "records of State."+name+" "+when, sizes[name], size)
		}
	}
}

func TestEveryTreeIsInSnapshots(t *testing.T) {
	full, m := goldenSnapshot().state, New()
	want(t, "users found by reflection", treeSizes(full)["users"], full.users.Len())
	for name, size := range treeSizes(full) {
		if size == 0 {
			t.Errorf("goldenSnapshot has no record in State.%s", name)
		}
	}
	if err := m.Restore(bytes.NewReader(goldenSnapshotBytes(t))); err != nil {
		t.Fatal(err)
	}
	wantTrees(t, "after a snapshot", m.Current(), full)
}

func TestEveryTreeIsInBackupsAndRestores(t *testing.T) {
	full := goldenSnapshot().state
	empty := &State{cluster: full.cluster}
	restore := func(when string, present State, backup *State) {
		stage := &StageRestore{Stage: "new", Records: slices.Collect(backup.Restorables)}
		want(t, "outcome of the stage", stage.apply(&present), OK)
		wantTrees(t, "in the stage", present.stage.records, backup, append([]string{"imported"}, notInBackups...)...)
		commit := &CommitRestore{ID: "new", Stage: "new", Chunks: 1, Digest: ChainDigest("", ""), Records: backup.Counts()}
		want(t, "outcome of the restore", commit.apply(&present), OK)
		wantTrees(t, when, &present, backup, notInBackups...)
	}
	restore("after a restore into an empty cluster", *empty, full)
	full.usedJWTs, full.records, full.people = nil, nil, remove(remove(full.people, goldenDeletedPerson.ID), goldenRememberedPerson.ID) // an empty backup keeps these
	restore("after a restore of an empty backup", *full, empty)
}

func TestEveryKindHasACountOfItsOwn(t *testing.T) {
	var counts Counts
	for _, r := range append(goldenRecords(), Restorable{Issuer: &goldenIssuer}, Restorable{Trust: &goldenTrust}, Restorable{UsedJWT: &goldenUsedJWT}, Restorable{Record: &goldenRecord}, Restorable{Person: &goldenPerson}) {
		want(t, "counted", counts.Add(&r), r.OAuthSince == 0)
	}
	for field, n := range reflect.ValueOf(counts).Fields() {
		want(t, field.Name, n.Int(), 1)
	}
	want(t, "all", counts.All(), len(kinds))
}
