package raftstore

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

func FuzzEntriesComeOutOfARecordAsTheyWentIn(f *testing.F) {
	for _, entries := range []string{"", "one", "one two  three", "\x00like-a-batch", "\x00\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"} {
		f.Add([]byte(entries))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		_, _ = Unpack(text) // must not panic
		want := bytes.Split(text, []byte(" "))
		if got, err := Unpack(Pack(want)); err != nil || !slices.EqualFunc(got, want, bytes.Equal) {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	})
}

// These bytes stand for disks.
func TestABatchIsAppliedAtOneIndex(t *testing.T) {
	m := &words{}
	NewFSM(m, func(err error) { t.Error(err) }).Apply(entry(7, "\x00\x03one\x05other"))
	if m.Index != 7 || !slices.Equal(m.Entries, []string{"one", "other"}) {
		t.Errorf("the machine has %+v", m)
	}
}

func TestADamagedBatchStopsTheNode(t *testing.T) {
	for _, record := range []string{"\x00", "\x00\x03one\x05ot", "\x00\x03one\x80"} {
		m, reported := &words{}, error(nil)
		NewFSM(m, func(err error) { reported = err }).Apply(&raft.Log{Index: 1, Data: []byte(record)})
		if !errors.Is(reported, errBatch) || len(m.Entries) > 0 {
			t.Errorf("%q: applied %q, reported %v", record, m.Entries, reported)
		}
	}
}

// The snapshot is so large that it is synced in parts.
func TestBatchedEntriesCountUntilASnapshotIsOnTheDisk(t *testing.T) {
	store, err := Open(t.TempDir(), hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	f := NewFSM(&words{Entries: []string{strings.Repeat("x", 2*syncEvery)}}, func(err error) { t.Error(err) })
	f.Apply(entry(1, "\x00\x01a\x01b\x01c"))
	snapshot, _ := f.Snapshot()
	f.Apply(entry(2, "\x00\x01d\x01e"))
	before := f.Batched()
	sink, err := store.Snapshots.Create(1, 1, 1, raft.Configuration{}, 1, nil)
	if err == nil {
		err = snapshot.Persist(sink)
	}
	if err != nil || before != 3 || f.Batched() != 1 {
		t.Errorf("%d before and %d after it, want 3 and 1; error: %v", before, f.Batched(), err)
	}
}
