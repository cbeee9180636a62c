package raftstore

import (
	"bytes"
	"errors"
	"slices"
	"testing"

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
