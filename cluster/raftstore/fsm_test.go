package raftstore

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

// words is a Machine that remembers the entries.
type words struct {
	Index   uint64
	Entries []string
}

// errPoison is what words returns for an entry "poison".
var errPoison = errors.New("unknown kind of entry")

func (w *words) Apply(index uint64, entries ...[]byte) error {
	for _, entry := range entries {
		if string(entry) == "poison" {
			return errPoison
		}
		w.Index, w.Entries = index, append(w.Entries, string(entry))
	}
	return nil
}

func (w *words) Position() (index, epoch uint64) { return w.Index, 0 }

func (w *words) Snapshot() io.WriterTo {
	data, err := json.Marshal(w)
	if err != nil {
		panic(err)
	}
	return bytes.NewBuffer(data)
}

func (w *words) Restore(r io.Reader) error {
	*w = words{}
	return json.NewDecoder(r).Decode(w)
}

func entry(index uint64, word string) *raft.Log {
	return &raft.Log{Index: index, Type: raft.LogCommand, Data: []byte(word)}
}

func TestAfterARefusedEntryNothingMoreIsApplied(t *testing.T) {
	m := &words{}
	var reported []error
	f := NewFSM(m, func(err error) { reported = append(reported, err) })
	f.Apply(entry(1, "good"))
	if _, err := f.Snapshot(); err != nil || f.Failed() {
		t.Fatalf("a snapshot before: %v", err)
	}
	f.Apply(entry(2, "poison"))
	f.Apply(entry(3, "later"))
	f.Apply(entry(4, "poison"))
	if m.Index != 1 || !f.Failed() {
		t.Errorf("the machine applied more, up to index %d", m.Index)
	}
	if _, err := f.Snapshot(); !errors.Is(err, errPoison) {
		t.Errorf("a snapshot after: %v, want %v", err, errPoison)
	}
	if len(reported) != 1 || !errors.Is(reported[0], errPoison) {
		t.Errorf("reported %v, want %v once", reported, errPoison)
	}
}

func TestASnapshotLacksWhatIsAppliedWhileItIsWritten(t *testing.T) {
	m := &words{}
	f := NewFSM(m, nil)
	f.Apply(entry(1, "before"))
	s, err := f.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	f.Apply(entry(2, "after"))
	sink := &sink{}
	if err := s.Persist(sink); err != nil || !sink.closed || sink.cancelled {
		t.Fatalf("%v, %+v", err, sink)
	}
	s.Release()
	if err := f.Restore(io.NopCloser(&sink.Buffer)); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(m.Entries, []string{"before"}) || m.Index != 1 {
		t.Errorf("restored %v at %d", m.Entries, m.Index)
	}
}

func TestASnapshotThatCannotBeReadStopsTheNode(t *testing.T) {
	var reported error
	f := NewFSM(&words{}, func(err error) { reported = err })
	err := f.Restore(io.NopCloser(strings.NewReader("damaged")))
	if err == nil || !errors.Is(reported, err) || !f.Failed() {
		t.Errorf("returned %v, reported %v", err, reported)
	}
}

func TestASnapshotThatCannotBeWrittenIsCancelled(t *testing.T) {
	full := errors.New("disk full")
	s := &sink{err: full}
	if err := (snapshot{WriterTo: new(words).Snapshot()}).Persist(s); !errors.Is(err, full) || !s.cancelled || s.closed {
		t.Errorf("%v, %+v", err, s)
	}
}

// sink is a raft.SnapshotSink.
type sink struct {
	bytes.Buffer
	err               error
	closed, cancelled bool
}

func (s *sink) ID() string    { return "test" }
func (s *sink) Close() error  { s.closed = true; return nil }
func (s *sink) Cancel() error { s.cancelled = true; return nil }
func (s *sink) Write(p []byte) (int, error) {
	if s.err != nil {
		return 0, s.err
	}
	return s.Buffer.Write(p)
}

func TestASnapshotFailsIfTheLeaderSendsANewerOneMeanwhile(t *testing.T) {
	f := NewFSM(&words{}, func(err error) { t.Error(err) })
	own, err := f.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	var newer strings.Builder
	_, _ = (&words{Entries: []string{"newer"}}).Snapshot().WriteTo(&newer)
	if err := f.Restore(io.NopCloser(strings.NewReader(newer.String()))); err != nil {
		t.Fatal(err)
	}
	if own.Persist(new(raft.DiscardSnapshotSink)) == nil {
		t.Error("Raft would take the older snapshot for its latest")
	}
}
